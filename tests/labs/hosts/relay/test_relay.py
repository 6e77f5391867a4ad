"""On a server, scripts and systemd can treat a fork like the program that they have started."""

from __future__ import annotations

import signal
from collections.abc import Iterator

import pytest

from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, "pidwait")]
MAIN_PID = "systemctl show -P MainPID hashelld"


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HashelldLab]:
    with HashelldLab(tmp_path_factory.mktemp("relay"), Setup(names=("node1",))) as made:
        yield made


def sh(lab: HashelldLab, line: str) -> str:
    return lab.run("node1", "sh", "-c", line).out.strip()


def test_a_command_has_the_folder_and_the_streams_of_its_caller(lab: HashelldLab) -> None:
    line = "cd /etc/hashell; hashelld check hashelld.toml; echo nonsense | hashell -f -"
    forked, real = (lab.run("node1", "sh", "-c", before + line) for before in ("", "PYTHONPATH=$PYTHONPATH:/none; "))
    assert forked == real
    assert (forked.code, "valid" in forked.out, "nonsense" in forked.err) == (1, True, True)


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL])
def test_a_signal_ends_a_command(lab: HashelldLab, number: signal.Signals) -> None:
    """The command has begun to read when more was written than a pipe holds."""
    line = f"""cd $(mktemp -d); mkfifo input; hashell -f - <input & exec 3>input
        yes '#' | head -c 200000 >&3; kill -{number.value} $!; wait $!; echo $?
        pidwait -x hashell"""
    assert sh(lab, line) == str(128 + number)


def test_systemd_supervises_the_daemon_itself(lab: HashelldLab) -> None:
    pid = sh(lab, MAIN_PID)
    assert sh(lab, f"ps -o ppid=,sid=,comm=,unit= {pid}").split() == ["1", pid, "hashelld", "hashelld.service"]
    assert sh(lab, f"journalctl -q -n 1 _PID={pid} _SYSTEMD_UNIT=hashelld.service")
    lab.kill("node1")
    wait_until(lambda: sh(lab, MAIN_PID) not in ("0", pid) and lab.status("node1"), LIMIT_S, "it is back", LOOK_S)
    sh(lab, "echo '[nonsense]' >>/etc/hashell/hashelld.toml; systemctl restart hashelld")
    assert sh(lab, "systemctl show -P ExecMainStatus hashelld; sed -i '$d' /etc/hashell/hashelld.toml") == "78"
    lab.start("node1")
