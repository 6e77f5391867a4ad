"""ocf:hashell:Track keeps the state of a process, an interface or a file in a node attribute."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.agents.watching import Node, is_running
from tests.labs.waiting import wait_until


NAME = f"tracked-{os.getpid()}"


@pytest.fixture
def process(tmp_path: Path) -> Iterator[subprocess.Popen[bytes]]:
    """A process of a name that no other one has, with the arguments 600 and 700."""
    (tmp_path / NAME).symlink_to("/bin/sleep")
    with subprocess.Popen([tmp_path / NAME, "600", "700"]) as started:
        wait_until(Path(f"/proc/{started.pid}/cmdline").read_bytes, 30, "the kernel has set up its command line")
        yield started
        started.kill()


@pytest.mark.usefixtures("process")
@pytest.mark.parametrize(
    ("match", "arguments", "value"),
    [
        ("command", "", "1"),
        ("exact", "600 700", "1"),
        ("exact", "600", "0"),
        ("exact", "", "0"),
        ("partial", "600", "1"),
        ("partial", "600 7", "0"),
        ("initial", "600 7", "1"),
        ("initial", "'600 7'", "0"),
    ],
)
def test_a_process_is_found_by_its_command_line(tmp_path: Path, match: str, arguments: str, value: str):
    node = Node("Track", tmp_path, process=str(tmp_path / NAME), match=match, arguments=arguments)
    assert node.after("start") == value


def test_processes_are_counted_by_name_without_zombies(tmp_path: Path, process: subprocess.Popen[bytes]):
    node = Node("Track", tmp_path, process=NAME)
    assert node.after("start") == "1"
    assert node.after("monitor", quorum="2") == "0"
    assert node.after("monitor", quorum="0", quorum_max="0") == "0"
    assert node.after("monitor", process=NAME[:-1]) == "0"
    assert node.after("monitor") == "1"
    process.kill()
    wait_until(lambda: not is_running(str(process.pid)), 20, "it is a zombie")
    assert node.after("monitor") == "0"
    assert node.after("stop") is None


@pytest.mark.usefixtures("process")
def test_a_change_counts_after_its_delay(tmp_path: Path):
    node = Node("Track", tmp_path, process=NAME, down_delay="600", up_delay="0.2")
    node.after("start")
    assert node.after("monitor", quorum="2") == "1"
    assert node.after("monitor", quorum="2", down_delay="0") == "0"
    assert node.after("monitor") == "0"
    wait_until(lambda: node.after("monitor") == "1", 20, "the delay has passed")


@pytest.mark.parametrize(
    ("text", "value"), [("", "0"), ("7\n", "7"), ("\n -20 down", "-20"), ("0x10", "16"), ("010", "8"), ("no\n5", "0")]
)
def test_a_file_has_a_number(tmp_path: Path, text: str, value: str):
    (tmp_path / "f").write_text(text)
    assert Node("Track", tmp_path, file=str(tmp_path / "f"), init_value="3").after("start") == value


def test_a_file_is_created_or_overwritten_at_the_start(tmp_path: Path):
    node = Node("Track", tmp_path, file=str(tmp_path / "f"))
    for parameters, value in (({}, "0"), ({"init_value": "3"}, "3"), ({"init_value": "4", "overwrite": "true"}, "4")):
        assert node.after("start", **parameters) == value
        node.after("stop")


@pytest.mark.needs("ip")
@pytest.mark.parametrize(("interface", "value"), [("lo", "1"), ("not-here", "missing")])
def test_an_interface(tmp_path: Path, interface: str, value: str):
    assert Node("Track", tmp_path, interface=interface).after("start") == value


@pytest.mark.parametrize(
    "parameters", [{}, {"process": "a", "file": "/b"}, {"process": "a", "match": "b"}, {"process": "a", "quorum": "x"}]
)
def test_wrong_parameters_are_refused(tmp_path: Path, parameters: dict[str, str]):
    assert Node("Track", tmp_path).run("start", **parameters).returncode == 6
