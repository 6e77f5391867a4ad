"""The scripts that run a command as a job, with this machine's sh. Nothing here reboots or starts a service."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from hashell.client.programs import LocalPrograms
from hashell.cluster.rolling.hosts import COMMAND, PIECE_BYTES, Job, SshHosts
from hashell.session.session import Session
from tests.labs.waiting import wait_until
from tests.shell.memory import MemoryClient


OWN = "node1"
LIMIT_S = 120.0


@pytest.fixture
def hosts(tmp_path: Path) -> SshHosts:
    folder = tmp_path / "it's a folder"
    folder.mkdir()
    return SshHosts(Session(MemoryClient(), programs=LocalPrograms()), str(folder))


@pytest.fixture
def restored_environment() -> Iterator[None]:
    before = dict(os.environ)
    yield
    os.environ.clear()
    os.environ.update(before)


def look(hosts: SshHosts, offset: int | None = None) -> Job:
    job = hosts.look(OWN, COMMAND, offset)
    assert isinstance(job, Job), job
    return job


def ended(hosts: SshHosts) -> Job:
    wait_until(lambda: look(hosts).pid is None, LIMIT_S, "the job has ended")
    return look(hosts, 0)


def test_a_command_stays_text_and_has_no_input(hosts: SshHosts) -> None:
    boot = look(hosts).boot
    assert (
        hosts.start(OWN, "first", "cat; printf '%s\\n' \"it's {a} \\$HOME ä\"\nprintf '\\377' >&2; exit 3", boot) == ""
    )
    job = ended(hosts)
    assert (job.name, job.began, job.code) == ("first", boot, 3)
    assert job.output == Path(job.path).read_bytes() == "it's {a} $HOME ä\n".encode() + b"\xff"


def test_a_job_is_alone_and_one_that_is_killed_has_no_exit_code(hosts: SshHosts, tmp_path: Path) -> None:
    boot, sign = look(hosts).boot, tmp_path / "go"
    sign.touch()
    hosts.start(OWN, "first", f"while [ -e {sign} ]; do sleep 0.05; done; kill -9 $PPID", boot)
    try:
        assert hosts.start(OWN, "second", "true", boot) == "an earlier command is still running"
    finally:
        sign.unlink()
    assert (ended(hosts).name, ended(hosts).code) == ("first", None)


@pytest.mark.usefixtures("restored_environment")
@pytest.mark.parametrize("locale", [None, "C.UTF-8"])
def test_a_command_has_the_user_folder_and_environment_of_the_login(
    hosts: SshHosts, tmp_path: Path, locale: str | None
) -> None:
    os.environ.pop("LC_ALL", None)
    os.environ.update({"HOME": str(tmp_path), "PATH": "/usr/bin:/bin"}, **({"LC_ALL": locale} if locale else {}))
    line = 'echo "$0 $# $(id -u) $(umask) $PWD"; env | grep -Ev "^(OLDPWD|SHLVL|_)=" | sort'
    by_hand = LocalPrograms().run(("sh", "-c", f"cd && {line}"))
    assert hosts.start(OWN, "first", line, look(hosts).boot) == ""
    assert ended(hosts).output.decode() == by_hand.out


def test_the_files_of_a_job_are_those_that_other_releases_read_and_write(hosts: SshHosts) -> None:
    boot = look(hosts).boot
    hosts.start(OWN, "first", "echo hello; exit 3", boot)
    folder = Path(ended(hosts).path).parent
    files = {path.name: path.read_text() for path in folder.iterdir()}
    pid, started, began = files.pop("process").split(".", 2)
    assert (pid.isdecimal(), started.isdecimal(), began) == (True, True, f"{boot}\n")
    assert (folder.name, files) == ("command", {"name": "first\n", "code": "3\n", "output": "hello\n"})
    assert boot.rpartition(".")[0] == Path("/proc/sys/kernel/random/boot_id").read_text().strip()


def test_nothing_starts_in_another_boot(hosts: SshHosts) -> None:
    assert hosts.start(OWN, "late", "true", "an earlier boot") == ""
    assert look(hosts).name == ""


def test_much_output_comes_in_pieces(hosts: SshHosts) -> None:
    hosts.start(OWN, "loud", f"head -c {PIECE_BYTES + 5} /dev/zero", look(hosts).boot)
    assert (len(ended(hosts).output), len(look(hosts, PIECE_BYTES).output)) == (PIECE_BYTES, 5)


def test_a_process_is_known_by_more_than_its_id(hosts: SshHosts) -> None:
    pid, _, rest = hosts.process().partition(".")
    assert (hosts.is_alive(OWN, f"{pid}.{rest}"), hosts.is_alive(OWN, f"{pid}.1{rest}")) == (True, False)
    assert hosts.is_alive(OWN, "$(exit 1)'") is False


def test_a_summary_is_kept(hosts: SshHosts) -> None:
    assert (hosts.unfit(OWN, reboots=False), hosts.kept(OWN)) == ("", b"")
    assert hosts.keep('{"it\'s": "ä %s"}'.encode()) == ""
    assert hosts.kept(OWN).decode() == '{"it\'s": "ä %s"}'
