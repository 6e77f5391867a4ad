"""Help and messages give the packages, commands and paths of the machine that they are about."""

from __future__ import annotations

import re
import sys
from pathlib import Path

import pytest

from hashell.cluster.recipes.catalog import BUILT_IN
from hashell.cluster.recipes.recipe import Precondition, read_recipe
from hashell.cluster.sbd.checks import of_machine
from hashell.cluster.sbd.survey import Machine
from hashell.distributions import OS_RELEASE, OTHER_NAMES, how_to_install
from hashell.grammar.topics import TOPICS, topic_of
from tests.labs.loopback import ROOT, environment, run_to_end


SYSTEMS = {
    "debian-12": 'ID=debian\nVERSION_ID="12"',
    "debian-13": 'ID=debian\nVERSION_ID="13"',
    "debian-testing": "ID=debian",
    "lmde-6": 'ID=linuxmint\nID_LIKE=debian\nVERSION_ID="6"\nDEBIAN_CODENAME=bookworm',
    "ubuntu": "ID=ubuntu\nID_LIKE=debian",
    "rocky-9": '# A comment\n\nID="rocky"\nID_LIKE="rhel centos fedora"\nVERSION_ID="9.4"',
    "oracle-9": 'ID="ol"\nID_LIKE="fedora"\nVERSION_ID="9.5"\nPLATFORM_ID="platform:el9"',
    "rhel-10": 'ID="rhel"\nID_LIKE="centos fedora"\nVERSION_ID="10.0"',
    "fedora": "ID=fedora\nVERSION_ID=43",
    "sles": 'ID="sles"\nID_LIKE="suse"\nVERSION_ID="15.7"',
    "leap": 'ID="opensuse-leap"\nID_LIKE="suse opensuse"',
    "arch": "ID=arch",
    "nameless": "",
}
OF_DEBIAN = r"\bapt\b|\bdpkg|/usr/local/share/ca-certificates|/etc/default/|\bsmbd\b|/usr/lib/galera|-g adm"
OF_RED_HAT = r"\bdnf\b|\byum\b|ca-trust"
OF_SUSE = r"\bzypper\b|/etc/pki/trust"
ALL_HELP = """
from hashell.grammar.registry import all_commands
from hashell.grammar.topics import TOPICS
from hashell.generate.man import shell_page
from tests.shell.memory import Shell
shell = Shell()
for subject in (*(f"topics {one.name}" for one in TOPICS), *(one.path.removeprefix("*") for one in all_commands())):
    print(shell.run(f"help {subject}").text)
print(end="\\0" + shell_page())
"""
each_system = pytest.mark.parametrize("system", SYSTEMS)


def foreign_in(text: str, system: str) -> list[str]:
    """What only other systems have, and places that were not filled in."""
    own = {"debian": OF_DEBIAN, "lmde": OF_DEBIAN, "ubuntu": OF_DEBIAN, "sles": OF_SUSE, "leap": OF_SUSE}
    own |= dict.fromkeys(("rocky", "oracle", "rhel", "fedora"), OF_RED_HAT)
    others = [one for one in (OF_DEBIAN, OF_RED_HAT, OF_SUSE) if one != own.get(system.partition("-")[0])]
    return re.findall("|".join((*others, r"\{(?:install |package |system\.)")), text)


@each_system
def test_no_topic_or_recipe_gives_advice_for_another_system(system: str) -> None:
    topics = [one.on(SYSTEMS[system]) for one in TOPICS]
    texts = [line for one in topics for step in ((one.text,), *one.steps) for line in step]
    for path in Path(BUILT_IN).glob("*.crm"):
        recipe = read_recipe(path.stem, path.read_text())
        values = recipe.values({one.name: "x" for one in recipe.parameters if one.default is None}, ("n1", "n2"))
        texts += (*recipe.next_steps, *(one.remedy(values, SYSTEMS[system]) for one in recipe.preconditions))
    assert foreign_in("\n".join(texts), system) == []


@pytest.mark.gate
@pytest.mark.needs("root")
@pytest.mark.parametrize("system", ["rocky-9", "sles", "arch"])
def test_help_asks_the_machine_and_the_manual_does_not(system: str, tmp_path: Path) -> None:
    (tmp_path / "os-release").write_text(SYSTEMS[system])
    mount = f'mount --bind {tmp_path}/os-release {OS_RELEASE} && cd {ROOT} && exec "$@"'
    ran = run_to_end(["unshare", "--mount", "sh", "-c", mount, "sh", sys.executable, "-c", ALL_HELP], env=environment())
    pages, _, manual = ran.ok().out.partition("\0")
    assert foreign_in(pages, system) == []
    assert "apt-get install -y fence-agents-pve" in manual
    assert foreign_in(manual, "debian") == []


def test_no_other_text_names_a_package_manager() -> None:
    """The Debian package is built, and copied to other nodes, with Debian's tools."""
    files = (path for name in ("hashell", "hashelld") for path in (ROOT / name).rglob("*.py"))
    command = re.compile(r"\b(?:apt|apt-get|dnf|yum|zypper) (?:-\S+ )*(?:install|upgrade|update)\b|ca-certificates")
    assert [path.name for path in files if command.search(path.read_text(encoding="utf-8"))] == ["distributions.py"]


@pytest.mark.parametrize(
    ("name", "system", "told"),
    [
        ("proxmox", "debian-12", "'apt-get install -y fence-agents && update-ca-certificates'"),
        ("proxmox", "debian-13", "'apt-get install -y fence-agents-pve && update-ca-certificates'"),
        ("proxmox", "fedora", "'dnf install -y fence-agents-pve && update-ca-trust'"),
        ("proxmox", "rocky-9", "build fence-agents-pve from its source"),
        ("proxmox", "oracle-9", "cluster run 'update-ca-trust'"),
        ("vmware", "rhel-10", "/etc/pki/ca-trust/source/anchors/fence.crt"),
        ("vmware", "ubuntu", "'apt-get install -y fence-agents-extra && update-ca-certificates'"),
        ("redfish", "sles", "'zypper install -y fence-agents-redfish && update-ca-certificates'"),
        ("redfish", "leap", "/etc/pki/trust/anchors/fence.crt"),
        ("redfish", "arch", "install what Debian calls fence-agents-redfish"),
        ("libvirt", "rocky-9", "'dnf install -y fence-agents-virsh'"),
        ("patching", "rocky-9", "'dnf -y upgrade'"),
        ("servers", "ubuntu", "resource-agents-extra"),
        ("servers", "fedora", "unit=smb\n"),
    ],
)
def test_a_topic_has_the_words_of_the_system(name: str, system: str, told: str) -> None:
    topic = topic_of(name)
    assert topic is not None
    topic = topic.on(SYSTEMS[system])
    assert told in "\n".join((topic.text, *(line for step in topic.steps for line in step)))


@pytest.mark.parametrize(
    ("system", "advice"),
    [
        ("debian-12", "apt-get install sbd fence-agents"),
        ("lmde-6", "apt-get install sbd fence-agents"),
        ("debian-13", "apt-get install sbd fence-agents-sbd"),
        ("debian-testing", "apt-get install sbd fence-agents-sbd"),
        ("ubuntu", "apt-get install sbd fence-agents-base"),
        ("rocky-9", "dnf install sbd fence-agents-sbd"),
        ("sles", "zypper install sbd fence-agents-sbd"),
        ("nameless", "install what Debian calls sbd and fence-agents-sbd"),
    ],
)
def test_a_node_without_sbd_is_told_its_own_packages(system: str, advice: str) -> None:
    machine = Machine(os_release=SYSTEMS[system], is_installed=False)
    assert next(of_machine("node1", machine, "")) == f"node1: sbd is not installed: {advice}"


def test_a_recipe_names_the_package_of_the_node() -> None:
    needed = Precondition(term="program", arguments=("x",), is_required=True, advice="{install {server}-server}")
    assert needed.remedy({"server": "nfs-kernel"}, "ID=rhel") == "dnf install nfs-utils"


@pytest.mark.parametrize(("system", "name"), [("oracle-9", "redis"), ("rhel-10", "valkey"), ("fedora", "valkey")])
def test_a_system_without_redis_is_told_to_install_valkey(system: str, name: str) -> None:
    assert how_to_install(SYSTEMS[system], "redis-server") == f"dnf install {name}"


def test_the_manual_has_the_same_names() -> None:
    page = (ROOT / "man/hashell-install.7.md").read_text(encoding="utf-8")
    section = page.partition("## NAMES OF PACKAGES")[2].partition("\n## ")[0].replace("`", "")
    found = {}
    for package, cell in re.findall(r"(?m)^\| ([a-z]\S*) \| (.*) \|$", section):
        parts = (part.partition(": ") for part in cell.split("; "))
        found[package] = {system: name for systems, _, name in parts for system in systems.split(", ")}
    assert found == {
        package: {system.value: name or "none" for system, name in names.items()}
        for package, names in OTHER_NAMES.items()
    }
