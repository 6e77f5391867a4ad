"""Passwords and odd characters in values: they are neither damaged nor shown."""

from __future__ import annotations

import json
import sys
from pathlib import Path

import pytest

from hashell.client.shadow import FileShadows
from hashell.errors import Refused
from hashell.grammar.words import glue
from hashell.outcomes import Listing
from hashell.session.options import Options
from hashell.views.render import render, theme_of
from tests.shell.conftest import Run
from tests.shell.memory import Shell


@pytest.mark.parametrize("value", ["C:\\dir", "it's", 'a"b', "grün", "${x}", "a  b", "", "#x", "$HOME `x` !"])
def test_14_quoting_and_characters_are_damaged(run: Run, tmp_path: Path, value: str) -> None:
    assert run("node", "attribute", "node1", "set", "note", value)[0] == 0
    assert json.loads(run("--json", "node", "attribute", "node1", "show")[1])["rows"] == [
        {"name": "note", "value": value}
    ]
    text = run("configure", "show")[1]
    (tmp_path / "saved.crm").write_text(text)
    assert run("configure", "load", "replace", str(tmp_path / "saved.crm"))[0] == 0
    assert run("configure", "show")[1] == text


def test_14_a_masked_password_is_never_stored() -> None:
    shell = Shell(options=Options(shows_secrets=False, force=True))
    shell.run("configure primitive x ocf:test:Web params port=1 password=geheim")
    shown = shell.run("configure show x")
    assert isinstance(shown, Listing)
    assert "geheim" not in shown.text
    with pytest.raises(Refused, match="masked with stars"):
        shell.run("configure " + glue(shown.text.splitlines()).replace("primitive x", "primitive y"))


def test_14_values_are_obscured_by_the_pattern_of_their_names(tmp_path: Path) -> None:
    shell = Shell(options=Options(force=True))
    shell.run("configure primitive x ocf:test:Web params port=1 password=geheim")
    for words, hidden, open_ in (("obscure:po*", "port=", "geheim"), ("xml x obscure:passw*", "geheim", 'value="1"')):
        shown = shell.run(f"configure show {words}")
        assert isinstance(shown, Listing)
        assert hidden not in shown.text.replace('port="******"', "")
        assert open_ in shown.text
    path = tmp_path / "x.crm"
    shell.run(f"configure save {path} x obscure:port")
    assert 'port="******"' in path.read_text()
    assert "geheim" in path.read_text()
    with pytest.raises(Refused, match="masked with stars"):
        shell.run(f"configure load update {path}")


def test_14_a_password_is_printed_nowhere_at_a_terminal(tmp_path: Path) -> None:
    shell = Shell(options=Options(shows_secrets=False, force=True))
    shell.run("configure primitive x ocf:test:Web params port=1 password=geheim")
    (tmp_path / "x.crm").write_text("primitive x ocf:test:Web params port=1 password=anders\n")
    shell.session.shadows = FileShadows(tmp_path / "shadows")
    for line in (
        "configure show xml x",
        f"configure apply {tmp_path}/x.crm --dry-run",
        "resource param x show",
        "resource param x set password anders",
        "configure set x.password geheim",
        "resource ban x node1 --dry-run",
        "node attribute node1 set token geheim",
        "node show",
        "node attribute node1 show",
        "history log",
        "history diff -1",
        "cib new s",
        "configure set x.password anders",
        "cib diff",
        "cib preview",
    ):
        text = "\n".join(render(shell.run(line), theme_of(sys.stdout, is_tty=False)))
        assert "geheim" not in text, line
        assert "anders" not in text, line
        assert line != "cib diff" or "(another one)" in text
    assert "geheim" in shell.client.entries[0].edits[0].object.params[0].pairs[1].value  # type: ignore[union-attr, operator]


def test_14_a_conflict_does_not_print_passwords() -> None:
    one, other = Shell(options=Options(force=True)), Shell(options=Options(force=True))
    other.client = other.session.client = one.client
    one.run("configure primitive x ocf:test:Web params port=1 password=geheim")
    other.enter("configure")
    other.run("set x.password anders")
    one.run("configure set x.password neu")
    with pytest.raises(Refused, match="another one") as refused:
        other.run("commit")
    assert not any(secret in str(refused.value) for secret in ("geheim", "anders", "neu"))
    assert "neu" not in one.client.entries[-1].author.command  # type: ignore[union-attr]
