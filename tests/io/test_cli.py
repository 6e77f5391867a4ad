"""The command line of hashelld: exit codes and messages without tracebacks, and one real daemon from start to end."""

from __future__ import annotations

import os
import select
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from hashelld import __version__
from hashelld.cli import main
from tests.io.build import free_port, until


def write_config(directory: Path, extra: str = "") -> Path:
    path = directory / "hashelld.toml"
    path.write_text(
        '[node]\nname = "a"\nstate = "state"\nsocket = "a.sock"\nrealtime = false\n[cluster]\nkey = "key"\n'
        f'{extra}[[nodes]]\nname = "a"\naddresses = ["127.0.0.1"]\nport = {free_port()}\n'
    )
    return path


def test_keygen_then_check(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    config = write_config(tmp_path)
    assert main(["check", str(config)]) == 1
    assert "hashelld keygen" in capsys.readouterr().err
    assert main(["keygen", str(tmp_path / "key")]) == 0
    assert main(["keygen", str(tmp_path / "key")]) == 1
    assert "not overwritten" in capsys.readouterr().err
    assert main(["check", str(config)]) == 0
    output = capsys.readouterr().out
    assert "cluster hashell, nodes a, this node a, 1 key" in output
    assert "no watchdog: if the daemon hangs" in output


@pytest.mark.parametrize(
    ("extra", "message"),
    [
        ("", "device, timeout 5s; a lost node has stopped everything after 26.8s; WARNING: cannot write to /no/such"),
        (
            "mode = 'supervisor'\n",
            "supervisor, timeout 5s; a lost node has stopped everything after 26.8s; it kills processes, but",
        ),
    ],
)
def test_the_watchdog_is_checked(tmp_path: Path, capsys: pytest.CaptureFixture[str], extra: str, message: str) -> None:
    config = write_config(tmp_path, f"[watchdog]\ndevice = '/no/such'\n{extra}")
    main(["keygen", str(tmp_path / "key")])
    assert main(["check", str(config)]) == 0
    assert message in capsys.readouterr().out


def test_every_problem_of_a_file_gets_a_line(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    config = write_config(tmp_path, "deadtime = 3\nkeepalife = '1s'\n")
    assert main(["check", str(config)]) == 1
    lines = capsys.readouterr().err.splitlines()
    assert [line.startswith(f"hashelld: {config}:{number}: ") for number, line in zip((8, 9), lines, strict=True)]


def test_the_systemd_unit(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["unit", "--config", str(tmp_path / "it is $5.toml")]) == 0
    lines = capsys.readouterr().out.splitlines()
    (line,) = (line for line in lines if line.startswith("ExecStart="))
    assert line.endswith(f'hashelld run --config "{tmp_path}/it is $$5.toml"')
    assert line.startswith(f"ExecStart={Path(sys.executable).parent}/")
    assert {"Type=notify", "NotifyAccess=all", "KillMode=process", "Environment=PYTHONUTF8=1"} <= set(lines)


def test_the_template_for_several_arbiters(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["unit", "--template"]) == 0
    lines = capsys.readouterr().out.splitlines()
    (line,) = (line for line in lines if line.startswith("ExecStart="))
    assert line == f"ExecStart={Path(sys.executable).parent}/hashelld arbiter --instance %i"
    assert not [line for line in lines if line.startswith("RuntimeDirectory")]
    with pytest.raises(SystemExit):
        main(["arbiter", "--instance", "../web"])
    assert "is not the name of an instance" in capsys.readouterr().err


def test_run_without_a_file(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["run", "--config", str(tmp_path / "none.toml")]) == 1
    assert "no such file" in capsys.readouterr().err


def test_the_arbiter_command_needs_arbiter_true_in_the_file(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    config = write_config(tmp_path)
    keys = ["keygen", str(tmp_path / "key")]
    assert main(keys) == 0
    assert main(["arbiter", "--config", str(config)]) == 1
    assert "'a', is not an arbiter: set arbiter = true in its [[nodes]] table" in capsys.readouterr().err
    with config.open("a") as file:
        file.write('[[nodes]]\nname = "b"\naddresses = ["127.0.0.2"]\narbiter = true\n')
    assert main(["arbiter", "--config", str(config)]) == 1
    assert "'a', is not an arbiter: b is" in capsys.readouterr().err
    assert main(["check", str(config)]) == 0
    assert "nodes a, b (arbiter), this node a" in capsys.readouterr().out


@pytest.mark.parametrize("words", [[], ["fly"], ["run", "--confg", "x"], ["keygen"], ["run", "--log", "xml"]])
def test_usage_is_exit_code_2(words: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit) as raised:
        main(words)
    assert raised.value.code == 2
    assert "usage:" in capsys.readouterr().err


@pytest.mark.parametrize(("words", "message"), [(["--version"], __version__), (["--help"], "keygen")])
def test_version_and_help(words: list[str], message: str, capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit) as raised:
        main(words)
    assert raised.value.code == 0
    assert message in capsys.readouterr().out


@pytest.mark.gate
def test_the_daemon_alone_starts_and_leaves(tmp_path: Path) -> None:
    config = write_config(tmp_path)
    main(["keygen", str(tmp_path / "key")])
    read, write = os.pipe()
    argv = (sys.executable, "-m", "hashelld", "run", "--config", str(config))
    pid = os.posix_spawn(sys.executable, argv, dict(os.environ), file_actions=[(os.POSIX_SPAWN_DUP2, write, 2)])
    os.close(write)
    try:
        until((tmp_path / "a.sock").exists, 30_000)
        log = b""
        while b"event=dc.elected" not in log:
            assert select.select([read], [], [], 30)[0], log.decode()
            block = os.read(read, 65_536)
            assert block, log.decode()
            log += block
        os.kill(pid, signal.SIGTERM)
        while block := os.read(read, 65_536):
            log += block
    except BaseException:
        os.kill(pid, signal.SIGKILL)  # Clean up after any failure.
        os.waitpid(pid, 0)
        raise
    _, status = os.waitpid(pid, 0)
    os.close(read)
    assert os.waitstatus_to_exitcode(status) == 0, log.decode()
    assert b"Traceback" not in log
    assert not (tmp_path / "a.sock").exists()


@pytest.mark.slow
@pytest.mark.needs("root")
def test_check_and_the_log_warn_of_a_watchdog_that_cannot_be_stopped(tmp_path: Path) -> None:
    """In its own mounts, /dev/null looks like such a device. It cannot be armed, so the daemon exits by itself."""
    config = write_config(tmp_path, "[watchdog]\ndevice = '/dev/null'\n")
    main(["keygen", str(tmp_path / "key")])
    lines = """
        mount -t tmpfs none /sys/dev/char; mkdir /sys/dev/char/1:3; echo 1 >/sys/dev/char/1:3/nowayout
        "$0" -m hashelld check "$1"; exec "$0" -m hashelld run --config "$1"
    """
    command = ["unshare", "--mount", "sh", "-ec", lines, sys.executable, str(config)]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    assert "WARNING: the watchdog cannot be stopped (nowayout)" in done.stdout, done.stderr
    assert "level=warning event=io.nowayout" in done.stderr


def test_the_daemon_does_not_start_if_python_does_not_use_utf8(tmp_path: Path) -> None:
    config = write_config(tmp_path)
    variables = os.environ | {"LC_ALL": "C", "PYTHONUTF8": "0", "HASHELL_CONFIG_EXIT_CODE": "78"}
    argv = (sys.executable, "-m", "hashelld", "run", "--config", str(config))
    done = subprocess.run(argv, env=variables, capture_output=True, text=True, check=False, timeout=30)
    assert (done.returncode, "PYTHONUTF8=1" in done.stderr, (tmp_path / "state").exists()) == (78, True, False)
