"""The calls of `crm` that configuration management makes, in their order, against a real daemon."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator

import pytest

from tests.e2e.agents.scripts import LIMIT_S, Machine, machine_in
from tests.labs.waiting import wait_until
from tests.shell.compat.pacemaker.sent import PURGE


pytestmark = pytest.mark.slow

DUMMY = "ocf:hashell:Dummy"


@pytest.fixture(scope="module")
def started(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Machine]:
    with machine_in(tmp_path_factory.mktemp("automation")) as made:
        yield made


@pytest.fixture
def machine(started: Machine) -> Machine:
    started.begin_with("property stonith-enabled=false\n")
    return started


OBJECTS = {
    "web": f"primitive web {DUMMY} meta priority=1 op monitor interval=10s",
    "db": f"primitive db {DUMMY}",
    "site": "group site db",
    "loc_web": "location loc_web web 20: node1",
    "set_0": r"order set_0 Mandatory: \(site web sequential=true\)",
}


def run_role(machine: Machine) -> None:
    """The part of the role ha_cluster that builds the configuration with crmsh."""
    machine.sh("crm --force configure property maintenance-mode=true").ok()
    assert "Resource management is DISABLED" in machine.sh("crm status").ok().out
    machine.sh("cibadmin --query > original; cp original new").ok()
    machine.sh(f"cibadmin --force --delete-all --xpath {shlex.quote(PURGE)}", CIB_file="new").ok()
    machine.sh("crm configure cib new shd --force; crm -c shd configure rsc_defaults resource-stickiness=5").ok()
    for name, statement in OBJECTS.items():
        shown = machine.sh(f"crm -c shd configure show {name}")
        assert ("does not exist" in shown.err) == bool(shown.code)
        delete = "" if shown.code else f"crm --force -c shd configure delete {name}; "
        machine.sh(f"{delete}yes n | crm -c shd configure {statement}").ok()
    assert "stonith-enabled=false" in machine.sh("crm --force -c shd configure show type:property").ok().out
    machine.sh('crm --cib shd configure verify; cp "$CIB_shadow_dir/shadow.shd" new').ok()
    differs = machine.sh("crm_diff --no-version --original original --new new > patch")
    assert differs.code in (0, 1)
    if differs.code:
        machine.sh("cibadmin --verbose --patch --xml-file patch").ok()
    machine.sh("crm --force configure property maintenance-mode=false").ok()


def test_the_role_ha_cluster_twice(machine: Machine):
    run_role(machine)
    first = machine.stored()
    assert all(f" {name} " in first for name in OBJECTS)
    assert "dc-version" not in first
    run_role(machine)
    assert sorted(machine.stored().splitlines()) == sorted(first.splitlines())


def test_puppet_corosync_with_a_shadow(machine: Machine):
    def epoch(**variables: str) -> tuple[str, ...]:
        root = machine.sh("cibadmin --query --xpath /cib -l -n", **variables).ok().out
        return tuple(re.search(rf' {name}="(\d+)"', root)[1] for name in ("admin_epoch", "epoch"))

    machine.sh("crm_attribute --type crm_config --query --name dc-version").ok()
    assert epoch()[0] != "0", "Puppet would wait for a minute"
    machine.sh("crm_shadow --force --delete puppet; crm_shadow --batch --create puppet").ok()
    assert epoch(CIB_shadow="puppet") == epoch()
    (machine.folder / "update").write_text(f"primitive web {DUMMY} op monitor interval=10s params 'fake=a b' ")
    changes = """crm -F configure load update update
        crm configure property '$id="cib-bootstrap-options"' batch-limit=7
        crm configure rsc_defaults '$id="rsc-options"' priority=3"""
    machine.sh(changes, CIB_shadow="puppet").ok()
    assert epoch(CIB_shadow="puppet") != epoch()
    assert "web" not in machine.stored()
    machine.sh("""crm_shadow --force --commit puppet; cibadmin --modify -X '<cib admin_epoch="admin_epoch++"/>'""").ok()
    shown = machine.sh("crm configure show xml").ok().out
    assert all(text in shown for text in ('value="a b"', 'name="batch-limit"', 'name="priority"', 'name="dc-version"'))
    machine.sh("""cibadmin --scope crm_config --delete --xpath "//nvpair[@name='batch-limit']" """).ok()
    machine.sh("crm -w resource stop web; crm configure delete web").ok()
    assert not re.search("web|batch-limit|dc-version", machine.stored())


def test_seapath(machine: Machine):
    loads = [machine.sh("crm -d config load update -", f"primitive api {DUMMY}\n").ok().out for _ in range(2)]
    assert ["CIB commit successful" in out for out in loads] == [True, False]
    assert machine.sh("crm node server").out == "node1\n"
    values = """ "fake='qemu:///system'" meta "priority='0'" op monitor "timeout='60'" "interval='10'" """
    machine.sh(f"crm -F configure primitive vm {DUMMY} params {values}").ok()
    assert machine.sh("crm resource param vm show fake").out == "qemu:///system\n"
    machine.sh("crm configure location pin-vm-onnode1 vm resource-discovery=exclusive inf: node1").ok()
    machine.sh("crm configure colocation colocation-vm-withapi 700: vm '(' api ')'").ok()
    wait_until(
        lambda: re.search(r"\* vm\t.*\t Started", machine.sh("crm resource status").out), LIMIT_S, "vm runs", 0.2
    )
    machine.sh("crm resource clean; crm configure delete --force vm").ok()
    assert "vm" not in machine.stored()
