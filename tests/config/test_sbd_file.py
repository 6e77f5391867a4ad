"""sbd's own file, as distributions and administrators write it."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashelld.config.reading import TooLong
from hashelld.config.sbd_file import parse_sbd_file, read_sbd_file


@pytest.mark.parametrize(
    ("text", "disks"),
    [
        ('SBD_DEVICE="/dev/a;/dev/b;/dev/c"\n', "/dev/a /dev/b /dev/c"),
        ("SBD_DEVICE='/dev/a; /dev/b;'", "/dev/a /dev/b"),
        ("SBD_DEVICE=/dev/a;/dev/b  \n", "/dev/a /dev/b"),
        ("  export SBD_DEVICE=/dev/a # don't use /dev/b\nSBD_OPTS=''", "/dev/a"),
        ('#SBD_DEVICE="/dev/old"\nSBD_DEVICE=/dev/first\nSBD_DEVICE=/dev/last', "/dev/last"),
        ('SBD_DEVICE="/dev/a;\\\n/dev/b"', "/dev/a /dev/b"),
        ('SBD_DEVICE="/dev/a;\n  /dev/b"', "/dev/a /dev/b"),
        ("ID=/dev/by-id\nSBD_DEVICE=\"$ID/a;${ID}/b;\"'$ID'", "/dev/by-id/a /dev/by-id/b $ID"),
        ('SBD_DEVICE=/dev/a\nSBD_OPTS="-W -d /dev/b -Wd/dev/c -n web-d"', "/dev/b /dev/c"),
        ("SBD_DEVICE=\nSBD_PACEMAKER=yes", ""),
        ("SBD_DEVICE= # none", ""),
        ('SBD_DEVICE="/dev/a', ""),
    ],
)
def test_the_disks_are_those_that_sbd_would_watch(text: str, disks: str) -> None:
    assert parse_sbd_file(text.encode()).disks == tuple(disks.split())


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "latin-1"])
def test_a_file_of_another_editor_is_read(encoding: str) -> None:
    found = parse_sbd_file('# Geräte\r\nSBD_DEVICE="/dev/a"\r\nSBD_OPTS=-n web1\r\n'.encode(encoding))
    assert (found.disks, found.option("n")) == (("/dev/a",), ("web1",))


def test_values_that_double_again_and_again_stay_short() -> None:
    assert len(parse_sbd_file(b"A=x\n" + b'A="$A$A"\n' * 200).values["A"]) < 1 << 20


def test_the_file_that_names_disks_counts(tmp_path: Path) -> None:
    paths = [str(tmp_path / name) for name in ("missing", "default", "sysconfig")]
    assert read_sbd_file(paths) is None
    (tmp_path / "default").write_text("SBD_OPTS=\n")
    (tmp_path / "sysconfig").write_text("SBD_DEVICE=/dev/a\n")
    found = read_sbd_file(paths)
    assert found is not None
    assert (found.path, found.disks) == (paths[2], ("/dev/a",))


def test_an_endless_file_is_refused() -> None:
    with pytest.raises(TooLong):
        read_sbd_file(["/dev/zero"])
