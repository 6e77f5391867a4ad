"""Walks all changing commands: after each and `undo`, all is as before, or `undo` has said why it cannot be."""

from __future__ import annotations

import re
from contextlib import suppress
from pathlib import Path
from typing import Final

import pytest

from hashell.client.shadow import FileShadows
from hashell.errors import Failed, Refused, TimedOut
from hashell.grammar.registry import all_commands
from hashelld.model.ids import NodeId
from tests.shell.commands.undo.site import Site, User
from tests.shell.configuration.gate.lines import CHANGING, PROMOTABLE
from tests.sim.snapshots import built_once


pytestmark = pytest.mark.gate


def _of(level: str, names: str) -> set[str]:
    return {f"{level} {name}".strip() for name in names.split()}


RESTORED: Final = (
    _of("", "apply failback pcs")
    | _of("resource", "start stop promote demote manage unmanage maintenance move ban clear failback secret")
    | _of("resource", "create update delete meta param utilization trace untrace")
    | _of("node", "standby online maintenance ready attribute utilization")
    | _of("configure", "node primitive rsc_template group clone ms promotable location colocation order rsc_ticket")
    | _of("configure", "tag fencing_topology alert role acl_target acl_group xml update monitor property rsc_defaults")
    | _of("configure", "op_defaults commit set unset modgroup ungroup delete rename erase load apply upgrade rollback")
    | _of("configure", "revert filter default-timeouts bundle")
    | _of("constraint", "location colocation order ticket delete")
    | _of("stonith", "create update delete enable disable level")
    | {"cib commit", "maintenance on", "maintenance off", "script run"}
)
REFUSED: Final = (
    _of("resource", "restart cleanup refresh failcount")
    | _of("node", "fence clearstate power status-attr delete")
    | _of("cluster", "quorum ticket rolling start stop restart enable disable run copy remove add")
    | _of("stonith", "fence confirm cleanup")
    | {"acknowledge", "maintenance action", "configure rsctest"}
)
NOT_COUNTED: Final = (
    _of("", "report simulate")
    | _of("configure", "undo redo refresh merge save graph")
    | _of("cluster", "init join import export qdisk restore")
    | _of("cib", "new use reset delete import export")
    | _of("options", "set save reset editor pager output wait sort-elements user")
    | _of("tools", "install remove")
)
"""They leave the cluster alone, so `undo` takes back the command before them."""
NOT_RUN: Final = {
    "undo": "the next undo goes further back: test_undo.py",
    "demo": "it starts a cluster of its own",
    "web": "it starts a server; what its users do is in test_undo.py",
    "configure edit": "it needs a terminal, and commits as configure filter does",
    "configure resume": "it only changes the draft",
    "resource release": "it needs a lost primary, and no hold comes back: tests/sim/scenarios/promotable/test_holds.py",
    "resource rebuild": "it needs machines",
    "cluster backup": "it only writes a file",
    **dict.fromkeys(_of("cluster", "replace reconfigure sbd crash-test"), "it needs machines"),
}
OFF: Final = "(n3 loses power)"
EARLIER: Final = "configure tag earlier: alpha"
LINES: Final = CHANGING | {
    "acknowledge": (OFF, "node clearstate n3", "acknowledge"),
    "resource start": ("resource stop web", "resource start web"),
    "resource stop": ("resource move web n3", "resource stop web"),
    "resource promote": (*PROMOTABLE, "resource demote db-clone", "resource promote db-clone"),
    "resource demote": (*PROMOTABLE, "resource demote db-clone"),
    "configure delete": ("resource move web n3", "configure delete web --cascade"),
    "configure location": ("configure location l web inf: n2",),
    "configure bundle": ("configure bundle b podman image=web --force",),
    "configure erase": ("configure erase --force",),
    "configure op_defaults": ("configure op_defaults timeout=60s --force",),
    "script run": ("script run virtual-ip id=v ip=192.0.2.99 --force",),
    "node fence": ("node fence n3",),
    "stonith fence": ("stonith fence n3",),
    "stonith confirm": (OFF, "stonith confirm n3"),
    "node power": ("node power n3 off",),
    "node clearstate": (OFF, "node clearstate n3"),
    "node delete": (OFF, "node clearstate n3", "node delete n3"),
    "cluster remove": (OFF, "node clearstate n3", "cluster remove n3"),
}


def test_every_changing_command_has_a_row() -> None:
    rows = [*RESTORED, *REFUSED, *NOT_COUNTED, *NOT_RUN]
    assert sorted(rows) == sorted(one.path for one in all_commands() if one.changes)


@built_once
def with_earlier_command() -> Site:
    site = Site()
    User(site).run(EARLIER)
    return site


def prepared(path: str, folder: Path) -> tuple[Site, User, str]:
    """Run an earlier command and the first lines of a row, and return its last."""
    site = with_earlier_command()
    site.world.cloned.update(("web", "db") if path.split()[-1] in ("clone", "ms", "promotable", "upgrade") else ("db",))
    site.world.checkers.excused.add(NodeId("n3"))
    user = User(site)
    user.session.shadows, user.session.options.yes = FileShadows(folder / "shadows"), True
    user.programs.filters["81"] = lambda text: text.replace("port=80", "port=81")
    lines = LINES[path] if path == "cluster import" else (re.sub(r"node(\d)", r"n\1", line) for line in LINES[path])
    *first, last = (line.replace("{tmp}", str(folder)) for line in lines)
    for line in first:
        if line == OFF:
            user.run("configure property stonith-enabled=false")
            site.world.host("n3").power_cut()
            site.world.run(5_000)
        elif token := user.run(line).data.get("token"):
            (folder / "token").write_text(str(token))
    return site, user, last


@pytest.mark.release
@pytest.mark.usefixtures("furnished")
@pytest.mark.parametrize("path", sorted(RESTORED))
def test_configuration_and_placement_are_as_before(path: str, tmp_path: Path) -> None:
    site, user, line = prepared(path, tmp_path)
    before = site.state()
    user.run(line)
    assert site.state() != before
    said = User(site, node="n2").undo()
    assert site.state() == before
    assert not said.is_bad


@pytest.mark.usefixtures("furnished")
@pytest.mark.parametrize("path", sorted(REFUSED))
def test_undo_says_why_not_and_leaves_the_earlier_command(path: str, tmp_path: Path) -> None:
    site, user, line = prepared(path, tmp_path)
    with suppress(Failed, TimedOut):  # No daemon obeys the programs of a test.
        user.run(line)
    before = site.state()[0]
    with pytest.raises(
        Refused, match=rf"(?s)Cannot take back: {line.split()[0]} .*by anna on n1.*\n  .*\n  .*: undo \d"
    ):
        User(site, node="n2").undo()
    assert site.state()[0] == before


@pytest.mark.usefixtures("furnished")
@pytest.mark.parametrize("path", sorted(NOT_COUNTED))
def test_a_command_that_leaves_the_cluster_alone_does_not_count(path: str, tmp_path: Path) -> None:
    site, user, line = prepared(path, tmp_path)
    before = site.state()
    user.run(line)
    assert site.state() == before
    assert User(site, node="n2").undo().data["command"] == EARLIER
