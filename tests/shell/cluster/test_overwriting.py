"""No command replaces the key or the file of a cluster unasked, or without a copy."""

from __future__ import annotations

import fcntl
import os
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

import hashell
from hashell.cluster.config_files import make_token, new_key
from hashell.errors import Refused
from hashelld.cli import main
from tests.shell.cluster.new_machines import plan_in
from tests.shell.memory import Shell


INIT = "cluster init node1=127.0.0.1 node2=127.0.0.2 --own node1"
REPLACING = {
    "init": f"{INIT} --name other",
    "join": "cluster join --file {tmp}/token --own node1",
    "import": "cluster import heartbeat {tmp}/ha.d node1=127.0.0.1 node2=127.0.0.2 --own node1",
}
EDITING = [f"cluster add {kind} node9=127.0.0.3" for kind in ("", "--remote", "--arbiter")]
HA_CF = "node node1 node2\nucast eth0 127.0.0.1\nucast eth0 127.0.0.2\n"


@pytest.fixture
def etc(tmp_path: Path) -> Path:
    Shell().run(f"{INIT} --dir {tmp_path}/etc")
    (tmp_path / "token").write_text(make_token(plan_in(tmp_path).toml, new_key()))
    (tmp_path / "ha.d").mkdir()
    for name, text in (("ha.cf", HA_CF), ("authkeys", "auth 1\n1 sha1 word\n"), ("haresources", "")):
        (tmp_path / "ha.d" / name).write_text(text)
        (tmp_path / "ha.d" / name).chmod(0o600)
    return tmp_path / "etc"


def give(line: str, etc: Path, options: str = "") -> None:
    Shell().run(f"{line.format(tmp=etc.parent)} --dir {etc} {options}")


def contents(folder: Path) -> set[str]:
    return {path.read_text() for path in folder.glob("*") if path.is_file()}


def copies_of(etc: Path) -> Path:
    return Path(f"{os.environ['HASHELL_COPIES']}{etc}")


@contextmanager
def locked_as_by_a_daemon(state: Path) -> Iterator[None]:
    state.mkdir()
    handle = os.open(state, os.O_RDONLY)
    try:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield
    finally:
        os.close(handle)


@pytest.mark.parametrize("name", REPLACING)
def test_the_files_of_a_running_daemon_need_force_and_consent_and_are_kept(name: str, etc: Path) -> None:
    line, before = REPLACING[name], contents(etc)
    with locked_as_by_a_daemon(etc / "state"):
        with pytest.raises(Refused, match="--force"):
            give(line, etc, "--yes")
        with pytest.raises(Refused, match=r"hashelld runs here.*--yes"):
            give(line, etc, "--force")
        give(line, etc, "--force --dry-run")
        assert (contents(etc), contents(copies_of(etc))) == (before, set())
        give(line, etc, "--force --yes")
    assert (contents(etc) & before, contents(copies_of(etc))) == (set(), before)
    assert {path.stat().st_mode & 0o777 for path in copies_of(etc).iterdir()} == {0o600}


def test_no_copy_replaces_an_earlier_one(etc: Path) -> None:
    seen: set[str] = set()
    for line in REPLACING.values():
        seen |= contents(etc)
        give(line, etc, "--force")
    assert contents(copies_of(etc)) == seen


@pytest.mark.parametrize("line", EDITING)
def test_an_edited_file_is_kept_and_the_command_can_be_given_again(line: str, etc: Path) -> None:
    before = (etc / "hashelld.toml").read_text()
    for _ in range(2):
        give(line, etc)
    assert (etc / "hashelld.toml").read_text().count("node9") == 1
    assert contents(copies_of(etc)) == {before}


@pytest.mark.parametrize("line", [*REPLACING.values(), *EDITING])
def test_nothing_is_changed_if_no_copy_can_be_kept(line: str, etc: Path) -> None:
    before = contents(etc)
    copies_of(etc).parent.mkdir(parents=True)
    copies_of(etc).write_text("in the way")
    with pytest.raises(Refused, match="no copy of it could be kept"):
        give(line, etc, "--force")
    assert contents(etc) == before


@pytest.mark.parametrize("name", ["init", "join"])
def test_a_command_that_ended_between_the_two_files_goes_on(name: str, etc: Path) -> None:
    give(REPLACING[name], etc, "--force")
    whole = contents(etc)
    (etc / "hashelld.toml").unlink()
    for _ in range(2):
        give(REPLACING[name], etc)
        assert contents(etc) == whole


def test_keygen_never_replaces_a_key(etc: Path) -> None:
    before = contents(etc)
    assert (main(["keygen", str(etc / "cluster.key")]), contents(etc)) == (1, before)


def test_no_other_module_writes_these_files() -> None:
    root = Path(hashell.__file__).parent
    texts = {str(path.relative_to(root)): path.read_text() for path in root.rglob("*.py")}
    writers = {
        name
        for name, text in texts.items()
        if re.search(r"\b(KEY_NAME|CONFIG_NAME|DEFAULT_PATH|config_to_change)\b", text)
        and re.search(r"\b(write_all|write_file)\((?!.*, Writing\.CREATE\))", text)
    }
    of_other_files = {"cluster/config_files.py", "commands/cluster/exports.py", "commands/cluster/imports.py"}
    assert writers - of_other_files == {"cluster/overwriting.py", "demo/nodes.py"}, "the demo has a new folder"
