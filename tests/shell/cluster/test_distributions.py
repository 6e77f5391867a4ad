"""Messages name the packages of the node's system."""

from __future__ import annotations

import pytest

from hashell.cluster.distributions import OTHER_NAMES, Distribution
from hashell.cluster.recipes.recipe import Precondition
from hashell.cluster.sbd.checks import of_machine
from hashell.cluster.sbd.survey import Machine
from tests.labs.loopback import ROOT


@pytest.mark.parametrize(
    ("os_release", "advice"),
    [
        ('ID=debian\nVERSION_ID="12"', "apt-get install sbd fence-agents"),
        ('ID=debian\nVERSION_ID="13"', "apt-get install sbd fence-agents-sbd"),
        ("ID=debian", "apt-get install sbd fence-agents-sbd"),
        ("ID=ubuntu\nID_LIKE=debian", "apt-get install sbd fence-agents-base"),
        ('# A comment\n\nID="rocky"\nID_LIKE="rhel centos fedora"', "dnf install sbd fence-agents-sbd"),
        ("", "install sbd and fence-agents-sbd"),
    ],
)
def test_a_node_without_sbd_is_told_its_own_packages(os_release: str, advice: str) -> None:
    machine = Machine(os_release=os_release, is_installed=False)
    assert next(of_machine("node1", machine, "")) == f"node1: sbd is not installed: {advice}"


def test_a_recipe_names_the_package_of_the_node() -> None:
    needed = Precondition(
        term="program", arguments=("exportfs",), is_required=True, advice="{install nfs-kernel-server}"
    )
    assert needed.remedy({}, "ID=rhel") == "dnf install nfs-utils"


def test_the_manual_has_the_same_names() -> None:
    page = (ROOT / "man/hashell-install.7.md").read_text(encoding="utf-8").replace("`", "")
    rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in page.splitlines() if line.count("|") == 5]
    assert rows[0] == [one.value for one in Distribution]
    others = list(Distribution)[1:]
    assert rows[2:] == [[name, *(names.get(one, "") for one in others)] for name, names in OTHER_NAMES.items()]
