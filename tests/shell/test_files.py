"""Every command that writes a file treats links, modes, owners, streams and failures in the same way."""

from __future__ import annotations

import os
import resource
import stat
import subprocess
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest

from hashell.client.draft_files import FileDraftStore
from hashell.client.offline import OfflineClient
from hashell.client.port import SavedDraft
from hashell.client.secret_files import keep_secret
from hashell.client.shadow import FileShadows
from hashell.cluster.config_files import write_all
from hashell.cluster.overwriting import edit_config
from hashell.compat import install
from hashell.compat.pacemaker.run import run as run_tool
from hashell.errors import Refused
from hashell.migration.live import record
from hashell.session.session import Session
from hashell.settings import write_settings
from hashell.terminal.prompt.history import open_history
from hashelld.cib.document import Cib
from hashelld.cib.edit import Put
from hashelld.model.ids import NO_EPOCH, NodeId, Version
from hashelld.model.node import Node
from tests.shell.memory import Shell
from tests.tidy.sources import ROOT


Writer = Callable[[Path], object]
OLD = '<cib epoch="1"><configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>\n'
OTHER = 54321
"""A user and a group that are not ours."""
SHADOW = SavedDraft(base=Version(NO_EPOCH, 0), original=Cib(), cib=Cib(), at_ms=0)
as_root = pytest.mark.needs("root")


def command(line: str) -> Writer:
    return lambda path: Shell().run(line.format(path))


def tool(name: str, line: str, *, cib_file: str = "") -> Writer:
    """One of Pacemaker's tools; by default, the file that is written is also its CIB_file."""

    def write(path: Path) -> None:
        answer = run_tool("", name, tuple(line.format(path).split("|")), cib_file or str(path))
        if answer.code:
            raise Refused(answer.err)

    return write


def secret(path: Path) -> None:
    if trouble := keep_secret(path.name, "a long enough value", str(path.parent))[1]:
        raise Refused(trouble)


WRITING: dict[str, Writer] = {
    "configure save": command("configure save {}"),
    "cib export": command("cib export {}"),
    "configure graph": command("configure graph {}"),
    "options save": lambda path: write_settings(str(path), {"editor": "nano"}),
    "cluster add": lambda path: edit_config(Shell().session, path, "[cluster]\n"),
    "hashelld.toml, exports": lambda path: write_all({path: (b"[cluster]\n" * 2, 0o644)}, replaces=True),
}
"""They write the file at a path, whatever it held."""
CHANGING: dict[str, Writer] = {
    "--cib": lambda path: Session(OfflineClient(str(path))).commit((Put(Node(id=NodeId("new"))),)),
    "cibadmin": tool("cibadmin", '--create|--scope|nodes|--xml-text|<node id="9" uname="new"/>'),
    "crm_mon": tool("crm_mon", "-1|--output-to|{}"),
}
"""They read the file first."""
FOLLOWING = WRITING | CHANGING
GUARDED: dict[str, tuple[Writer, int]] = {
    "report": (command("report {} --force"), 0o600),
    "resource secret": (secret, 0o600),
    "cluster key": (lambda path: write_all({path: (b"key" * 9, 0o600)}, replaces=True), 0o600),
    "record of a move": (lambda path: record.save(record.MoveRecord(to="pacemaker", own="a", members=()), path), 0o600),
    "shadow": (lambda path: FileShadows(path.parent).put(path.name, SHADOW), 0o600),
    "draft": (lambda path: FileDraftStore(path).save(SHADOW.base, Cib(), Cib()), 0o600),
    "tools install": (lambda path: install.write(path.parent, {path.name: "#!/bin/sh\nexit 0\n"}), 0o755),
}
"""Secrets and programs, with their modes."""
EVERY = FOLLOWING | {name: writer for name, (writer, _) in GUARDED.items()}


@pytest.fixture
def old(tmp_path: Path) -> Path:
    path = tmp_path / "old.txt"
    path.write_text(OLD)
    return path


def mode_of(path: Path) -> int:
    return stat.S_IMODE(path.stat().st_mode)


@contextmanager
def full_disk() -> Iterator[None]:
    """No file can take more than a few bytes."""
    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (4, before[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, before)


@pytest.mark.parametrize("name", FOLLOWING)
def test_a_link_stays_and_its_target_is_written(name: str, old: Path, tmp_path: Path) -> None:
    (tmp_path / "links").mkdir()
    first, second = tmp_path / "links" / "first.txt", tmp_path / "second.txt"
    first.symlink_to("../second.txt")
    second.symlink_to(old)
    FOLLOWING[name](first)
    assert first.is_symlink()
    assert second.is_symlink()
    assert old.read_text() != OLD


@pytest.mark.parametrize("name", WRITING)
def test_a_dangling_link_gets_its_target(name: str, tmp_path: Path) -> None:
    link = tmp_path / "link.txt"
    link.symlink_to("target")
    WRITING[name](link)
    assert link.is_symlink()
    assert (tmp_path / "target").read_text()


@pytest.mark.parametrize("name", FOLLOWING)
def test_mode_and_owner_stay(name: str, old: Path) -> None:
    owner = (OTHER, OTHER) if os.geteuid() == 0 else (os.geteuid(), os.getegid())
    os.chown(old, *owner)
    old.chmod(0o660)
    FOLLOWING[name](old)
    assert old.read_text() != OLD
    assert (mode_of(old), old.stat().st_uid, old.stat().st_gid) == (0o660, *owner)


@pytest.mark.parametrize("name", [*WRITING, "report"])
def test_a_fifo_is_written_to(name: str, tmp_path: Path) -> None:
    fifo = tmp_path / "fifo.txt"
    os.mkfifo(fifo)
    with os.fdopen(os.open(fifo, os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
        EVERY[name](fifo)
        assert fifo.is_fifo()
        assert reader.read()


@pytest.mark.parametrize("name", [*WRITING, "report"])
def test_an_open_file_is_written_to_where_it_stands(name: str, old: Path, tmp_path: Path) -> None:
    link = tmp_path / "stdout.txt"
    with old.open("ab") as log:
        link.symlink_to(f"/proc/self/fd/{log.fileno()}")
        EVERY[name](link)
        log.write(b"the end")
    assert link.is_symlink()
    assert old.read_bytes().removeprefix(OLD.encode()).removesuffix(b"the end")
    assert old.read_bytes().startswith(OLD.encode())
    assert old.read_bytes().endswith(b"the end")


def test_standard_output_can_be_named(old: Path) -> None:
    line = [sys.executable, "-m", "hashell", "--cib", str(old), "configure", "save", "/dev/fd/1", "xml"]
    assert "<resources" in subprocess.run(line, cwd=ROOT, capture_output=True, text=True, check=True).stdout


@pytest.mark.parametrize("name", [*WRITING, "report"])
def test_a_terminal_is_written_to(name: str, tmp_path: Path) -> None:
    reader, terminal = os.openpty()
    device = Path(os.ttyname(terminal))
    (tmp_path / "link.txt").symlink_to(device)
    with ThreadPoolExecutor(1) as thread:
        shown = thread.submit(shown_on, reader)  # A terminal that nobody reads takes only a few pages.
        try:
            EVERY[name](device if name == "report" else tmp_path / "link.txt")
            assert (tmp_path / "link.txt").is_char_device()
        finally:
            os.close(terminal)
    assert shown.result()


def shown_on(reader: int) -> bytes:
    """All that a terminal gets until it is closed."""
    shown = b""
    with suppress(OSError):
        while piece := os.read(reader, 4096):
            shown += piece
    os.close(reader)
    return shown


@pytest.mark.parametrize("name", sorted(EVERY.keys() - {"draft"}))
def test_a_failure_leaves_the_old_file_and_no_other(name: str, old: Path, tmp_path: Path) -> None:
    with pytest.raises(Refused, match=rf"{old}.*File too large"), full_disk():
        EVERY[name](old)
    assert old.read_text() == OLD
    assert list(tmp_path.iterdir()) == [old]


def test_a_draft_that_cannot_be_saved_is_no_error(old: Path, tmp_path: Path) -> None:
    with full_disk():
        EVERY["draft"](old)
    assert old.read_text() == OLD
    assert list(tmp_path.iterdir()) == [old]


def test_a_new_report_that_fails_is_not_left_behind(tmp_path: Path) -> None:
    with pytest.raises(Refused, match="cannot be written"), full_disk():
        command("report {}")(tmp_path / "report.tar")
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("name", WRITING)
def test_a_folder_or_a_circle_of_links_is_refused(name: str, tmp_path: Path) -> None:
    folder, circle = tmp_path / "folder.txt", tmp_path / "circle.txt"
    folder.mkdir()
    circle.symlink_to(circle)
    for path in (folder, circle):
        with pytest.raises(Refused, match=f"{path} cannot be written"):
            WRITING[name](path)
    assert sorted(tmp_path.iterdir()) == [circle, folder]


@pytest.mark.parametrize("name", GUARDED)
def test_secrets_and_programs_take_nothing_from_what_was_there(name: str, old: Path, tmp_path: Path) -> None:
    write, mode = GUARDED[name]
    link = tmp_path / "link"
    link.symlink_to(old)
    old.chmod(0o666)
    write(link)
    assert old.read_text() == OLD
    write(old)
    assert not link.is_symlink()
    assert mode_of(link) == mode_of(old) == mode


@pytest.mark.parametrize("name", ["configure save", "cib export"])
def test_a_new_file_with_passwords_is_private(name: str, tmp_path: Path) -> None:
    WRITING[name](tmp_path / "new")
    assert mode_of(tmp_path / "new") == 0o600


@as_root
@pytest.mark.parametrize("name", FOLLOWING)
def test_in_a_shared_folder_the_link_of_another_user_is_not_followed(name: str, old: Path, tmp_path: Path) -> None:
    link = tmp_path / "link.txt"
    link.symlink_to(old)
    os.lchown(link, OTHER, OTHER)
    tmp_path.chmod(0o1777)
    # With fs.protected_symlinks, the kernel refuses a command that reads the file first.
    with pytest.raises(Refused, match=r"another user|Permission denied"):
        FOLLOWING[name](link)
    assert old.read_text() == OLD


@as_root
def test_in_a_shared_folder_another_user_does_not_get_the_passwords(old: Path, tmp_path: Path) -> None:
    os.chown(old, OTHER, OTHER)
    old.chmod(0o666)
    tmp_path.chmod(0o1777)
    WRITING["configure save"](old)
    assert (old.stat().st_uid, mode_of(old)) == (0, 0o600)


@pytest.mark.parametrize("name", ["configure graph", "cibadmin"])
def test_a_file_with_two_names_or_in_a_closed_folder_is_overwritten(name: str, old: Path, tmp_path: Path) -> None:
    (tmp_path / "second").hardlink_to(old)
    tmp_path.chmod(0o500)
    try:
        FOLLOWING[name](old)
    finally:
        tmp_path.chmod(0o700)
    assert (tmp_path / "second").read_text() == old.read_text() != OLD


def test_the_history_changes_the_mode_of_a_plain_file_only(old: Path, tmp_path: Path) -> None:
    fifo = tmp_path / "fifo"
    os.mkfifo(fifo)
    fifo.chmod(0o666)
    open_history(fifo)
    open_history(old)
    assert (mode_of(fifo), mode_of(old)) == (0o666, 0o600)
    assert old.read_text() == OLD
