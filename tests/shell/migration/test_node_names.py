"""Node names may begin with a digit, or be addresses."""

from __future__ import annotations

import re
import tomllib
from pathlib import Path

import pytest

from hashell.cluster.host_names import address_of
from hashell.cluster.init.facts import facts_script
from hashell.cluster.node_words import name_and_addresses
from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashell.migration.heartbeat.hacf import own_of
from hashell.migration.keepalived.lines import ids_of
from hashell.migration.sources import Order, convert
from hashelld.cib.verify.configuration import verify
from hashelld.cib.xml.read import read_xml
from hashelld.cib.xml.write import write_xml
from hashelld.config.file import parse
from hashelld.model.ids import is_id
from tests.shell.memory import Shell


NAMES = ("1st-db", "192.0.2.1", "192.0.2.2", "104")
GIVEN = {name: (f"10.0.0.{at}",) for at, name in enumerate(NAMES, 1)}


@pytest.mark.parametrize("own", NAMES)
def test_corosync(tmp_path: Path, own: str):
    nodes = "".join(f"node {{\nname: {name}\nring0_addr: {links[0]}\n}}\n" for name, links in GIVEN.items())
    (tmp_path / "corosync.conf").write_text(f"totem {{\nversion: 2\n}}\nnodelist {{\n{nodes}}}\n")
    Shell().run(f"cluster import corosync {tmp_path} --own {own} --dir {tmp_path}/out 104=10.0.0.9")
    config = parse((tmp_path / "out" / "hashelld.toml").read_text(), "/etc/hashelld.toml", "")
    assert (config.node, tuple(node.name for node in config.nodes)) == (own, NAMES)


def test_keepalived_does_not_take_the_first_number_for_a_host_name(tmp_path: Path):
    file = tmp_path / "keepalived.conf"
    file.write_text("vrrp_instance a {\ninterface eth0\nvirtual_router_id 1\nvirtual_ipaddress {\n10.0.0.99\n}\n}\n")
    made = convert("keepalived", Order(path=str(file), own="192.0.2.2", is_named=True, addresses=GIVEN))
    assert (made.errors, made.losses, tomllib.loads(made.toml)["node"]["name"]) == ((), (), "192.0.2.2")
    made = convert("keepalived", Order(path=str(file), own="192.0.2.9", is_named=True, addresses=GIVEN))
    assert tomllib.loads(made.toml)["node"]["name"] == "192.0.2.9"
    assert ids_of("192.0.2.2") == {"192.0.2.2"}
    assert own_of("192", ["192.0.2.2"]) == "192"


@pytest.mark.parametrize("name", NAMES)
def test_the_language_and_the_command_line(name: str):
    assert name_and_addresses(f"{name}=10.0.0.1") == (name, ("10.0.0.1",))
    cib, found = read_cib(
        f"node {name} attributes a=b\nprimitive web Dummy\nprimitive power stonith:fence_dummy\n"
        f"location at web 100: {name}\nlocation by web rule 5: #uname eq {name}\nfencing_topology {name}: power\n"
    )
    assert not found
    assert not [one for one in verify(cib) if name in one.message]
    assert ([node.id for node in cib.nodes], read_cib(format_cib(cib))[0].objects) == ([name], cib.objects)


def test_an_address_needs_no_line_in_the_file_of_hosts():
    file = Path("hashelld.toml")
    assert facts_script(("192.0.2.2", "1st-db"), 1, file) == facts_script(("1st-db",), 1, file)


def test_a_number_is_not_taken_for_an_address():
    assert (address_of("104"), address_of("10.4"), address_of("192.0.2.2")) == ("", "", "192.0.2.2")


@pytest.mark.parametrize("name", NAMES)
def test_generated_ids_are_valid_in_xml(name: str):
    cib = read_cib(f"node {name} attributes a=b utilization cpu=1")[0]
    text = write_xml(cib)
    ids = re.findall(r'<(?:instance_attributes|utilization|nvpair) id="([^"]*)"', text)
    assert (len(ids), all(map(is_id, ids))) == (4, True)
    assert read_xml(text).objects == cib.objects
