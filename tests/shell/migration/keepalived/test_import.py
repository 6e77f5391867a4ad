"""keepalived.conf becomes addresses with preferences."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.errors import Refused
from hashelld.model.constraint import Location
from tests.shell.migration.convert import convert
from tests.shell.migration.vrrp import BOTH, instance


def places(cib: object) -> dict[str, str]:
    return {one.node: one.score for one in cib.constraints if isinstance(one, Location) and one.node}


def test_addresses_become_a_group_that_prefers_the_master(tmp_path: Path):
    made = convert(tmp_path, "keepalived", instance(), *BOTH)
    assert "params ip=192.0.2.10 cidr_netmask=24 nic=eth1 iflabel=www" in made.text
    assert "params ip=192.0.2.11 cidr_netmask=32 nic=eth0" in made.text
    assert "group one ip-192.0.2.10 ip-192.0.2.11 \\\n\tmeta resource-stickiness=0" in made.text
    assert places(made.cib) == {"n1": "150", "n2": "140"}
    assert made.toml["quorum"] == {"two_node": True}
    assert "hush" not in made.text
    assert "UNSAFE" in made.notices


def test_a_watched_script_becomes_a_check_on_every_node(tmp_path: Path):
    made = convert(tmp_path, "keepalived", instance(), *BOTH)
    assert 'primitive up ocf:hashell:Check \\\n\tparams command="pidof haproxy" fall=3' in made.text
    assert "rule -inf: check-up ne 1" in made.text


def test_with_both_files_the_priorities_count(tmp_path: Path):
    other = tmp_path / "n2.conf"
    other.write_text(instance("BACKUP", 90))
    made = convert(tmp_path, "keepalived", instance(), *BOTH, f"n2={other}")
    assert places(made.cib) == {"n1": "150", "n2": "90"}


def test_one_file_for_both_nodes(tmp_path: Path):
    text = instance(more="").replace("    priority 150", "@n1 priority 120\n@^n1 priority 80\n@n3 priority 9")
    made = convert(tmp_path, "keepalived", text, *BOTH)
    assert places(made.cib) == {"n1": "120", "n2": "80"}
    assert "@n3" in made.notices


def test_nopreempt_counts_only_without_master(tmp_path: Path):
    stays = convert(tmp_path, "keepalived", instance("BACKUP", more="nopreempt"), *BOTH)
    assert "resource-stickiness=INFINITY" in stays.text
    assert places(stays.cib) == {}


def test_instances_of_a_sync_group_move_together(tmp_path: Path):
    second = "vrrp_instance two {\n virtual_ipaddress {\n  2001:db8::7/64 dev eth0\n }\n}\n"
    made = convert(tmp_path, "keepalived", f"{instance()}{second}vrrp_sync_group all {{ group {{ one two }} }}", *BOTH)
    assert "group all ip-192.0.2.10 ip-192.0.2.11 ip-2001-db8--7" in made.text


def test_files_are_included(tmp_path: Path):
    (tmp_path / "more.d").mkdir()
    (tmp_path / "more.d" / "a.conf").write_text(instance())
    made = convert(tmp_path, "keepalived", "include more.d/*.conf\ninclude none/*.conf\n", *BOTH)
    assert "group one" in made.text
    assert "none/*.conf: there is no such file" in made.notices


def test_what_has_no_counterpart_is_named_with_its_line(tmp_path: Path):
    text = f"{instance(more='notify_deleted /bin/x')}virtual_server 192.0.2.10 80 {{\n}}\n"
    notices = convert(tmp_path, "keepalived", text, *BOTH).notices
    assert "old.conf:13: notify_deleted: " in notices
    assert "virtual_server 192.0.2.10" in notices


def test_the_other_node_has_to_be_named(tmp_path: Path):
    with pytest.raises(Refused, match="add NAME=ADDRESS for each node"):
        convert(tmp_path, "keepalived", instance())
