"""How scripts change files, with the real sh."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from hashell.cluster.ssh.frame import Rights, framed
from hashell.cluster.ssh.script import Script
from tests.shell.cluster.ssh.logins import Login


@pytest.fixture
def login(tmp_path: Path) -> Login:
    return Login(tmp_path)


@pytest.fixture
def file(tmp_path: Path) -> Path:
    path = tmp_path / "etc/a 'file'"
    path.parent.mkdir()
    path.write_text("old")
    path.chmod(0o640)
    return path


def mode_of(path: Path) -> int:
    return path.stat().st_mode & 0o7777


def test_a_file_keeps_its_mode_and_its_copy_is_in_a_private_folder(login: Login, file: Path) -> None:
    answer = login.sh('set -eu; decoded "$content" | put "$file"', content=b"\0\xff", file=file)
    copy = Path(answer.text("kept"))
    assert (file.read_bytes(), mode_of(file), answer.text("changed")) == (b"\0\xff", 0o640, str(file))
    assert (copy, copy.read_text(), mode_of(copy)) == (Path(f"{login.folder}/copies{file}"), "old", 0o640)
    assert mode_of(login.folder / "copies") == 0o700
    assert list(file.parent.iterdir()) == [file]


def test_a_new_file_and_its_folders_do_not_depend_on_the_umask(login: Login, tmp_path: Path) -> None:
    login.sh("umask 077; cd; echo a | put new/a; echo b | put -m 600 new/b; echo c | put -l new/b new/c")
    assert [mode_of(tmp_path / "new" / name) for name in ("", "a", "b", "c")] == [0o755, 0o644, 0o600, 0o600]


def test_the_same_content_changes_only_the_mode_that_is_given(login: Login, file: Path) -> None:
    before = file.stat()
    answer = login.sh('printf old | put -m 600 "$file"', file=file)
    assert (answer.code, answer.facts, mode_of(file)) == (0, (), 0o600)
    assert (file.stat().st_ino, file.stat().st_mtime_ns) == (before.st_ino, before.st_mtime_ns)


def test_a_link_stays_and_the_copy_can_be_named_or_left_out(login: Login, file: Path, tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to(file)
    login.sh("cd; printf new | put -k link.old link; printf newer | put -n link")
    assert ((tmp_path / "link").is_symlink(), file.read_text()) == (True, "newer")
    assert (tmp_path / "link.old").read_text() == "old"
    assert not (tmp_path / "copies").exists()


@pytest.mark.parametrize(
    ("call", "error"),
    [
        ('put -s 4 "$file"', "is not complete"),
        ('put -o no-such-user "$file"', "invalid user"),
        ('put -k "$file/below" "$file"', "no copy of it could be kept"),
        ('put "${file%/*}"', "is not a plain file"),
    ],
)
def test_a_failure_leaves_the_file_as_it_was(login: Login, file: Path, call: str, error: str) -> None:
    answer = login.sh(f"printf new | {call}", file=file)
    assert (answer.code, file.read_text(), list(file.parent.iterdir())) == (1, "old", [file])
    assert error in answer.error


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("10.0.0.9 storage", "10.0.0.9 storage\na *\nb\n"),
        ("", "a *\nb\n"),
        ("b\na x\n\n", "b\na x\n\na *\n"),
        ("a *\nb", "a *\nb"),
    ],
)
def test_lines_are_added_once_and_on_lines_of_their_own(login: Login, file: Path, old: str, new: str) -> None:
    file.write_text(old)
    assert login.sh("append_lines \"$file\" 'a *' b", file=file).code == 0
    assert file.read_text() == new


@pytest.mark.needs("root")
def test_a_file_keeps_its_owner(login: Login, file: Path) -> None:
    os.chown(file, 12, 34)
    login.sh('printf new | put "$file"', file=file)
    assert (file.read_text(), file.stat().st_uid, file.stat().st_gid) == ("new", 12, 34)


@pytest.mark.needs("root")
def test_a_file_that_is_a_mount_point_is_overwritten(login: Login, file: Path, tmp_path: Path) -> None:
    (tmp_path / "hosts").touch()
    script = Script("test", 'cd; mount --bind "$file" hosts && append_lines hosts new').given(file=file)
    words, text = framed(script, Rights.LOGIN)
    assert login.run(("unshare", "--mount", *words), text=text).code == 0
    assert (file.read_text(), list(tmp_path.glob(".hashell*"))) == ("old\nnew\n", [])
