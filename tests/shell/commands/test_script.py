"""The level `script`."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from hashell.cluster.recipes import catalog
from hashell.cluster.recipes.recipe import read_recipe
from hashell.errors import Refused, Usage
from hashell.grammar.completion.complete import complete
from hashell.language.lower import read_cib
from hashell.outcomes import Listing, Message, Table
from hashelld.cib.diagnostic import errors
from hashelld.model.resource import Primitive, value_of
from tests.shell.memory import Shell


BUILT_IN = {path.stem: path.read_text() for path in sorted(Path(catalog.BUILT_IN).glob("*.crm"))}
OWN = """\
#: A server of ours
#: id: its name
#: port=80: where it listens
primitive {id} ocf:test:Web params port={port}
"""


@pytest.fixture
def shell(tmp_path: Path) -> Iterator[Shell]:
    """A shell whose user has a script."""
    before = os.environ.get("XDG_CONFIG_HOME")
    os.environ["XDG_CONFIG_HOME"] = str(tmp_path)
    (tmp_path / "hashell" / "scripts").mkdir(parents=True)
    (tmp_path / "hashell" / "scripts" / "ours.crm").write_text(OWN)
    yield Shell()
    del os.environ["XDG_CONFIG_HOME"]
    if before is not None:
        os.environ["XDG_CONFIG_HOME"] = before


@pytest.mark.parametrize("name", BUILT_IN)
def test_built_in_scripts_are_valid(name: str) -> None:
    recipe = read_recipe(name, BUILT_IN[name])
    values = {one.name: f"x{at}" for at, one in enumerate(recipe.parameters) if one.default is None}
    text = recipe.statements(recipe.values(values, ("x0",)))
    assert "{" not in text
    _cib, found = read_cib("node x0\n" + text)
    assert not errors(found), found


def test_scripts_are_listed_with_their_origin(shell: Shell, tmp_path: Path) -> None:
    table = shell.run("script list")
    assert isinstance(table, Table)
    assert ("ours", "A server of ours", f"{tmp_path}/hashell/scripts") in table.rows
    assert set(BUILT_IN) <= {row[0] for row in table.rows}
    listing = shell.run("script show ours")
    assert isinstance(listing, Listing)
    assert "  id*    its name\n  port   where it listens [80]" in listing.text


def test_a_script_makes_one_commit(shell: Shell) -> None:
    listing = shell.run("script verify ours id=x")
    assert isinstance(listing, Listing)
    assert listing.text == "primitive x ocf:test:Web params port=80\n"
    assert shell.client.entries == []
    said = shell.run("script run ours id=x port=81 --wait")
    assert isinstance(said, Message)
    assert said.text == "x is configured."
    found = shell.client.cib.find("x")
    assert isinstance(found, Primitive)
    assert value_of(found.params, "port") == "81"
    assert len(shell.client.entries) == 1


def test_values_are_taken_literally(shell: Shell) -> None:
    shell.run("script run ours id=x 'port=a b\"c' --force")
    found = shell.client.cib.find("x")
    assert isinstance(found, Primitive)
    assert value_of(found.params, "port") == 'a b"c'


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("script run ours", "needs id=…"),
        ("script run ours id=x prot=1", "did you mean 'port'"),
        ("script run ours id", "NAME=VALUE"),
    ],
)
def test_wrong_values_are_usage_errors(shell: Shell, line: str, message: str) -> None:
    with pytest.raises(Usage, match=message):
        shell.run(line)


def test_existing_objects_are_not_replaced(shell: Shell) -> None:
    with pytest.raises(Refused, match="web"):
        shell.run("script run ours id=web")
    with pytest.raises(Refused, match="did you mean 'ours'"):
        shell.run("script show our")


def test_completion_offers_scripts_and_their_parameters(shell: Shell) -> None:
    line = "script run ou"
    assert [one.text for one in complete(line, len(line), shell.session)] == ["ours"]
    line = "script run ours id=x "
    assert [one.text for one in complete(line, len(line), shell.session)] == ["port="]


@pytest.mark.parametrize("text", ["primitive x ocf:test:Web\n", "#: x\n#: what is this\n", "#: x\nprimitive {id} y\n"])
def test_invalid_scripts_are_refused(text: str) -> None:
    with pytest.raises(Refused):
        read_recipe("x", text)


@pytest.mark.parametrize("content", [b"primitive x Dummy\n", b"#: A\n\xff\x00"])
def test_an_invalid_script_does_not_hide_the_others(shell: Shell, tmp_path: Path, content: bytes) -> None:
    (tmp_path / "hashell" / "scripts" / "bad.crm").write_bytes(content)
    (tmp_path / "hashell" / "scripts" / "folder.crm").mkdir()
    listed = {row[0]: row[1] for row in shell.run("script list").rows}
    assert listed["ours"] == "A server of ours"
    assert listed["folder"].startswith("error: ")
    assert "bad" in listed
    assert "where it listens" in shell.run("script show ours").text


def test_a_password_under_another_name_is_not_logged(shell: Shell, tmp_path: Path) -> None:
    text = "#: Ours\n#: word: for the login\nprimitive ours ocf:test:Dummy password={word}\n"
    (tmp_path / "hashell" / "scripts" / "ours.crm").write_text(text)
    shell.run("script run ours word=hunter2 --force")
    assert "word=***" in repr(shell.client.entries[-1].author)
