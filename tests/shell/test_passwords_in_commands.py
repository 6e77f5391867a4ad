"""Passwords in commands, mount options and web hooks: no output shows them, and their stars are never stored."""

from __future__ import annotations

import tarfile
from pathlib import Path

import msgspec
import pytest

from hashell.errors import Refused
from hashell.language.format import format_cib
from hashell.outcomes import Message
from hashell.session.options import Options
from tests.shell.memory import WEB, Shell


WITH_SECRETS = """
primitive db ocf:test:Dummy params command="mysqladmin -uroot -p§1 ping"
primitive share ocf:test:Dummy params options="username=a%§2,ro"
alert chat /usr/bin/true to "https://hooks.slack.com/services/§3"
"""
UNKNOWN = """
primitive own ocf:test:Dummy params command="/opt/check -z first"
alert pager /usr/bin/true to "https://example.org/a1b2"
"""


def shell_with(text: str) -> Shell:
    return Shell(WEB + text.replace("§", "Hu5h.x"), options=Options(force=True, yes=True, shows_secrets=False))


def file_with(folder: Path, text: str) -> Path:
    (folder / "new.crm").write_text(text)
    return folder / "new.crm"


def test_the_difference_of_apply_tells_only_that_they_change(tmp_path: Path) -> None:
    file = file_with(tmp_path, WITH_SECRETS.replace("§", "N3w.x"))
    said = msgspec.json.encode(shell_with(WITH_SECRETS).run(f"apply {file} --dry-run")).decode()
    assert ("Hu5h" in said, "N3w" in said) == (False, False)
    assert "-p****** (another one) ping" in said
    assert "username=a%****** (another one),ro" in said
    assert "services/****** (another one)" in said


@pytest.mark.parametrize(
    "statement",
    [
        'primitive db ocf:test:Dummy params command="mysqladmin -uroot -p****** status"',
        'primitive db ocf:test:Dummy params command="/opt/wrapper -p****** status"',
        'primitive new ocf:test:Dummy params command="mysql -p****** && redis-cli -a real ping"',
        'primitive new ocf:test:Dummy params command="curl -u a:****** (another one) h"',
        'primitive new ocf:test:Dummy params options="username=a%******,rw"',
        'primitive new ocf:test:Dummy params username="a%******"',
        'alert new /usr/bin/true to "https://hooks.slack.com/services/******"',
    ],
)
@pytest.mark.parametrize("command", ["apply", "configure load update"])
def test_stars_are_refused(tmp_path: Path, command: str, statement: str) -> None:
    shell = shell_with(WITH_SECRETS)
    before = shell.client.cib
    with pytest.raises(Refused, match="masked with stars"):
        shell.run(f"{command} {file_with(tmp_path, statement)}")
    assert shell.client.cib == before


def test_a_statement_with_unchanged_stars_keeps_the_password() -> None:
    shell = shell_with(WITH_SECRETS)
    shell.run('configure update primitive db ocf:test:Dummy params command="mysqladmin -uroot -p****** ping" port=1')
    assert '-pHu5h.x1 ping" port=1' in format_cib(shell.client.cib)


def test_a_report_masks_them_and_names_the_values_in_which_it_found_none(tmp_path: Path) -> None:
    shell = shell_with(WITH_SECRETS + UNKNOWN)
    for word in ("second", "third"):
        shell.run(f"resource param own set command '/opt/check -z {word}'")
    shell.run("resource param db set command 'redis-cli -a Hu5h.y ping'")
    said = shell.run(f"report {tmp_path / 'r.tar'}")
    assert isinstance(said, Message)
    assert b"Hu5h" not in (tmp_path / "r.tar").read_bytes()
    assert said.text.partition("hold no secret:\n")[2].splitlines() == [
        "  command of own: /opt/check -z third",
        "  recipient of pager: https://example.org/a1b2",
        "  earlier command of own: /opt/check -z second",
    ]
    with tarfile.open(tmp_path / "r.tar") as archive:
        readme = archive.extractfile("hashell-report/README")
        assert readme is not None
        assert readme.read().endswith(b"  command of own\n  recipient of pager\n  earlier command of own\n")
