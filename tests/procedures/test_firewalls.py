"""A cluster is made and changed behind firewalld, ufw and plain nftables. The tests are steps, in this order."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from tests.labs.loopback import Ran
from tests.needs import FIREWALLS
from tests.procedures.procedures import TOML
from tests.procedures.site import HERE, NEEDS, Site


PROGRAMS = (
    "nft",
    "iptables",
    f"{FIREWALLS}/usr/sbin/firewalld",
    f"{FIREWALLS}/usr/sbin/ufw",
    "/usr/lib/python3/dist-packages/firewall/client.py",
    "/usr/lib/python3/dist-packages/nftables/nftables.py",
)
pytestmark = [pytest.mark.slow, pytest.mark.needs(*NEEDS, *PROGRAMS)]
INSTALL = f"""\
tar -C {FIREWALLS} -c . | tar -C / -x --keep-directory-symlink --no-overwrite-dir
cp /usr/share/ufw/iptables/* /usr/share/ufw/ufw.conf /etc/ufw/
cd /usr/share/polkit-1/actions
ln -s org.fedoraproject.FirewallD1.server.policy.choice org.fedoraproject.FirewallD1.policy
systemctl daemon-reload
systemctl try-reload-or-restart dbus
"""
STATEFUL = """\
nft -f - <<END
table inet own {{ chain in {{ type filter hook input priority 0; ct state established accept; {rule}; }}; }}
END"""
MEND = "To fix it on that node: "


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with Site(tmp_path_factory.mktemp("firewalls"), ("node1", "node2", "node3"), []) as made:
        for name in ("node1", "node2"):
            made.sh(name, INSTALL)
        yield made


def init(site: Site) -> Ran:
    return site.give("cluster", "init", site.named("node1"), site.named("node2"), "--ssh", "--timers", "vm")


def line_with(words: str, ran: Ran) -> str:
    lines = [line for line in (ran.out + ran.err).splitlines() if words in line]
    assert len(lines) == 1, ran.out + ran.err
    return lines[0]


def logins(site: Site, name: str) -> int:
    return site.sh(name, "journalctl --sync; journalctl -u ssh").count("Accepted publickey")


def firewall_findings(site: Site) -> list[dict]:
    deep = json.loads(site.give("--json", "cluster", "readiness", "--deep").out)["deep"]
    assert deep["nodes"] == ["node1", "node2"]
    return [one for one in deep["findings"] if one["kind"] == "firewall"]


def test_a_stateful_firewall_does_not_pass_for_an_open_one(site: Site) -> None:
    site.sh("node1", STATEFUL.format(rule="tcp dport 5409 reject with tcp reset"))
    site.sh("node2", STATEFUL.format(rule="udp dport 5409 drop"))
    before, ran = logins(site, "node2"), init(site)
    for name in ("node1", "node2"):
        site.sh(name, "nft delete table inet own")
    assert "node1: port 5409 (TCP) at 10.211.55.45 cannot be reached from node2: Connection refused" in ran.out
    assert "node2: port 5409 (UDP) at 10.211.55.46 cannot be reached from node1" in ran.out
    assert (ran.code, "port and service are fine" in ran.out, site.sh(HERE, "ls /etc/hashell")) == (1, False, "")
    assert logins(site, "node2") - before == 1


def test_the_zone_of_the_interface_counts_and_ufw_may_have_two_rules(site: Site) -> None:
    site.sh("node1", "systemctl enable ufw; ufw allow ssh; ufw allow 5409/tcp; ufw allow 5409/udp; ufw --force enable")
    site.sh("node2", "firewall-offline-cmd --zone=internal --add-interface=eth0")
    site.sh("node2", "firewall-offline-cmd --add-port=5409/tcp --add-port=5409/udp; systemctl enable --now firewalld")
    ran = init(site)
    line = line_with("node2: firewalld blocks port 5409 (TCP and UDP) from node1 in the zone internal", ran)
    assert line.endswith("&& firewall-cmd --permanent --zone=internal --add-port=5409/tcp --add-port=5409/udp")
    assert (ran.code, "node1: clock, port and service are fine" in ran.out, "ufw" in ran.out) == (1, True, False)
    site.sh("node2", line.partition(MEND)[2].partition("&&")[0])


def test_a_port_that_is_open_only_until_a_reboot_is_not_fine(site: Site) -> None:
    ran = init(site).ok()
    line = line_with("node2: the permanent rules of firewalld do not open port 5409", ran)
    assert ("blocks" in ran.out, "node2: clock, port and service are fine" in ran.out) == (False, False)
    site.give("--force", "configure", "primitive", "app", "ocf:heartbeat:Dummy").ok()
    (finding,) = firewall_findings(site)
    assert finding["fixes"] == [{"node": "node2", "command": line.partition(MEND)[2]}]


def test_a_firewall_that_will_start_at_the_next_boot_counts(site: Site) -> None:
    site.sh("node2", "systemctl stop firewalld")
    (finding,) = firewall_findings(site)
    assert "firewalld does not run, but is enabled" in finding["text"]
    site.sh("node2", finding["fixes"][0]["command"])
    assert firewall_findings(site) == []


def test_a_port_that_is_open_only_in_the_right_zone_is_fine_and_running_daemons_take_no_offence(site: Site) -> None:
    site.sh("node2", "firewall-offline-cmd --remove-port=5409/tcp --remove-port=5409/udp; systemctl start firewalld")
    assert init(site).ok().out.count("clock, port and service are fine") == 2
    site.await_whole()
    assert "broken_handshakes" not in site.give("--json", "status").out
    assert [one for one in site.findings() or () if "dropped by" in one["text"]] == []


def test_a_new_node_must_be_let_in_by_those_that_run(site: Site) -> None:
    site.sh("node1", f"ufw allow proto udp from {site['node2'].address} to any port 5409; ufw delete allow 5409/udp")
    ran = site.give("cluster", "add", "--ssh", site.named("node3"))
    assert line_with("blocks", ran).endswith(f"node1: ufw blocks port 5409 (UDP) from node3. {MEND}ufw allow 5409")
    assert (ran.code, "node3" in site.sh(HERE, f"cat {TOML}")) == (1, False)


def test_another_port_is_tried_before_the_daemons_restart(site: Site) -> None:
    site.sh(HERE, f"sed 's/^\\[cluster\\]/&\\nport = 5410/; /^port = 5409/d' {TOML} >/srv/new.toml")
    site.sh("node1", "ufw allow 5410; ufw deny out 5410/udp")
    ran = site.give("cluster", "reconfigure", "/srv/new.toml")
    assert "node1: ufw blocks port 5410 (UDP) to node2" in ran.err
    assert "node2: firewalld blocks port 5410 (TCP and UDP) from node1" in ran.err
    assert (ran.code, "5410" in site.sh("node2", f"cat {TOML}")) == (1, False)
