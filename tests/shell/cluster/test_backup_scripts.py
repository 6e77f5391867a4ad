"""The scripts of a backup and a restore, in real shells, through logins that greet and are not root."""

from __future__ import annotations

import grp
import os
import pwd
import stat
from pathlib import Path

import pytest

from hashell.cluster.backup import scripts
from hashell.cluster.backup.contents import File
from hashell.cluster.backup.disk import content_at
from hashell.cluster.backup.scripts import files_in, succeeded
from hashell.cluster.service import Service
from hashell.errors import Refused
from tests.shell.cluster.ssh.logins import Login


EVERY_BYTE = bytes(range(256))
USER, GROUP = pwd.getpwuid(os.getuid()).pw_name, grp.getgrgid(os.getgid()).gr_name
SERVICE = Service("of-no-machine")
"""So that the record of a reconfiguration which `writing` moves is not one of this machine."""


@pytest.fixture
def login(tmp_path: Path) -> Login:
    made = Login(tmp_path, before="printf 'Authorized use only'", after="echo Goodbye")
    made.become_ops(has_sudo=True)
    made.install("systemctl", '[ -n "$SUDO_UID" ] && echo as-root; exit 1')
    return made


def test_files_are_read_as_root_with_every_byte(login: Login, tmp_path: Path) -> None:
    folder = tmp_path / "secrets"
    (folder / "a folder").mkdir(parents=True)
    contents = {"empty": b"", "it's $HOME": EVERY_BYTE}
    for name, content in contents.items():
        (folder / name).write_bytes(content)
        (folder / name).chmod(0o640)

    script = scripts.reading({}, {"web.key": str(tmp_path / "absent")}, {"secrets/": str(folder)})
    answer = succeeded(login.runner.read("node2", script))

    assert {name: (file.content, file.mode) for name, file in files_in(answer).items()} == {
        f"secrets/{name}": (content, 0o640) for name, content in contents.items()
    }
    assert (answer.texts("other"), answer.text("boot")) == (["secrets/a folder"], "as-root")


def test_a_file_that_cannot_be_read_without_sudo_says_so(login: Login, tmp_path: Path) -> None:
    login.become_ops(has_sudo=False)
    with pytest.raises(Refused, match="key cannot be read; ops is not root, and may not use sudo -n"):
        succeeded(login.runner.read("node2", scripts.reading({"key": str(tmp_path / "key")}, {}, {})))


def test_what_a_restore_replaces_is_kept_and_a_link_is_not_followed(login: Login, tmp_path: Path) -> None:
    state, other = tmp_path / "state", tmp_path / "of another program"
    changed, link, new = tmp_path / "it's changed", tmp_path / "link", tmp_path / "secrets" / "new"
    changed.write_text("old")
    other.write_text("renewed")
    link.symlink_to(other)
    contents = {changed: EVERY_BYTE, link: b"saved", new: b""}
    files = {str(path): File(content=one, mode=0o640, user=USER, group=GROUP) for path, one in contents.items()}
    script = scripts.writing(str(state), "aside", str(new.parent), files, SERVICE)

    assert succeeded(login.runner.run("node2", script)).has("kept")

    assert {path: path.read_bytes() for path in contents} == contents
    modes = [stat.S_IMODE(path.lstat().st_mode) for path in (*contents, new.parent, state, state / "aside")]
    assert modes == [0o640, 0o640, 0o640, 0o700, 0o711, 0o700]
    assert Path(f"{state}/aside/files{changed}").read_text() == "old"
    assert (Path(f"{state}/aside/files{link}").readlink(), other.read_text()) == (other, "renewed")
    assert not succeeded(login.runner.run("node2", script)).has("kept")


def test_a_quorum_disk_is_read_without_the_greeting(login: Login, tmp_path: Path) -> None:
    disk = tmp_path / "disk"
    assert content_at(login.runner.read, "node2", str(disk)) == b""
    disk.write_bytes(EVERY_BYTE * 4)
    assert content_at(login.runner.read, "node2", str(disk)) == EVERY_BYTE * 4
