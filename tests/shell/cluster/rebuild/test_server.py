"""The scripts of a rebuild, with a real primary on a Unix socket. Its settings are in its data directory."""

from __future__ import annotations

import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from hashell.client.programs import LocalPrograms
from hashell.cluster.rebuild.checks import can_follow, defects, lacking_wal
from hashell.cluster.rebuild.server import Server, layout_of, replication_of
from hashell.cluster.ssh.runner import Runner
from hashell.errors import Refused
from hashelld.model.agents.databases import PAF
from tests.databases.postgresql.postgresql import PROGRAMS
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.release, pytest.mark.needs("root", "pg_createcluster")]
PRIMARY = """\
initdb --no-sync -A trust primary
echo "listen_addresses = ''
unix_socket_directories = '$PWD'
log_replication_commands = on" >>primary/postgresql.conf
printf 'local all all peer\\nlocal replication all scram-sha-256\\n' >primary/pg_hba.conf
pg_ctl -D primary -l log start
psql -h $PWD -c "ALTER ROLE postgres PASSWORD 'it''s a secret'" -c "ALTER SYSTEM SET work_mem = '7MB'" \\
    -c "ALTER SYSTEM SET primary_conninfo = 'application_name=node1'"
"""
SETTINGS = r"""
listen_addresses = ''
unix_socket_directories = '.'
primary_conninfo = 'host={folder} password=''it\\''s a secret'' application_name=node2'
"""


def as_postgres(folder: Path, script: str) -> None:
    words = ["runuser", "-u", "postgres", "--", "sh", "-ec", f"PATH={PROGRAMS}:$PATH\n{script}"]
    subprocess.run(words, cwd=folder, check=True)


def server(data: Path) -> Server:
    layout = layout_of(PAF, {"bindir": PROGRAMS, "pgdata": str(data), "pghost": str(data.parent)})
    return Server("node2", layout, Runner(own="node2", probes=LocalPrograms(), programs=LocalPrograms), "node2")


def defects_of(data: Path) -> str:
    primary = server(data.with_name("primary")).as_primary(is_thorough=True)
    return "\n".join(defects("node2", primary, server(data).as_target(), is_active=False))


def swap(data: Path) -> list[str]:
    return server(data).swap(server(data).as_target().text("source"))


@pytest.fixture(scope="module")
def folder() -> Iterator[Path]:
    """The user postgres may not enter pytest's own directories."""
    with tempfile.TemporaryDirectory(dir="/tmp") as name:
        shutil.chown(name, "postgres")
        try:
            as_postgres(Path(name), PRIMARY)
            yield Path(name)
        finally:
            as_postgres(Path(name), "pg_ctl -D primary stop -m immediate")


@pytest.fixture
def data(folder: Path) -> Iterator[Path]:
    as_postgres(folder, "mkdir 'the data' && touch 'the data/old' 'the data/postgresql.conf'")
    (folder / "the data/postgresql.conf").write_text(SETTINGS.format(folder=folder))
    yield folder / "the data"
    as_postgres(folder, "pg_ctl -D 'the data' stop -m immediate || :; rm -rf the*")


def test_the_copy_replicates_with_the_settings_of_its_own_node(folder: Path, data: Path) -> None:
    assert defects_of(data) == ""
    server(data).copy(print)
    assert (data / "old").exists()
    (kept,) = swap(data)
    assert Path(kept, "old").exists()
    assert "7MB" in (data / "postgresql.auto.conf").read_text()
    assert "SLOT" not in (folder / "log").read_text(), "the copy could have confirmed commits"
    as_postgres(folder, "pg_ctl -D 'the data' -l the.log start")
    wait_until(
        lambda: "streaming" in replication_of(server(folder / "primary").as_primary(), "node2"), 60, "it streams"
    )

    assert "a server that the cluster does not manage" in defects_of(data)
    server(data).copy(print)
    with pytest.raises(Refused, match="a server runs"):
        swap(data)


def test_it_goes_on_after_an_interruption_between_the_renames(folder: Path, data: Path) -> None:
    server(data).copy(print)
    data.rename(f"{data}.old-1")
    as_postgres(folder, "mkdir 'the data.hashell-new' && touch 'the data.hashell-new/part'")
    assert defects_of(data) == ""
    server(data).copy(print)
    assert Path(swap(data)[0], "old").exists()
    assert "application_name=node2" in (data / "postgresql.conf").read_text()


def test_a_finished_copy_is_good_as_long_as_the_primary_has_its_wal(folder: Path, data: Path) -> None:
    def is_good() -> bool:
        return can_follow(server(folder / "primary").as_primary(is_thorough=True), server(data).as_target())

    assert not is_good()
    server(data).copy(print)
    assert is_good()
    turn = "-c 'SELECT pg_switch_wal()' -c CHECKPOINT"
    as_postgres(folder, f"psql -h $PWD {turn} {turn} {turn}")
    assert not is_good()

    server(data).copy(print)
    assert is_good()
    as_postgres(folder, "touch primary/standby.signal; pg_ctl -D primary -l log restart; pg_ctl -D primary promote")
    assert not is_good(), "the copy may have commits that the new primary lacks"


def test_a_primary_that_keeps_no_wal_is_warned_of(folder: Path) -> None:
    def warning(size: str) -> str:
        as_postgres(folder, f"""psql -h $PWD -c "ALTER SYSTEM SET wal_keep_size = '{size}'" """)
        as_postgres(folder, "pg_ctl -D primary -l log restart")
        return lacking_wal("node1", server(folder / "primary").as_primary(is_thorough=True))

    assert warning("1GB") == ""
    assert "set wal_keep_size" in warning("0")


def test_a_link_to_the_data_directory_stays(folder: Path, data: Path) -> None:
    data.symlink_to(data.rename(folder / "the disk"))
    server(data).copy(print)
    assert swap(data)[0].startswith(f"{folder}/the disk.old-")
    assert data.is_symlink()
    assert (data / "standby.signal").exists()


def test_a_failed_copy_says_why_and_leaves_nothing(folder: Path, data: Path) -> None:
    as_postgres(folder, "sed -i s/secret/slip/ 'the data/postgresql.conf'")
    assert "password authentication failed" in defects_of(data)
    with pytest.raises(Refused, match=r"the copy has failed.*password authentication failed"):
        server(data).copy(print)
    with pytest.raises(Refused, match="is not a copy"):
        server(data).swap("1")
    assert list(folder.glob("the*")) == [data]


def test_data_in_other_places_is_refused(folder: Path, data: Path) -> None:
    (data / "pg_wal").symlink_to(folder / "wal")
    as_postgres(folder, """mkdir space && psql -h $PWD -c "CREATE TABLESPACE far LOCATION '$PWD/space'" """)
    found = defects_of(data)
    as_postgres(folder, "psql -h $PWD -c 'DROP TABLESPACE far'")
    assert "has tablespaces" in found
    assert "pg_wal is a link" in found
