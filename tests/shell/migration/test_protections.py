"""What protected the old cluster is carried over, or named in a warning. It never counts as without effect."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.migration.account import Fate
from tests.shell.migration.convert import convert
from tests.shell.migration.keepalived.files import ADDRESS, block, imported, instance, params, told


GIVEN = ("n1=10.0.0.1", "n2=10.0.0.2")
NODES = '<clusternodes><clusternode name="n1"/><clusternode name="n2"/></clusternodes>'


@pytest.mark.parametrize(
    ("usual", "own", "expected", "interval"),
    [
        ("", "", {}, "10s"),
        ("", "garp_master_refresh 30", {"arp_count_refresh": "1"}, "10s"),
        ("vrrp_garp_master_refresh 4", "garp_master_refresh_repeat 2", {"arp_count_refresh": "2"}, "4s"),
        ("vrrp_garp_master_refresh 4", "garp_master_refresh 0", {}, "10s"),
        ("", "garp_master_delay 9", {"arp_count": "10", "arp_interval": "1000"}, "10s"),
        ("vrrp_garp_master_repeat 1", "", {"arp_count": "2", "arp_interval": "5000"}, "10s"),
        ("vrrp_garp_master_repeat 1", "garp_master_repeat 3; garp_master_delay 0", {"arp_count": "3"}, "10s"),
    ],
)
def test_an_address_is_announced_as_by_keepalived(usual: str, own: str, expected: dict[str, str], interval: str):
    made = imported(block("global_defs", usual) + instance(own))
    assert {name: value for name, value in params(made, ADDRESS).items() if name.startswith("arp_")} == expected
    assert f"op monitor interval={interval} " in made.configuration
    assert "garp" not in told(made)


@pytest.mark.parametrize(
    "line", ["enable_script_security", "vrrp_garp_interval 0.1", "vrrp_gna_interval 1", "vrrp_garp_extra_if all 100"]
)
def test_a_protection_of_keepalived_without_a_counterpart_is_named(line: str):
    assert f"n1.conf:2: {line.split()[0]}: " in told(imported(block("global_defs", line) + instance()))


def test_a_limit_that_is_switched_off_has_no_effect():
    made = imported(block("global_defs", "vrrp_garp_interval 0") + instance())
    assert [one.fate for one in made.lines if one.line == 2] == [Fate.NO_EFFECT]


@pytest.mark.parametrize(("delay", "initdead"), [("300", "5min"), ("3", "24800ms")])
def test_a_node_that_boots_slowly_has_as_much_time_as_with_cman(tmp_path: Path, delay: str, initdead: str):
    made = convert(tmp_path, "cman", f'<cluster>{NODES}<fence_daemon post_join_delay="{delay}"/></cluster>', *GIVEN)
    assert made.toml["cluster"]["initdead"] == initdead


@pytest.mark.parametrize(
    ("resource", "depth", "is_kept"),
    [
        ('<fs name="d" device="/dev/d" mountpoint="/d" fstype="xfs">{}</fs>', "20", True),
        ('<fs name="d" device="/dev/d" mountpoint="/d" fstype="xfs">{}</fs>', "10", True),
        ('<fs name="d" device="/dev/d" mountpoint="/d" fstype="xfs" options="noatime,ro">{}</fs>', "20", False),
        ('<netfs name="n" host="h" export="/e" mountpoint="/m">{}</netfs>', "20", False),
        ('<ip address="10.0.0.9">{}</ip>', "20", False),
    ],
)
def test_a_deep_check_of_cman_is_kept_or_named(tmp_path: Path, resource: str, depth: str, *, is_kept: bool):
    inner = resource.format(f'<action name="status" depth="{depth}" interval="30"/>')
    made = convert(tmp_path, "cman", f'<cluster>{NODES}<rm><service name="s">{inner}</service></rm></cluster>', *GIVEN)
    assert (f"OCF_CHECK_LEVEL={depth}" in made.words, "depth: " in made.notices) == (is_kept, not is_kept)


@pytest.mark.parametrize(
    ("totem", "more", "word"),
    [
        ("ip_dscp: af41", "", "ip_dscp"),
        ("", "resources {\nsystem {\nmemory_used {\nmax: 90\nrecovery: watchdog\n}\n}\n}", "system"),
    ],
)
def test_a_protection_of_corosync_without_a_counterpart_is_named(tmp_path: Path, totem: str, more: str, word: str):
    assert f" {word}: " in convert(tmp_path, "corosync", f"totem {{\nversion: 2\n{totem}\n}}\n{more}\n", *GIVEN).notices
