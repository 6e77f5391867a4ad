"""Which modules are loaded at the start: the shared model and single commands load few."""

from __future__ import annotations

import subprocess
import sys

import pytest

from tests.tidy.sources import ROOT, imports_of, modules


HEAVY = ("asyncio", "zmq", "dataclasses", "argparse", "prompt_toolkit", "rich", "sqlite3", "xml.etree.ElementTree")


def loaded_after(*names: str) -> set[str]:
    """Names of all modules that a fresh interpreter has after importing these."""
    code = "import sys\n" + "".join(f"import {name}\n" for name in names) + "print(*sys.modules)"
    done = subprocess.run(
        [sys.executable, "-c", code], cwd=ROOT, capture_output=True, text=True, check=True, timeout=30
    )
    return set(done.stdout.split())


def test_the_model_loads_without_sockets_and_event_loops():
    names = [module.name for module in modules("hashelld") if module.name.startswith("hashelld.model")]
    assert loaded_after(*names) & {"zmq", "asyncio"} == set()


@pytest.mark.parametrize("name", ["hashell.main", "hashelld.cib", "hashelld.policy", "hashelld.wire"])
def test_packages_that_every_command_loads_are_light(name):
    assert loaded_after(name) & set(HEAVY) == set()


def test_the_tools_that_agents_call_load_nothing_to_choose_a_cluster():
    assert loaded_after("hashell.compat.pacemaker.run") & {"hashell.client.connect", "hashell.settings"} == set()


def test_reading_a_file_loads_no_slow_modules():
    assert (loaded_after("hashell.files") - loaded_after()) & {"pathlib", "tempfile", "shutil"} == set()


def test_the_daemon_loads_all_its_code_when_it_starts():
    """It runs on while its files are updated: a later import would mix two versions."""
    loaded = loaded_after("hashelld.cli")
    late = [
        module.at(imported.line, f"imports {imported.name}; add it to hashelld/io/preload.py")
        for module in modules("hashelld")
        if module.name in loaded
        for imported in imports_of(module)
        if imported.name not in loaded and not imported.is_for_types
    ]
    assert not late, "\n".join(late)
