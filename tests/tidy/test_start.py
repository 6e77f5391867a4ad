"""Which modules are loaded at the start: single commands load few, and what runs for long loads all."""

from __future__ import annotations

import ast
import socket
import subprocess
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest

from hashell.grammar.registry import all_commands
from hashell.start import COLLECTED_AFTER
from tests.labs.loopback import SHELL_LIMIT_S, Daemon, LoopbackCluster, environment
from tests.tidy.layers import ONLY_FOR_THE_SHELL
from tests.tidy.sources import ROOT, imports_of, is_ours, is_within, modules, nodes_of


pytestmark = pytest.mark.gate

DAEMON = ("hashelld.cli", "hashelld.io.daemon")
HEAVY = ("asyncio", "zmq", "dataclasses", "argparse", "prompt_toolkit", "rich", "sqlite3", "xml.etree.ElementTree")
PROGRAMS = {"hashelld.__main__", "hashelld.io.addresses.program", "hashelld.io.agents.asking"}
"""Modules that run in a process of their own."""
BEHIND_CONDITIONS = {
    *("hashell.planning.failback.away", "hashell.planning.waiting.promotions", "hashell.planning.engine"),
    *("hashell.status.findings.readiness", "hashell.status.findings.risks"),
    *("hashelld.policy.placing.assign", "hashelld.policy.plan", "hashell.planning.whatif"),
}
"""Modules that a finding loads only when its cheap condition holds."""
SERVICE = """
primitive db ocf:hashell:Dummy
primitive web ocf:hashell:Dummy
group shop db web
"""
RUN_AND_LIST = "import sys; from hashell.main import main; main(sys.argv[1:]); print(*sys.modules)"


@cache
def loaded_after(*names: str) -> frozenset[str]:
    """Names of all modules that a fresh interpreter has after importing these."""
    code = "import sys\n" + "".join(f"import {name}\n" for name in names) + "print(*sys.modules)"
    done = subprocess.run(
        [sys.executable, "-c", code], cwd=ROOT, capture_output=True, text=True, check=True, timeout=30
    )
    return frozenset(done.stdout.split())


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
    loaded = loaded_after(*DAEMON)
    late = [
        module.at(imported.line, f"imports {imported.name}; add it to hashelld/io/preload.py")
        for module in modules("hashelld")
        if module.name in loaded
        for imported in imports_of(module)
        if imported.name not in loaded and not imported.is_for_types
    ]
    assert not late, "\n".join(late)


def test_the_daemon_loads_no_large_library_that_it_does_not_use():
    assert loaded_after(*DAEMON) & {"asyncio", "ssl"} == set()


def test_the_other_commands_of_hashelld_do_not_load_the_daemon():
    """Procedures run `hashelld check` on every node."""
    assert loaded_after("hashelld.cli") & {"hashelld.core.node", "hashelld.policy.plan", "sqlite3"} == set()


def test_the_daemon_loads_nothing_that_only_the_shell_needs():
    """Each module takes memory on every node, and can fail there."""
    names = {module.name for module in modules("hashelld")}
    listed = {name for name in names if any(is_within(name, part) for part in ONLY_FOR_THE_SHELL)}
    assert set(ONLY_FOR_THE_SHELL) <= names
    assert names - loaded_after(*DAEMON) - PROGRAMS == listed


@pytest.fixture
def daemon(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Daemon]:
    timers = {"warntime": "10s", "deadtime": "20s", "initdead": "40s", "restart_grace": "40s"}
    with LoopbackCluster(tmp_path_factory.mktemp("start"), timers=timers) as cluster:
        cluster.start()
        yield cluster["node1"]


def loaded_by_status(daemon: Daemon, configuration: str) -> set[str]:
    """The modules that `hashell status` loads, once the cluster has carried out these statements."""
    daemon.shell("--force", "--wait", "configure", text=f"{configuration}\ncommit\n").ok()
    return loaded_by(daemon, "status", "web Started")


def loaded_by(daemon: Daemon, line: str, printed: str) -> set[str]:
    """The modules that a command loads."""
    code = "import sys; from hashell.main import main; main(sys.argv[1:]); print(*sys.modules, file=sys.stderr)"
    words = [sys.executable, "-c", code, "--socket", str(daemon.socket), *line.split()]
    done = subprocess.run(words, env=environment(), capture_output=True, text=True, check=True, timeout=SHELL_LIMIT_S)
    assert printed in " ".join(done.stdout.split()), done.stdout
    return set(done.stderr.split())


@pytest.mark.slow
def test_status_loads_nothing_heavy_while_all_is_well(daemon: Daemon):
    loaded = loaded_by_status(daemon, f"property stonith-enabled=false{SERVICE}location home shop 100: node1")
    assert {module.name for module in modules()} - loaded >= BEHIND_CONDITIONS
    assert loaded & set(HEAVY) == {"zmq"}


@pytest.mark.slow
def test_daily_commands_load_no_policy_engine_while_the_cluster_rests(daemon: Daemon):
    """The first command after a change does, and so does a stop for which a busy machine delays the DC's forecast."""
    loaded_by_status(
        daemon,
        "property stonith-enabled=false"
        + "".join(f"\nprimitive {name}web ocf:hashell:Dummy op monitor interval=1h" for name in "abcde"),
    )

    def is_light(line: str, printed: str) -> bool:
        heavy = {"hashelld.policy.state.situation", "hashelld.takeover.coverage", "hashell.language.format"}
        heavy |= {"hashelld.agents.classes", "hashell.grammar.helptext", "hashell.views.checks.readiness"}
        return heavy.isdisjoint(loaded_by(daemon, line, printed))

    assert any(is_light("check --timeout 60s", "every service runs") for _ in range(5))
    assert any(is_light("status", "web Started") for _ in range(5))
    assert any(is_light(f"resource stop {name}web", "Stopping") for name in "abcde")


@pytest.mark.parametrize(
    ("line", "refusal"),
    [
        ("cluster rolling true", "talks to another daemon"),
        ("metrics --listen {taken}", "in use"),
        ("web --listen {taken}", "in use"),
    ],
)
def test_a_command_that_may_outlast_an_update_loads_all_its_code_before_it_begins(
    tmp_path: Path, line: str, refusal: str
):
    """Each is refused at its first step, and then tells what it has loaded."""
    with socket.create_server(("127.0.0.1", 0)) as taken:
        words = line.format(taken=f"127.0.0.1:{taken.getsockname()[1]}").split()
        program = [sys.executable, "-c", RUN_AND_LIST, "--socket", tmp_path / "socket", *words]
        done = subprocess.run(program, cwd=ROOT, capture_output=True, text=True, check=True, timeout=120)
    assert refusal in done.stderr
    loaded = set(done.stdout.split())
    by_tables = ("hashell.commands", "hashell.views", "hashell.compat")
    needed = {one.function.__module__ for one in all_commands()}
    needed |= {
        module.name for module in modules() if module.name.startswith(by_tables) and "__main__" not in module.name
    }
    needed |= {
        imported.name
        for module in modules()
        if module.name in loaded
        for imported in imports_of(module)
        if is_ours(imported.name) and not imported.is_for_types
    }
    if words[0] != "web":
        needed = {name for name in needed if not is_within(name, "hashell.web.server")}
    assert needed - loaded == set()


def test_scripts_for_nodes_are_read_when_their_module_is_imported():
    late = [
        module.at(call.lineno, "reads a script inside a function")
        for module in modules("hashell")
        if "Script.beside" in module.text
        for function in nodes_of(module.name)
        if isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda)
        for call in ast.walk(function)
        if isinstance(call, ast.Call) and ast.unparse(call.func) == "Script.beside"
    ]
    assert not late, "\n".join(late)


def test_no_code_runs_after_a_search_for_garbage():
    """A signal that arrives during the search would be handled there, and Python drops what such code raises."""
    code = "import gc, hashell.start; hashell.start.collect_less_often(); gc.collect()\n"
    code += "print(gc.callbacks, gc.get_threshold()[0])"
    done = subprocess.run(
        [sys.executable, "-c", code], cwd=ROOT, capture_output=True, text=True, check=True, timeout=30
    )
    assert done.stdout == f"[] {COLLECTED_AFTER}\n"
