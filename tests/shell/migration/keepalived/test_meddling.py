"""A script that gives the address away by stopping keepalived does not pass the import in silence."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from hashell.errors import Refused
from tests.shell.migration.convert import convert


BOTH = ("n1=10.0.0.1", "n2=10.0.0.2")
CHECK = 'vrrp_script up {{\nscript "{}"\n}}\n'
INSTANCE = "vrrp_instance one {{\ninterface eth0\nvirtual_ipaddress {{\n192.0.2.10\n}}\n{}\n}}\n"
TRACKING = INSTANCE.format("track_script {\nup\n}")


def script(folder: Path, line: str) -> Path:
    path = folder / "check.sh"
    path.write_text(f"#!/bin/sh\ntouch {folder}/ran\nif ! pidof nginx; then\n    {line}\nfi\n")
    path.chmod(0o755)
    return path


@pytest.mark.parametrize(
    "line",
    [
        "systemctl stop keepalived",
        "sudo /usr/bin/systemctl --no-block stop nginx keepalived.service",
        "service keepalived stop",
        "/etc/init.d/keepalived stop",
        "killall keepalived",
        "pkill -9 keepalived",
        "kill $(cat /run/keepalived.pid)",
        "kill -9 `pidof keepalived`",
        "ps ax | grep keepalived | awk '{print $1}' | xargs kill",
    ],
)
@pytest.mark.parametrize("command", ["{}", "/bin/bash {} 80"])
def test_a_check_that_stops_keepalived_is_lost(tmp_path: Path, line: str, command: str) -> None:
    path = script(tmp_path, line)
    with pytest.raises(Refused, match=f"old.conf:2: script: {path} stops keepalived .* exit code 1"):
        convert(tmp_path, "keepalived", CHECK.format(command.format(path)) + TRACKING, *BOTH)
    assert not (tmp_path / "ran").exists()


def test_so_is_a_command_that_does(tmp_path: Path) -> None:
    with pytest.raises(Refused, match="the command stops keepalived"):
        convert(tmp_path, "keepalived", CHECK.format("pidof nginx || killall keepalived") + TRACKING, *BOTH)


def test_so_is_the_check_of_a_real_server(tmp_path: Path) -> None:
    path = script(tmp_path, "pkill keepalived")
    server = f"virtual_server 192.0.2.10 3306 {{\nreal_server 10.0.0.1 3306 {{\nnotify_down {path}\n}}\n}}\n"
    with pytest.raises(Refused, match=f"notify_down: {path} stops keepalived .* with a vrrp_script"):
        convert(tmp_path, "keepalived", INSTANCE.format("") + server, *BOTH)


def test_a_check_that_also_fails_gets_a_notice(tmp_path: Path) -> None:
    path = script(tmp_path, "systemctl stop keepalived; exit 1")
    assert f"{path} stops keepalived" in convert(tmp_path, "keepalived", CHECK.format(path) + TRACKING, *BOTH).notices


def test_a_script_that_starts_keepalived_gets_a_notice(tmp_path: Path) -> None:
    path = script(tmp_path, "systemctl start keepalived")
    notices = convert(tmp_path, "keepalived", INSTANCE.format(f"notify_fault {path}"), *BOTH).notices
    assert f"old.conf:6: notify_fault: {path} starts keepalived" in notices


@pytest.mark.parametrize(
    "line",
    [
        "exit 1  # It was: systemctl stop keepalived",
        "killall -0 keepalived",
        "systemctl stop nginx; logger -t keepalived down",
        "systemctl stop nginx >>/var/log/keepalived.log",
        "pkill nginx 2>/etc/keepalived/errors",
    ],
)
def test_other_mentions_of_keepalived_do_not_count(tmp_path: Path, line: str) -> None:
    made = convert(tmp_path, "keepalived", CHECK.format(script(tmp_path, line)) + TRACKING, *BOTH)
    assert "stops keepalived" not in made.notices


def test_a_check_that_nothing_tracks_does_not_count(tmp_path: Path) -> None:
    text = CHECK.format(script(tmp_path, "killall keepalived")) + INSTANCE.format("")
    assert "stops keepalived" not in convert(tmp_path, "keepalived", text, *BOTH).notices


def test_a_pipe_is_not_opened(tmp_path: Path) -> None:
    os.mkfifo(tmp_path / "pipe")
    made = convert(tmp_path, "keepalived", CHECK.format(f"test -p {tmp_path}/pipe") + TRACKING, *BOTH)
    assert f"test -p {tmp_path}/pipe" in made.text


@pytest.mark.parametrize(("more", "told"), [((), "waits for the other"), (("n3=10.0.0.3",), "while 2 of the 3 nodes")])
def test_the_import_tells_of_quorum(tmp_path: Path, more: tuple[str, ...], told: str) -> None:
    assert told in convert(tmp_path, "keepalived", INSTANCE.format(""), *BOTH, *more).notices
