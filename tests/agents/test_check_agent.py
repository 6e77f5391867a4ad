"""ocf:hashell:Check keeps the result of a command in a node attribute."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

import hashelld
from hashelld.model.metadata import parse_metadata


AGENT = Path(hashelld.__file__).parent / "agents" / "ocf" / "hashell" / "Check"
Run = Callable[..., subprocess.CompletedProcess[str]]


@pytest.fixture
def attribute(tmp_path: Path) -> Path:
    """The file in which the stand-in for attrd_updater keeps the attribute's newest value."""
    return tmp_path / "attribute"


@pytest.fixture
def run(tmp_path: Path, attribute: Path) -> Run:
    """Runs an operation of the agent; the watched command succeeds while the file `good` exists."""
    program = tmp_path / "attrd_updater"
    program.write_text(f'#!/bin/sh\nif [ "$3" = -U ]; then echo "$2=$4"; fi >{attribute}\n')
    program.chmod(0o755)

    def call(operation: str, **parameters: str) -> subprocess.CompletedProcess[str]:
        given = {"command": f"test -e {tmp_path}/good", **parameters}
        environment = {
            "PATH": f"{tmp_path}:{os.defpath}",
            "HA_RSCTMP": str(tmp_path),
            "OCF_RESOURCE_INSTANCE": "up:0",
            **{f"OCF_RESKEY_{name}": value for name, value in given.items()},
        }
        return subprocess.run([AGENT, operation], env=environment, capture_output=True, text=True, check=False)

    return call


def test_the_attribute_follows_the_command_after_enough_results(run: Run, attribute: Path, tmp_path: Path):
    good = tmp_path / "good"
    good.touch()
    counts = {"rise": "2", "fall": "3"}
    assert run("monitor", **counts).returncode == 7
    assert run("start", **counts).returncode == 0
    seen = [attribute.read_text().strip()]
    for exists in (False, False, True, False, False, False, True, True):
        good.touch() if exists else good.unlink(missing_ok=True)
        assert run("monitor", **counts).returncode == 0
        seen.append(attribute.read_text().strip())
    assert seen == [f"check-up={value}" for value in (1, 1, 1, 1, 1, 1, 0, 0, 1)]
    assert run("stop").returncode == 0
    assert attribute.read_text() == ""
    assert run("monitor").returncode == 7
    assert run("stop").returncode == 0


@pytest.mark.parametrize("parameters", [{"command": ""}, {"rise": "0"}, {"fall": "many"}])
def test_wrong_parameters_are_refused(run: Run, parameters: dict[str, str]):
    refused = run("start", **parameters)
    assert refused.returncode == 6
    assert "ocf-exit-reason:" in refused.stderr


def test_metadata(run: Run):
    found = parse_metadata(run("meta-data").stdout)
    assert found.agent == "Check"
    assert {one.name for one in found.parameters} == {
        "command",
        "attribute",
        "rise",
        "fall",
        "timeout",
        "init_fail",
        "user",
        "default_user",
    }
    assert run("explode").returncode == 3
