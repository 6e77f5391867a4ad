"""The pure parts of `cluster import --ssh`, and its reading of other nodes. tests/e2e/imports/ has real clusters."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.errors import Refused, Usage
from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashell.migration.live.serving import places
from hashell.migration.live.serving.old import OldNode
from hashell.migration.live.serving.record import ImportRecord
from hashell.migration.live.serving.steps import first_plan, steps_of
from hashell.migration.live.steps import is_frozen
from hashell.migration.node_files import HERE, FilesBySsh, NodeFiles
from hashell.migration.sources import Order, convert
from hashelld.cib.properties import properties
from tests.labs.hosts.pair import AUTHKEYS, HARESOURCES
from tests.shell.cluster.ssh.logins import Login
from tests.shell.memory import Shell


CIB = read_cib("""\
node oak
node elm
primitive ip ocf:hashell:Address params ip=fd00::0010
primitive httpd lsb:httpd
group web ip httpd
location home web 100: oak
primitive disk heartbeat:drbddisk params 1=r0
primitive mail lsb:mail
group post disk mail
primitive check ocf:hashell:Check params command=true rise=3 op monitor interval=4s
clone checks check
primitive power stonith:fence_dummy
property stonith-enabled=true
""")[0]
HELD = {"oak": ["10.0.0.1"], "elm": ["10.0.0.2", "fd00::10"]}
ADDRESSES = {"node1": ("10.0.0.1",), "node2": ("10.0.0.2",)}


def started(*pairs: str) -> tuple:
    return tuple((*pair.split("@"), "Started") for pair in pairs)


def test_a_service_is_where_its_address_is_or_else_where_most_of_it_is() -> None:
    probed = started("httpd@oak", "httpd@elm", "disk@oak", "mail@oak", "mail@elm")
    assert places.located(CIB, HELD, probed) == {"web": "elm", "post": "oak"}
    assert places.located(CIB, HELD, started("mail@oak", "mail@elm")) == {"web": "elm"}


def test_an_address_on_no_node_or_on_two_is_named() -> None:
    assert list(places.misplaced(CIB, HELD)) == []
    for held, told in (([], "no node"), (["fd00::10"], "oak and elm")):
        (text,) = places.misplaced(CIB, {"oak": held, "elm": held})
        assert f"web is on {told}" in text


def test_a_script_that_does_not_see_its_service_is_named() -> None:
    (text,) = places.unseen_scripts(CIB, {"web": "elm", "post": "oak"}, started("httpd@elm", "disk@oak", "mail@elm"))
    assert text.startswith("oak: the status action of lsb:mail")


def test_nobody_is_fenced_and_nothing_fails_over_until_the_services_run() -> None:
    stages = places.frozen(CIB), places.pinned(CIB, {"web": "elm"}), places.emptied(CIB)
    assert [(is_frozen(cib), properties(cib).has_fencing) for cib in stages] == [(True, False), *[(False, False)] * 2]
    assert "location import-web-not-on-oak web -inf: oak" in format_cib(stages[1])


def test_a_check_gets_the_time_to_succeed_often_enough() -> None:
    assert places.rising_s(CIB) == 12


@pytest.mark.parametrize(
    ("place", "running", "unknown", "stuck"),
    [
        ("oak", [("httpd", "oak"), ("check", "elm")], [("httpd", "oak"), ("httpd", "elm")], []),
        ("elm", [("httpd", "elm")], [], ["httpd on elm"]),
        ("elm", [], [("httpd", "elm"), ("ip", "oak")], ["httpd on elm"]),
    ],
)
def test_only_what_may_be_left_away_from_its_home_keeps_the_old_cluster_from_starting(
    place: str, running: list, unknown: list, stuck: list[str]
) -> None:
    assert places.would_run_twice(CIB, {"web": place}, running, unknown) == stuck


def test_the_nodes_with_services_stop_last() -> None:
    node = OldNode(
        is_running=True, is_enabled=True, has_unit=True, runs_hashelld=False, has_hashelld=False, addresses=()
    )
    record = ImportRecord(kind="keepalived", again="", toml="", configuration="", before=dict.fromkeys("abc", node))
    record.places = {"web": "a", "post": "a"}
    assert "on b and c, then on a." in steps_of(record)[1].text


@pytest.mark.parametrize("is_here", [True, False])
def test_files_are_the_same_here_and_by_ssh(is_here: bool, tmp_path: Path) -> None:
    folder = tmp_path / "it's [a] folder"
    (folder / "c.conf").mkdir(parents=True)
    for name in ("a b.conf", "b.conf", "b.conf.bak"):
        (folder / name).write_bytes("prïority 100\r\n".encode("utf-8-sig"))
    (folder / "b.conf").chmod(0o640)
    login = Login(tmp_path)
    login.become_ops(has_sudo=True)
    files: NodeFiles = HERE if is_here else FilesBySsh(login.runner, "node2", "node2")
    assert files.matching(folder, "*.conf") == [folder / "a b.conf", folder / "b.conf"]
    assert files.matching(folder, "$(touch x) *") == []
    assert (files.content(folder / "a b.conf").strip(), files.mode(folder / "b.conf")) == ("prïority 100", 0o640)
    assert (files.has(folder / "b.conf.bak"), files.has(folder / "none")) == (True, False)
    with pytest.raises(Refused, match="No such file"):
        files.content(folder / "none")


def heartbeat_in(folder: Path, more: str, *, is_serving: bool):
    (folder / "resource.d").mkdir(exist_ok=True)
    (folder / "resource.d/httpd").write_text("#!/bin/sh\necho running\n")
    (folder / "ha.cf").write_text(f"node node1 node2\nbcast eth0\nudpport 694\n{more}\n")
    (folder / "haresources").write_text(HARESOURCES)
    (folder / "authkeys").write_text(AUTHKEYS)
    (folder / "authkeys").chmod(0o600)
    return convert("heartbeat", Order(path=str(folder), own="node1", addresses=ADDRESSES, is_serving=is_serving))


def test_beside_heartbeat_hashelld_has_neither_its_port_nor_its_watchdog_but_its_scripts(tmp_path: Path) -> None:
    beside, after = (heartbeat_in(tmp_path, "watchdog /dev/watchdog", is_serving=one) for one in (True, False))
    assert ("port = 5409" in beside.toml, "port = 694" in after.toml) == (True, True)
    assert ("heartbeat:httpd" in beside.configuration, "lsb:httpd" in after.configuration) == (True, True)
    assert ("[watchdog]" in beside.toml, "[watchdog]" in first_plan(beside.toml).toml) == (True, False)


def test_heartbeat_with_crm_is_not_moved(tmp_path: Path) -> None:
    assert "With crm, import the files without it" in heartbeat_in(tmp_path, "crm yes", is_serving=True).errors[0]


@pytest.mark.parametrize(
    ("line", "told"),
    [
        ("cluster import corosync /etc/corosync --ssh", "cluster import pacemaker"),
        ("cluster import heartbeat /etc/ha.d --ssh --dir /tmp", "leave out --dir"),
        ("cluster add node3=10.0.0.3 --ssh --dir /tmp", "leave out --dir"),
    ],
)
def test_what_ssh_cannot_do_is_a_usage_error(line: str, told: str) -> None:
    with pytest.raises(Usage, match=told):
        Shell().run(line)
