"""Shadows, and the properties that Pacemaker sets itself: the installed programs beside a real daemon."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.e2e.agents.scripts import Machine, machine_in


pytestmark = pytest.mark.slow

START = """property stonith-enabled=false
primitive web ocf:hashell:Dummy
primitive spare ocf:hashell:Dummy meta target-role=Stopped
"""
CHANGES = {
    "crm configure delete spare": "primitive spare",
    "pcs resource meta web by=pcs": "by=pcs",
    "hashell resource meta web set by2 hashell": "by2=hashell",
    "crm_resource -r web --meta -p by3 -v tool": "by3=tool",
    "crm_resource -r web --ban -N node1": "cli-ban-web-on-node1",
    "crm_attribute -N node1 -n rack -v 7": "rack=7",
    """cibadmin -C -o constraints -X '<rsc_location id="here" rsc="web" node="node1" score="5"/>'""": "location here",
}
"""Commands, each with a text that it adds to the configuration or takes from it."""


@pytest.fixture(scope="module")
def started(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Machine]:
    with machine_in(tmp_path_factory.mktemp("shadows")) as made:
        yield made


@pytest.fixture
def machine(started: Machine) -> Machine:
    started.begin_with(START)
    return started


@pytest.mark.parametrize("create", ["crm_shadow --batch --create", "hashell cib new"])
def test_each_program_changes_the_shadow_and_only_its_commit_the_cluster(machine: Machine, create: str):
    name = create.split()[0]
    before = machine.stored()
    machine.sh(f"{create} {name}").ok()
    machine.sh("\n".join(CHANGES), CIB_shadow=name).ok()
    assert machine.stored() == before
    assert machine.sh("crm_attribute -N node1 -n rack -q; crm_shadow --which", CIB_shadow=name).out == f"7\n{name}\n"
    assert "spare" not in machine.sh("cibadmin -Q -o resources", CIB_shadow=name).ok().out
    assert "rack" in machine.sh("crm_mon -1 -A", CIB_shadow=name).ok().out
    differs = machine.sh("crm_shadow --diff", CIB_shadow=name)
    assert (differs.code, "-primitive spare" in differs.out) == (1, True)
    assert machine.sh(f"crm_shadow --commit {name}").code == 64
    machine.sh(f"crm_shadow --force --commit {name}").ok()
    after = machine.stored()
    assert [line for line, text in CHANGES.items() if (text in after) == (text in before)] == []
    assert "dc-version" not in after
    machine.sh("crm_shadow --diff", CIB_shadow=name).ok()


@pytest.mark.parametrize("variable", ["CIB_shadow", "CIB_file"])
def test_a_shadow_or_file_that_does_not_exist_is_an_error(machine: Machine, variable: str):
    before = machine.stored()
    for line in (*CHANGES, "clusvcadm -d web", "crm_mon -1"):
        ran = machine.sh(line, **{variable: "absent"})
        assert ran.code, line
        assert "absent" in ran.err, line
    assert machine.stored() == before


def test_what_only_a_cluster_can_do_is_refused_on_a_shadow(machine: Machine):
    machine.sh("crm_shadow -b -f -c test").ok()
    for line in (
        "attrd_updater -n x -U 1",
        "crm_resource --cleanup",
        "crm resource cleanup web",
        "pcs resource cleanup",
    ):
        assert machine.sh(line, CIB_shadow="test").code, line
    assert machine.sh("crm_node -n", CIB_shadow="test").out == "node1\n"
    told = machine.sh("hashell resource stop web", CIB_shadow="test").ok().err
    assert "CIB_shadow is set: this works on the shadow test, not on the cluster." in told


def test_an_empty_shadow_needs_no_cluster(machine: Machine, tmp_path: Path):
    lines = (
        "crm_shadow -b -e new >&2; export CIB_shadow=new; crm configure primitive a ocf:hashell:Dummy; crm_shadow -F"
    )
    ran = machine.sh(lines, HASHELL_SOCKET=str(tmp_path / "none"), CIB_shadow_dir=str(tmp_path)).ok()
    assert ran.out == f"{tmp_path}/shadow.new\n"
    assert '<primitive id="a"' in (tmp_path / "shadow.new").read_text()
    assert machine.sh("crm_shadow -b -e new", CIB_shadow_dir=str(tmp_path)).code == 73


def test_without_batch_a_shell_works_on_the_shadow(machine: Machine):
    assert machine.sh("echo crm_shadow --which | crm_shadow -f -c inner", SHELL="/bin/sh").out.endswith("\ninner\n")


READERS = (
    "cibadmin -Q -o crm_config",
    "TZ=UTC cibadmin -Q -o crm_config",
    "crm configure show",
    "pcs property config",
    "pcs cluster cib",
)


def test_the_tools_show_the_properties_that_pacemaker_sets(machine: Machine):
    names = ("dc-version", "cluster-name", "cluster-infrastructure", "have-watchdog")
    values = machine.sh("\n".join(f"crm_attribute -t crm_config -G -q -n {name}" for name in names)).ok().out
    assert values.splitlines()[2:] == ["hashelld", "false"]
    assert machine.sh(f"crm configure get_property {' '.join(names)}").out == values
    for line in READERS:
        shown = machine.sh(line).ok().out
        assert all(word in shown for word in (*names, *values.split())), line


COPIES = {
    "replace": ("cibadmin -Q > copy", "cibadmin --replace -x copy"),
    "replace sections": (
        "cibadmin -Q -o nodes > copy; cibadmin -Q -o crm_config > options",
        "cibadmin -R -o nodes -x copy; cibadmin -R -o crm_config -x options",
    ),
    "push": ("pcs cluster cib copy", "pcs cluster cib-push copy"),
    "push sections": ("pcs cluster cib copy", "for s in nodes crm_config; do pcs cluster cib-push copy scope=$s; done"),
    "patch": ("cibadmin -Q > copy", "cibadmin -Q > now; crm_diff -o now -n copy > patch || cibadmin -P -x patch"),
    "shadow": ("crm_shadow -b -f -c copy", "crm_shadow -f -C copy"),
    "load": ("crm configure show > copy", "crm configure load replace copy"),
}
"""Ways to take a copy of the configuration, and to put it back."""


@pytest.mark.parametrize("way", COPIES)
def test_an_earlier_copy_comes_back_without_its_scores_and_shown_properties(machine: Machine, way: str):
    take, put_back = COPIES[way]
    score = "OCF_RESOURCE_INSTANCE=web crm_master -v"
    machine.sh(f"{score} 1001; {take}; {score} -1; crm_attribute -n batch-limit -v 7; {put_back}").ok()
    stored = machine.stored()
    assert "master-web=-1" in stored
    assert [name for name in ("batch-limit", "dc-version", "cluster-", "have-watchdog") if name in stored] == []
