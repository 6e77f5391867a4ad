"""What never ends is read only up to a limit: a device, a pipe, or the output of a program."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from hashell.client.output import output_of
from hashell.client.pacemaker import cli
from hashell.client.pacemaker.cli import reading
from hashell.client.programs import LocalPrograms
from hashell.errors import TimedOut
from hashell.settings import read_settings
from tests.limits.capped import cap, capped


def python(*words: str, **variables: str) -> subprocess.CompletedProcess[str]:
    """Its standard input is a pipe that never ends."""
    with subprocess.Popen(["yes"], stdout=subprocess.PIPE) as endless:
        command, environment = [sys.executable, "-m", *words], os.environ | variables
        return subprocess.run(
            command, stdin=endless.stdout, env=environment, preexec_fn=cap, capture_output=True, text=True, check=False
        )


@pytest.mark.parametrize("path", ["/dev/zero", "/dev/stdin"])
def test_the_daemon_refuses_a_file_without_end(path: str):
    ended = python("hashelld", "check", path)
    assert (ended.returncode, ended.stderr) == (1, f"hashelld: {path}: longer than 1048576 bytes\n")


def test_an_agent_whose_meta_data_is_too_long_is_ended_and_counts_as_one_without(tmp_path: Path):
    agent = tmp_path / "resource.d" / "test" / "Talker"
    agent.parent.mkdir(parents=True)
    agent.write_text(f"#!/bin/sh\nhead -c 20000000 /dev/zero && touch {tmp_path}/all-was-read\n")
    agent.chmod(0o755)
    ended = python("hashell", "ra", "info", "ocf:test:Talker", OCF_ROOT=str(tmp_path))
    assert ended.returncode == 1
    assert "meta-data" in ended.stderr
    assert not (tmp_path / "all-was-read").exists()


def programs_without_end() -> tuple[object, ...]:
    with pytest.raises(TimedOut, match="yes printed more than 67108864 bytes"):
        cli.run(["yes"], timeout_s=600)
    errors = LocalPrograms().run(["sh", "-c", "exec yes >&2"], timeout_s=600)
    return errors.code, errors.err, reading(["yes"])(600).code


@pytest.mark.gate
def test_a_program_that_prints_without_end_is_ended():
    assert capped(programs_without_end) == (None, "sh printed more than 67108864 bytes", None)


def test_a_program_gets_a_long_input_while_it_prints_and_need_not_read_it():
    text = "é" * 1_000_000
    assert output_of(["cat"], text=text, timeout_s=600).out == text
    assert output_of(["true"], text=text, timeout_s=600).code == 0


@pytest.mark.parametrize("script", ["exec sleep 600", "exec sleep 600 <&- >&- 2>&-"])
def test_a_silent_program_is_ended_after_its_time(script: str):
    assert output_of(["sh", "-c", script], timeout_s=0.1).err == "sh did not finish within 0.1 s"


def test_nobody_waits_for_a_pipe_that_the_user_has_not_named(tmp_path: Path):
    os.mkfifo(tmp_path / "settings")
    assert read_settings(str(tmp_path / "settings")) == {}
