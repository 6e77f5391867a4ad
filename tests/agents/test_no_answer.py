"""What real shells and interpreters say when they cannot load an agent is no answer; an agent's own failure is one."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from hashelld.agents import systemd_scripts
from hashelld.agents.kinds import BASE_ENVIRONMENT
from hashelld.agents.no_answer import NoAnswer, no_answer
from tests.agents.build import action


def judged(operation: str, *argv: str, path: str = BASE_ENVIRONMENT["PATH"]) -> NoAnswer | None:
    done = subprocess.run(argv, env=BASE_ENVIRONMENT | {"PATH": path}, capture_output=True, text=True, check=False)
    return no_answer(action("lsb:x", operation), done.returncode, done.stdout, done.stderr)


def program(path: Path, text: str) -> str:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)
    return str(path)


@pytest.mark.parametrize(
    ("text", "operation", "is_answer"),
    [
        ("#!/usr/bin/env no-such-interpreter\n", "start", False),
        ("#!/bin/sh\n. /none/ocf-shellfuncs", "stop", False),
        ("#!/bin/bash\n. /none/ocf-shellfuncs\nexit 0", "stop", False),
        ("#!/bin/bash\n. /none/ocf-shellfuncs\nexit 0", "start", True),
        ("#!/bin/sh\nexec /none/python3", "start", False),
        (f'#!/bin/sh\nexec {sys.executable} -I -S "${{0%/*}}/_process"', "start", False),
        ('#!/bin/sh\nexec /bin/sh "${0%/*}/Gone"', "start", False),
        ("#!/bin/sh\nno-such-command", "stop", True),
        ("#!/bin/sh\n. /none/app.conf", "stop", True),
    ],
    ids=["env", "sh", "bash", "bash may have started it", "python", "helper", "own agent", "command", "other file"],
)
def test_an_agent_that_was_not_loaded_has_not_answered(tmp_path, text, operation, is_answer):
    assert (judged(operation, program(tmp_path / "ocf/hashell/Process", text)) is None) == is_answer


def test_a_silent_systemd_is_told_from_a_missing_one(tmp_path):
    probe = ("monitor", "/bin/sh", "-c", systemd_scripts.PROBE, "monitor", "x.service", "0")
    assert judged(*probe, path=str(tmp_path)).is_lack
    program(tmp_path / "systemctl", "#!/bin/sh\necho Connection reset >&2; exit 1")
    assert judged(*probe, path=str(tmp_path))[:2] == ("systemd does not answer: Connection reset", False)
