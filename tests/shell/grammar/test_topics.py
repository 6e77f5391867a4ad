"""The topics of help, and its search."""

from __future__ import annotations

import pytest

from hashell.distributions import OF_MANUAL
from hashell.errors import Usage
from hashell.grammar.bind import call_of
from hashell.grammar.completion.complete import complete
from hashell.grammar.search import OPTIONS
from hashell.grammar.topics import TOPICS, topic_of
from hashell.run import run_line
from hashell.session.session import Session
from hashell.views.render import render
from hashell.views.theme import Theme
from tests.shell.commands.undo.site import Site, User
from tests.shell.memory import MemoryClient, Shell
from tests.tidy.sources import ROOT


LIKE_THE_DEMO = """
node node1
node node2
node node3
primitive web ocf:test:Dummy
primitive db ocf:test:Dummy
group apps db
location web-home web 50: node1
property stonith-enabled=false
"""
NEED_MACHINES = ("demo", "cluster init", "cluster import", "cluster rolling", "cluster run", "node fence")
NEED_MACHINES += ("cluster reconfigure", "cluster add", "cluster remove", "resource delete web --keep-running")
NEED_PACKAGES = ("ra info ocf:heartbeat:",)
"""These examples are only parsed."""
each_topic = pytest.mark.parametrize("topic", TOPICS, ids=lambda topic: topic.name)


def text_of(line: str) -> str:
    return Shell().run(line).text


@each_topic
def test_a_topic_fits_one_screen_and_is_found(topic):
    shell = Shell()
    page = shell.run(f"help topics {topic.name}")
    assert len(render(page, Theme(width=80, has_colour=True))) <= 22
    assert max(map(len, page.text.splitlines())) <= 80
    assert len(topic.summary) <= 55
    assert topic.summary in text_of("help topics")
    assert list((ROOT / "man").glob(f"{topic.manual}.?.md"))
    assert topic.name in [one.text for one in complete("help ", 5, shell.session)]
    for word in (topic.name, *topic.synonyms.split()):
        assert topic_of(word) is topic
        assert topic.summary[:-1] in (text := text_of(f"help {word}")) or f"help topics {topic.name}" in text


@pytest.mark.gate
@each_topic
def test_the_examples_of_a_topic_work_in_their_order(topic, tmp_path):
    # Only daemons record who has run which command.
    shell = User(Site(), ask=lambda _question: True) if topic.name == "undo" else Shell(LIKE_THE_DEMO, answers=True)
    shell.run("resource meta web set priority 1")
    steps = topic.on(OF_MANUAL).steps
    for line in (line.replace("cluster.crm", f"{tmp_path}/a.crm") for _sentence, *lines in steps for line in lines):
        if line.startswith(NEED_MACHINES + NEED_PACKAGES):
            assert call_of(line, shell.session)
        else:  # The cluster in memory has other agents.
            is_forced = line.startswith(("script run", "resource update", "resource create", "stonith create"))
            is_forced &= "ocf:hashell:Dummy" not in line
            force = " --force" if is_forced else ""
            run_line(shell.session, line.replace("ocf:hashell:", "ocf:test:") + force)


@pytest.mark.needs("heartbeat:VirtualDomain")
def test_the_examples_fit_the_real_agents():
    lines = (line for topic in TOPICS for _sentence, *lines in topic.steps for line in lines)
    for line in (line for line in lines if " ocf:heartbeat:" in line):
        session = Session(MemoryClient(LIKE_THE_DEMO.replace("stonith-enabled=false", "stonith-enabled=true")))
        assert not getattr(run_line(session, line).outcome, "warnings", ()), line


@pytest.mark.parametrize(
    ("words", "told"),
    [
        ("fencing", "script run ipmi-fencing"),
        ("fencing", "help proxmox"),
        ("Proxmox", "stonith create fence-pve fence_pve"),
        ("vCenter", "fence-vmware fence_vmware_rest"),
        ("kvm", "fence-kvm fence_virsh"),
        ("kvm", "help guests"),
        ("libvirt", "fence-kvm fence_virsh"),
        ("libvirt", "VirtualDomain"),
        ("live migration", "allow-migrate=true"),
        ("docker", "ocf:heartbeat:docker"),
        ("podman", "ocf:heartbeat:podman"),
        ("compose", "foreground"),
        ("cron", "Persistent=false"),
        ("timers", "help cluster reconfigure"),
        ("samba", "unit=smbd"),
        ("samba", "script run shared-disk"),
        ("samba", "sync always = yes"),
        ("lvm", "ocf:heartbeat:LVM-activate"),
        ("shared disk", "--group"),
        ("rotate key", "cluster reconfigure --new-key"),
        ("read-only", "hashell-monitor"),
        ("audit", "history log"),
        ("uninstall", "Remove the package"),
        ("remove hashell", "man hashell-install"),
        ("change ip address", "cluster reconfigure"),
        ("change ip address", "resource update"),
        ("mysql", "script show galera"),
        ("route", "ocf:heartbeat:Route"),
        ("vlan", "ocf:heartbeat:iface-vlan"),
        ("dhcp", "ocf:heartbeat:dhcpd"),
        ("redfish", "fence-node2 fence_redfish"),
        ("STONITH", "help topics fencing"),
        ("split brain", "node fence node2"),
        ("rule", "rack eq b"),
        ("rename node", "man hashell-nodes"),
        ("rename a node", "help renaming"),
        ("node rename", "help renaming"),
        ("hostname", "man hashell-nodes"),
        ("address", "script run virtual-ip"),
        ("ips", "script run virtual-ip"),
        ("patch", "cluster rolling"),
        ("patches", "cluster rolling"),
        ("constraints", "help resource constraints"),
        ("fence", "usage: node fence"),
        ("cluster quorum force-start", "usage: cluster quorum"),
        ("demo kill", "usage: demo"),
        ("cfg rm", "usage: configure delete"),
        ("no-quorum-policy", "configure property no-quorum-policy=VALUE"),
    ],
)
def test_words_find_their_help(words, told):
    assert told in text_of(f"help {words}")


def test_a_command_that_is_also_a_topic_shows_both():
    text = text_of("help failback")
    assert text_of("failback --help") in text
    assert text_of("help topics failback") in text


@pytest.mark.parametrize(
    ("words", "best"),
    [
        ("how do I add a node", "help cluster add"),
        ("password", "help resource secret"),
        ("Dummy", "ra info ocf:test:Dummy"),
        ("ocf:test:Web", "ra info ocf:test:Web"),
        ("postgres", "script show postgresql"),
        ("web server", "script show web-server"),
        ("threshold", "help migration-threshold"),
        ("stop service", "help resource stop"),
        ("list resources", "help resource status"),
        ("move resources", "help resource move"),
    ],
)
def test_other_words_are_searched_for(words, best):
    lines = [line.strip().partition("  ")[0] for line in text_of(f"help {words}").splitlines() if line[:1] == " "]
    assert lines[0] == best
    assert all(text_of(line) for line in lines)


def test_a_search_with_many_results_fits_one_screen():
    lines = text_of("help the nodes").splitlines()
    assert len(lines) <= 22
    assert "more: add a word" in lines[-1]


def test_every_option_is_explained():
    names = {one.name for _kind, _line, options in OPTIONS for one in options}
    assert [name for name in names if f"{name} is a" not in text_of(f"help option {name}")] == []


@pytest.mark.parametrize(
    ("words", "told"),
    [("fencnig", "did you mean 'fencing'"), ("'(['", "help topics"), ("*", "help all"), ("the", "no help")],
)
def test_words_that_nothing_has_are_refused(words, told):
    with pytest.raises(Usage, match=told):
        text_of(f"help {words}")
