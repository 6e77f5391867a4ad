"""What pcs-modules-2, the role ha_cluster, puppet-corosync and Salt send, and what they read in the answers."""

from __future__ import annotations

import json
import time
import xml.etree.ElementTree as ET
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.e2e.agents.scripts import Machine, machine_in
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow

START = """property stonith-enabled=false
primitive web ocf:hashell:Dummy
primitive old ocf:hashell:Dummy
location near web 5: node1
"""
EMPTIED = """/cib/configuration/*[not(self::crm_config or self::nodes or self::resources or self::constraints)]
 | /cib/configuration/*[self::resources or self::constraints]/* | /cib/configuration/nodes/*/*
 | /cib/configuration/crm_config//nvpair[not(@name="cluster-name" or @name="dc-version"
   or @name="cluster-infrastructure" or @name="have-watchdog")]"""
WANTED = """
--  property set stonith-enabled=false
--  node attribute node1 rack=1
--  node utilization node1 cpu=4
--  resource defaults set create id=sticky score=10 meta resource-stickiness=5 rule 'resource ::Dummy or resource ::a'
--  resource op defaults set create meta timeout=90s
--no-default-ops -- resource create web ocf:hashell:Dummy meta priority=1 op monitor interval=30s op start timeout=60s
--  resource utilization web cpu=1
--  resource create db ocf:hashell:Stateful
--  resource group add site web
--  resource meta site priority=2
--  resource promotable db dbs notify=true
--  constraint location site rule constraint-id=racked score=10 rack eq 1
--  constraint location add first regexp%^si node1 -5 resource-discovery=always
--  constraint colocation add site with promoted dbs INFINITY id=with-db influence=false
--  constraint order promote dbs then site id=db-first score=10
--  constraint order set dbs action=start set site sequential=false setoptions id=in-turn kind=Optional
--  acl role create watch description=Watches read xpath /cib
--  acl user create ann watch
--  alert create path=/bin/true id=page description= options to=ann meta timeout=5s
--  alert recipient add page value=ann id=to-ann description=
"""
"""What the role ha_cluster makes of its variables."""


@pytest.fixture
def machine(tmp_path: Path) -> Iterator[Machine]:
    with machine_in(tmp_path) as made:
        made.begin_with(START)
        yield made


def element(document: str, name: str) -> str:
    found = ET.fromstring(document).find(f"configuration/resources//*[@id='{name}']")
    assert found is not None
    return ET.canonicalize(ET.tostring(found), strip_text=True)


@pytest.mark.parametrize(
    ("name", "rest"),
    [
        ("vip", "ocf:hashell:Dummy op monitor interval=7s meta priority=3 --group site"),
        ("vip-clone", "ocf:hashell:Stateful promotable meta notify=true op monitor interval=9s"),
    ],
)
def test_pcs_modules_finds_the_same_in_a_new_file_as_in_the_cluster(machine: Machine, name: str, rest: str):
    live = machine.sh(f"pcs resource create vip {rest}; pcs cluster cib").ok().out
    alone = machine.sh(f"rm -f new; pcs -f new resource create vip {rest}; cat new").ok().out
    assert element(live, name) == element(alone, name)


def test_pcs_modules_replaces_a_resource_in_the_copy_that_it_pushes(machine: Machine):
    machine.sh("""pcs cluster cib | sed 's/id="old"/id="new"/' >copy; pcs cluster cib-push scope=resources copy""").ok()
    assert "primitive new" in machine.stored()
    assert "primitive old" not in machine.stored()


@pytest.mark.release
def test_the_role_ha_cluster_builds_everything_anew_and_sends_the_difference(machine: Machine):
    lines = "".join(f"pcs -f wanted {line}\n" for line in WANTED.strip().splitlines())
    build = f"""cibadmin --query | tee original >wanted
    CIB_file=wanted cibadmin --force --delete-all --xpath "$EMPTIED"
    {lines}
    code=0; crm_diff --no-version --original original --new wanted >patch || code=$?
    [ $code = 0 ] || cibadmin --verbose --patch --xml-file patch >&2
    echo $code"""
    assert machine.sh(build, EMPTIED=EMPTIED).ok().out.splitlines()[-1] == "1"
    stored = machine.stored()
    assert all(
        name in stored for name in ("group site", "with-db", "in-turn", "rack=1", "acl_target ann", "alert page")
    )
    assert "primitive old" not in stored
    again = machine.sh(f"{build}; cat patch >&2", EMPTIED=EMPTIED).ok()
    assert again.out.splitlines()[-1] == "0", again.err
    exported = json.loads(machine.sh("pcs constraint --all --output-format=json").ok().out)
    assert [one["attributes"]["constraint_id"] for one in exported["location"]] == ["racked", "first"]


def test_puppet_waits_for_a_dc_and_pushes_what_it_has_changed_in_a_copy(machine: Machine):
    machine.sh(
        """pcs property show dc-version | grep -q '^ dc-version: .'
        pcs cluster cib shadow; cp shadow shadow.ori
        on_copy() { pcs "$@" -f shadow; }
        on_copy resource create --force --no-default-ops vip ocf:hashell:Dummy op monitor interval=5s meta priority=1
        on_copy resource op remove vip monitor interval=5s
        on_copy resource update vip op monitor interval=6s meta priority=2
        on_copy resource unclone old || true
        on_copy resource delete --force old
        on_copy resource create --force db ocf:hashell:Stateful
        on_copy resource clone db clone-max=1 notify=true promotable=true
        on_copy constraint location add --force here vip node1 100
        on_copy constraint location vip rule id=first constraint-id=ruled score=-INFINITY defined broken
        on_copy constraint rule add ruled id=second score=5 rack eq 1
        on_copy constraint colocation add vip with master db-clone INFINITY id=with-db
        on_copy constraint order promote db-clone then start vip kind=Mandatory id=db-first symmetrical=true
        on_copy constraint remove near
        on_copy resource defaults resource-stickiness=7
        pcs property set batch-limit=9
        pcs cluster cib-push shadow diff-against=shadow.ori
        cibadmin --modify --xml-text '<cib admin_epoch="admin_epoch++"/>'"""
    ).ok()
    stored = machine.stored()
    assert all(one in stored for one in ("interval=6s", "ruled", "db-first", "resource-stickiness=7", "batch-limit=9"))
    assert not any(one in stored for one in ("primitive old", "location near", "dc-version"))


def test_salt_finds_what_it_has_created(machine: Machine):
    assert [machine.sh(f"pcs {line}").code for line in ("resource show vip", "stonith show vip")] == [1, 1]
    machine.sh(
        """pcs cluster cib copy scope=configuration
        pcs -f copy resource create vip ocf:hashell:Dummy
        pcs -f copy constraint colocation add vip with web id=together
        pcs -f copy property set no-quorum-policy=ignore
        pcs cluster cib-push copy scope=configuration"""
    ).ok()
    shown = machine.sh(
        """pcs resource show vip; pcs constraint colocation show --full; pcs property show
        pcs config show; pcs status nodes corosync"""
    ).ok()
    expected = ("(id:together)", "\n no-quorum-policy: ignore\n", "Cluster Name: test\n", "\n Online: node1\n")
    assert [one for one in expected if one not in shown.out] == []


def test_salt_finds_the_copy_of_an_idle_cluster_unchanged(machine: Machine):
    machine.sh("pcs status wait 120; pcs cluster cib first").ok()
    second = int(time.time())
    wait_until(lambda: int(time.time()) > second, 10, "the next second")
    machine.sh("pcs cluster cib second; diff first second").ok()


def test_a_failure_is_counted_and_listed_until_a_cleanup(machine: Machine):
    state = machine.folder / "watched"
    machine.sh(
        f"""pcs resource create watched ocf:hashell:Dummy state={state} op monitor interval=1s --wait=120
        rm {state}
        until [ -e {state} ]; do pcs status wait 120; done
        pcs status wait 120
        pcs status query resource watched is-state started on-node node1"""
    ).ok()
    shown = machine.sh("pcs resource failcount show; pcs status").ok().out
    assert shown.startswith("Failcounts for resource 'watched'\n  node1: 1\nCluster name: test\n")
    assert "Failed Resource Actions:" in shown
    shown = (
        machine.sh("pcs resource cleanup watched >&2; pcs status wait 120; pcs resource failcount; pcs status").ok().out
    )
    assert shown.startswith("No failcounts\n")
    assert "Failed Resource Actions:" not in shown


def test_the_settings_of_the_cluster(machine: Machine):
    shown = machine.sh("pcs cluster config; pcs quorum config; pcs quorum status").ok().out
    assert shown.startswith("Cluster Name: test\nTransport: udpu\nNodes:\n  node1:\n    Link 0 address: 127.")
    assert "  token: 2000\nOptions:\nQuorum information\n" in shown
