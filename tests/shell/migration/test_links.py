"""Every network in which the old cluster spoke becomes a link, whichever cluster it was; or the import warns."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from pathlib import Path

import pytest

from hashell.client.port import Ended
from hashell.cluster.config_files import addresses_in
from hashell.cluster.networks import networks_in
from hashell.migration.imported import Imported
from hashell.migration.links.paths import Seen
from hashell.migration.sources import KINDS, Order, convert
from hashell.outcomes import Message
from tests.shell.memory import Shell
from tests.shell.migration.keepalived.files import block
from tests.shell.migration.leave import export


NETS = ("192.0.2", "198.51.100", "203.0.113", "10.3.0", "10.4.0")
"""Those of eth0, eth1 and so on. n1 has the address .1 in each, and n2 has .2."""
BOTH = {"n1": ("192.0.2.1", "198.51.100.1"), "n2": ("192.0.2.2", "198.51.100.2")}
FIRST = {"n1": ("192.0.2.1",), "n2": ("192.0.2.2",)}
INNER = {"n1": ("198.51.100.1",), "n2": ("198.51.100.2",)}
LOST, SILENCE = "no link is known to be in", "set ping-nodes HOST"
HOSTS = {
    f"n{at}{suffix}": f"{NETS[net]}.{at}" for at in (1, 2) for net, suffix in enumerate(("", "-1", "-2", "-3", "-4"))
}


def printed(*lines: str) -> str:
    """What `ip` prints for `INTERFACE ADDRESS [FLAG]`; a route is passed on."""
    printed = ""
    for row in (line.split() for line in lines):
        if "via" in row:
            printed += f"{' '.join(row)}\n"
        else:
            family = "inet6" if ":" in row[1] else "inet"
            printed += f"2: {row[0]}    {family} {' '.join(row[1:])}\n"
    return printed


def usual(at: int, *more: str) -> str:
    """The machine of a node."""
    own = (f"eth{net} {prefix}.{at}/24" for net, prefix in enumerate(NETS))
    return printed("lo 127.0.0.1/8", *more, *own, "docker0 172.17.0.1/16", "default via 192.0.2.254 dev eth0")


def by_ssh(*machines: str) -> Seen:
    return Seen(nodes={f"n{at}": networks_in(text) for at, text in enumerate(machines or (usual(1), usual(2)), 1)})


def vrrp(net: int, lines: str = "", address: str = "") -> str:
    floating = block("virtual_ipaddress", address or f"{NETS[net]}.10/24")
    return block(f"vrrp_instance v{net}", f"interface eth{net}; virtual_router_id {net + 1}; {lines}; {floating}")


def unicast(net: int, own: int = 1) -> str:
    return vrrp(net, f"unicast_src_ip {NETS[net]}.{own}; {block('unicast_peer', f'{NETS[net]}.{3 - own}')}")


def nodelist(count: int, address: Callable[[int, int], str]) -> str:
    rings = ("; ".join(f"ring{net}_addr: {address(net, at)}" for net in range(count)) for at in (1, 2))
    return block("nodelist", "; ".join(block("node", f"name: n{at}; {one}") for at, one in enumerate(rings, 1)))


def interfaces(count: int, inner: Callable[[int], str] = lambda _net: "") -> str:
    each = (block("interface", f"ringnumber: {net}; bindnetaddr: {NETS[net]}.0; {inner(net)}") for net in range(count))
    return block("totem", "; ".join(each))


def members(net: int) -> str:
    return "; ".join(block("member", f"memberaddr: {NETS[net]}.{at}") for at in (1, 2))


def cman(count: int) -> str:
    others = ("".join(f'<altname name="n{at}-{net}"/>' for net in range(1, count)) for at in (1, 2))
    nodes = "".join(f'<clusternode name="n{at}">{one}</clusternode>' for at, one in enumerate(others, 1))
    return f'<cluster name="c"><clusternodes>{nodes}</clusternodes></cluster>'


def each(line: str) -> Callable[[int], str]:
    return lambda count: "".join(line.format(net=net, prefix=NETS[net]) for net in range(count))


EXPLICIT: dict[tuple[str, str], Callable[[int], str]] = {
    ("keepalived", "unicast"): lambda count: "".join(map(unicast, range(count))),
    ("heartbeat", "ucast for both"): each("ucast eth{net} {prefix}.2\nucast eth{net} {prefix}.1\n"),
    ("corosync", "addresses"): lambda count: nodelist(count, lambda net, at: f"{NETS[net]}.{at}"),
    ("corosync", "names"): lambda count: nodelist(count, lambda net, at: f"n{at}-{net}" if net else f"n{at}"),
    ("corosync", "members"): lambda count: interfaces(count, members),
    ("cman", "altname"): cman,
}
"""Files for so many networks, which have the addresses of both nodes."""
OF_PEER: dict[tuple[str, str], Callable[[int], str]] = {
    ("keepalived", "peer"): lambda n: "".join(vrrp(at, block("unicast_peer", f"{NETS[at]}.2")) for at in range(n)),
    ("heartbeat", "ucast"): each("ucast eth{net} {prefix}.2\n"),
}
SILENT: dict[tuple[str, str], Callable[[int], str]] = {
    ("keepalived", "multicast"): lambda count: "".join(map(vrrp, range(count))),
    ("heartbeat", "mcast"): each("mcast eth{net} 239.0.0.1 694 1 0\n"),
    ("heartbeat", "bcast"): lambda count: f"bcast {each('eth{net} ')(count)}\n",
    ("corosync", "bindnetaddr"): interfaces,
}
"""These have no address of a node."""
FILES = EXPLICIT | OF_PEER | SILENT


def write(folder: Path, kind: str, text: str) -> Path:
    (folder / "haresources").write_text("n1 198.51.100.10/24/eth1\n")
    (folder / "authkeys").touch(0o600)
    (folder / "authkeys").write_text("auth 1\n1 sha1 s3cret\n")
    old = folder / ("ha.cf" if kind == "heartbeat" else "old.conf")
    old.write_text(f"node n1 n2\n{text}" if kind == "heartbeat" else text)
    return old


def imported(
    folder: Path, kind: str, text: str, given: Mapping[str, tuple[str, ...]], seen: Seen | None = None, **files: str
) -> Imported:
    for node, content in files.items():
        (folder / node).write_text(content)
    paths = {node: str(folder / node) for node in files}
    order = Order(
        path=str(write(folder, kind, text)), own="n1", addresses=dict(given), files=paths, seen=seen or Seen()
    )
    made = convert(kind, order, lambda name: HOSTS.get(name, ""))
    assert (made.errors, made.losses) == ((), ())
    return made


def told(made: Imported, words: str) -> list[str]:
    return [warning for warning in made.warnings if words in warning]


def test_the_walk_has_every_kind() -> None:
    assert {kind for kind, _how in FILES} == set(KINDS)


@pytest.mark.parametrize("form", FILES, ids="-".join)
def test_with_the_machines_each_network_becomes_a_link(tmp_path: Path, form: tuple[str, str]) -> None:
    made = imported(tmp_path, form[0], FILES[form](2), FIRST, by_ssh())
    assert (addresses_in(made.toml), told(made, LOST), told(made, "is a guess: ")) == (BOTH, [], [])


@pytest.mark.parametrize("form", FILES, ids="-".join)
def test_a_network_in_which_it_did_not_speak_does_not(tmp_path: Path, form: tuple[str, str]) -> None:
    for seen in (by_ssh(), Seen()):
        made = imported(tmp_path, form[0], FILES[form](1), FIRST, seen)
        assert (addresses_in(made.toml), told(made, "link"), told(made, SILENCE)) == (FIRST, [], [])


@pytest.mark.parametrize("form", FILES, ids="-".join)
def test_without_the_machines_a_network_is_a_link_or_the_warning_says_how_to_keep_it(
    tmp_path: Path, form: tuple[str, str]
) -> None:
    made = imported(tmp_path, form[0], FILES[form](2), FIRST)
    assert addresses_in(made.toml) == (BOTH if form in EXPLICIT else FIRST)
    assert len(told(made, "n1=192.0.2.1,ADDRESS n2=192.0.2.2,")) == (form not in EXPLICIT)
    again = imported(tmp_path, form[0], FILES[form](2), BOTH)
    assert (addresses_in(again.toml), told(again, "link")) == (BOTH, [])


@pytest.mark.parametrize("form", OF_PEER, ids="-".join)
def test_this_machine_adds_its_own_address_if_it_is_the_node(tmp_path: Path, form: tuple[str, str]) -> None:
    for machine, links in ((usual(1), BOTH), (usual(77), FIRST)):
        made = imported(tmp_path, form[0], FILES[form](2), FIRST, Seen(here=networks_in(machine), is_node=True))
        assert addresses_in(made.toml) == links


@pytest.mark.parametrize("form", [form for form in FILES if form[1] != "members"], ids="-".join)
@pytest.mark.parametrize("second", [("198.51.100.2",), ("198.51.100.2", "192.0.2.2")])
def test_no_link_joins_two_networks(tmp_path: Path, form: tuple[str, str], second: tuple[str, ...]) -> None:
    """The address that is named for the other node comes first, because ssh uses it."""
    made = imported(tmp_path, form[0], FILES[form](2), {"n1": ("192.0.2.1",), "n2": second}, by_ssh())
    assert addresses_in(made.toml) == {node: links[::-1] for node, links in BOTH.items()}


@pytest.mark.parametrize("form", FILES, ids="-".join)
def test_a_network_beyond_the_limit_is_named(tmp_path: Path, form: tuple[str, str]) -> None:
    made = imported(tmp_path, form[0], FILES[form](5), FIRST, by_ssh())
    assert addresses_in(made.toml) == {f"n{at}": tuple(f"{net}.{at}" for net in NETS[:4]) for at in (1, 2)}
    assert len(told(made, "at most 4 links")) == 1


@pytest.mark.parametrize("form", FILES, ids="-".join)
@pytest.mark.parametrize("has_ssh", [True, False])
def test_nodes_in_routed_subnets_keep_their_one_link(tmp_path: Path, form: tuple[str, str], has_ssh: bool) -> None:
    routed = {"n1": ("192.0.2.1",), "n2": ("10.9.9.2",)}
    seen = by_ssh(usual(1), printed("eth0 10.9.9.2/24")) if has_ssh else Seen()
    text = FILES[form](1).replace("192.0.2.2", "10.9.9.2").replace("_addr: n2", "_addr: 10.9.9.2")
    assert addresses_in(imported(tmp_path, form[0], text, routed, seen).toml) == routed


def on_node(folder: Path, at: int, kind: str, text: str, given: Mapping[str, tuple[str, ...]]) -> Imported:
    seen = Seen(here=networks_in(usual(at)), is_node=True)
    order = Order(path=str(write(folder, kind, text)), own=f"n{at}", addresses=dict(given), seen=seen)
    return convert(kind, order, lambda name: HOSTS.get(name, ""))


@pytest.mark.parametrize("form", FILES, ids="-".join)
@pytest.mark.parametrize("count", [1, 3])
@pytest.mark.parametrize(
    "given",
    [FIRST, BOTH, BOTH | {"n2": BOTH["n2"][::-1]}, FIRST | {"n2": INNER["n2"]}, FIRST | {"n1": BOTH["n1"]}],
    ids=["first", "both", "other order", "two networks", "no partner"],
)
def test_the_same_command_gives_the_same_links_on_each_node_or_says_how(
    tmp_path: Path, form: tuple[str, str], count: int, given: Mapping[str, tuple[str, ...]]
) -> None:
    texts = [FILES[form](count)] * 2
    if form in OF_PEER:
        texts[1] = re.sub(r"\.2$", ".1", texts[0], flags=re.MULTILINE)
    elif form == ("keepalived", "unicast"):
        texts[1] = "".join(unicast(net, 2) for net in reversed(range(count)))
    made = [on_node(tmp_path, at, form[0], text, given) for at, text in enumerate(texts, 1)]
    advice = [(at, warning) for at, one in enumerate(made) for warning in told(one, "only this machine knows")]
    assert advice or addresses_in(made[0].toml) == addresses_in(made[1].toml)
    assert not advice or given not in (FIRST, BOTH)
    for at, warning in advice:
        named = {node: tuple(words.split(",")) for node, words in re.findall(r"(n\d)=(\S+)", warning)}
        again = on_node(tmp_path, 2 - at, form[0], texts[1 - at], named)
        assert addresses_in(again.toml) == addresses_in(made[at].toml)


def test_the_network_of_the_address_is_a_link_beside_the_named_one(tmp_path: Path) -> None:
    made = imported(tmp_path, "keepalived", vrrp(1), {"n2": ("192.0.2.2",)}, by_ssh())
    assert addresses_in(made.toml) == BOTH
    (warning,) = told(made, "has no gateway, so")
    assert f"hashell resource meta ip-198.51.100.10 {SILENCE}" in warning


def test_a_host_name_in_another_network_is_not_joined_with_the_named_address(tmp_path: Path) -> None:
    here = Seen(here=networks_in(usual(1)), is_node=True)
    assert addresses_in(imported(tmp_path, "keepalived", vrrp(1), {"n2": ("198.51.100.2",)}, here).toml) == INNER


def test_addresses_that_may_be_of_two_networks_are_not_joined_without_a_word(tmp_path: Path) -> None:
    made = imported(tmp_path, "keepalived", vrrp(1), {"n1": ("192.0.2.1",), "n2": ("198.51.100.2",)})
    assert told(made, "do not seem to be in one network")
    assert told(made, LOST)
    assert told(imported(tmp_path, "heartbeat", "bcast eth0\n", {"n2": ("10.9.9.2",)}), "do not seem to be in one")


@pytest.mark.parametrize(
    ("more", "is_warned"),
    [
        ("default via 198.51.100.254 dev eth1", False),
        ("default via 198.51.100.254 dev eth1 proto keepalived", True),
        ("10.0.0.0/8 via 203.0.113.254 dev eth2", True),
    ],
)
def test_a_pair_is_warned_unless_a_gateway_tells_who_is_cut_off(tmp_path: Path, more: str, is_warned: bool) -> None:
    made = imported(tmp_path, "keepalived", vrrp(1), FIRST, by_ssh(usual(1, more), usual(2, more)))
    assert bool(told(made, SILENCE)) is is_warned


def test_a_third_node_or_a_single_link_needs_no_gateway(tmp_path: Path) -> None:
    three = imported(tmp_path, "keepalived", vrrp(1), FIRST | {"n3": ("192.0.2.3",)}, by_ssh(*map(usual, (1, 2, 3))))
    assert (addresses_in(three.toml)["n3"], told(three, SILENCE)) == (("192.0.2.3", "198.51.100.3"), [])
    assert told(imported(tmp_path, "keepalived", vrrp(1), INNER, by_ssh()), SILENCE) == []


def test_with_notify_scripts_the_network_is_watched_although_the_address_ignores_its_carrier(tmp_path: Path) -> None:
    text = vrrp(1, "notify_fault /bin/tell")
    assert " ping-nodes=auto" in imported(tmp_path, "keepalived", text, FIRST, by_ssh()).configuration
    assert "ping-nodes" not in imported(tmp_path, "keepalived", text, INNER, by_ssh()).configuration


def test_one_interface_gets_one_warning(tmp_path: Path) -> None:
    made = imported(tmp_path, "keepalived", vrrp(1) + vrrp(1, address="198.51.100.11/24").replace("v1", "more"), FIRST)
    assert (len(told(made, LOST)), len(told(made, SILENCE))) == (1, 1)


def test_an_instance_without_an_address_is_told_what_a_second_link_costs(tmp_path: Path) -> None:
    text = block("vrrp_instance cloud", "interface eth1; notify_master /bin/take")
    assert told(imported(tmp_path, "keepalived", text, FIRST, by_ssh()), "it now stays MASTER")


def test_a_link_has_no_address_that_floats_or_passes(tmp_path: Path) -> None:
    noise = ("eth1 198.51.100.10/24", "eth1 198.51.100.77/24 secondary", "eth1 fe80::1/64", "eth1 fd00::7/64 temporary")
    for kind, text in (("keepalived", vrrp(1)), ("heartbeat", "bcast eth1\n")):
        made = imported(tmp_path, kind, text, FIRST, by_ssh(usual(1, *noise), usual(2)))
        assert addresses_in(made.toml) == BOTH


def test_ipv6_is_a_link_unless_it_is_link_local(tmp_path: Path) -> None:
    text = vrrp(1, "unicast_src_ip fe80::1; " + block("unicast_peer", "fe80::2"), "fd00::10/64")
    local = [(f"eth0 192.0.2.{at}/24", f"eth1 fe80::{at}/64") for at in (1, 2)]
    made = imported(tmp_path, "keepalived", text, FIRST, by_ssh(*(printed(*lines) for lines in local)))
    assert addresses_in(made.toml) == FIRST
    assert told(made, "n1 and n2 have no fixed address there, or only a link-local one")
    seen = by_ssh(*(printed(*lines, f"eth1 fd00::{at}/64") for at, lines in enumerate(local, 1)))
    assert addresses_in(imported(tmp_path, "keepalived", text, FIRST, seen).toml)["n2"] == ("192.0.2.2", "fd00::2")


def test_instances_on_one_interface_are_one_link(tmp_path: Path) -> None:
    text = vrrp(1) + vrrp(1, address="fd00::10/64").replace("v1", "six")
    seen = by_ssh(*(usual(at, f"eth1 fd00::{at}/64") for at in (1, 2)))
    for known in (seen, Seen()):
        made = imported(tmp_path, "keepalived", text, INNER, known)
        assert (addresses_in(made.toml), told(made, "link")) == (INNER, [])


def test_the_files_of_the_nodes_complete_each_other_in_any_order(tmp_path: Path) -> None:
    ours, theirs = ([vrrp(net, f"mcast_src_ip {NETS[net]}.{at}") for net in (0, 1)] for at in (1, 2))
    made = imported(tmp_path, "keepalived", "".join(ours), {}, n2="".join(theirs[::-1]).replace("eth", "ens"))
    assert addresses_in(made.toml) == BOTH


def test_the_nodes_may_call_their_interfaces_differently(tmp_path: Path) -> None:
    swapped = printed("eth1 192.0.2.2/24", "eth0 198.51.100.2/24")
    assert addresses_in(imported(tmp_path, "heartbeat", "bcast eth1\n", FIRST, by_ssh(usual(1), swapped)).toml) == BOTH


def test_a_named_address_replaces_that_of_the_file_only_in_its_network(tmp_path: Path) -> None:
    made = imported(tmp_path, "corosync", FILES["corosync", "addresses"](2), {"n2": ("192.0.2.22",)})
    assert addresses_in(made.toml) == BOTH | {"n2": ("192.0.2.22", "198.51.100.2")}
    assert told(made, "192.0.2.2 is left out")


def test_a_named_address_without_a_partner_is_left_out_with_a_warning(tmp_path: Path) -> None:
    made = imported(tmp_path, "heartbeat", "bcast eth0\n", FIRST | {"n1": BOTH["n1"]})
    assert addresses_in(made.toml) == FIRST
    assert told(made, "n1=198.51.100.1 is left out: name an address of n2")


def test_a_network_of_two_among_three_nodes_is_their_last_link(tmp_path: Path) -> None:
    seen = by_ssh(usual(1), usual(2), printed("eth0 192.0.2.3/24"))
    made = imported(tmp_path, "heartbeat", "node n3\nbcast eth1 eth0\n", {"n3": ("192.0.2.3",)}, seen)
    assert addresses_in(made.toml) == BOTH | {"n3": ("192.0.2.3",)}
    assert told(made, "lacks n3")


def test_a_serial_cable_is_named_as_lost(tmp_path: Path) -> None:
    assert told(imported(tmp_path, "heartbeat", "bcast eth0\nserial /dev/ttyS0\n", FIRST), "this cable no longer keeps")


def test_the_command_asks_this_machine_and_warns_without_a_dry_run(tmp_path: Path) -> None:
    shell = Shell()
    shell.programs.answers["ip"] = Ended(code=0, out=usual(1))
    old = write(tmp_path, "keepalived", vrrp(1) + unicast(2))
    said = shell.run(f"cluster import {old} n1=192.0.2.1 n2=192.0.2.2 --own n1 --dir {tmp_path}/out")
    assert isinstance(said, Message)
    assert addresses_in((tmp_path / "out/hashelld.toml").read_text())["n2"] == ("192.0.2.2", "203.0.113.2")
    assert [one for one in said.warnings if "--ssh, or with n1=192.0.2.1,203.0.113.1,198.51.100.1 n2=" in one]


@pytest.mark.parametrize(
    ("kind", "file"), [("keepalived", "n1/keepalived.conf"), ("heartbeat", "ha.cf"), ("corosync", "corosync.conf")]
)
def test_an_export_keeps_each_link_on_its_own_interface(tmp_path: Path, kind: str, file: str) -> None:
    made = imported(tmp_path, "keepalived", unicast(0) + unicast(1), FIRST)
    said = export(tmp_path, kind, made.toml, made.configuration, addresses=usual(1))
    assert [warning for warning in said.warnings if "left out: VRRP" in warning or "not known here" in warning] == []
    path = tmp_path / "left" / file
    assert ("ucast eth1 198.51.100.2" in path.read_text()) is (kind == "heartbeat")
    if kind == "heartbeat":
        path.with_name("authkeys").write_text("auth 1\n1 sha1 s3cret\n")
    again = convert(kind, Order(path=str(path), own="n1", addresses=FIRST), lambda _name: "")
    assert addresses_in(again.toml) == BOTH


def test_an_export_for_keepalived_names_a_link_that_no_instance_has(tmp_path: Path) -> None:
    made = imported(tmp_path, "keepalived", vrrp(2), BOTH)
    said = export(tmp_path, "keepalived", made.toml, made.configuration, addresses=usual(1))
    assert sum("left out: VRRP speaks only" in warning for warning in said.warnings) == 2
    assert "unicast" not in (tmp_path / "left/n1/keepalived.conf").read_text()


@pytest.mark.parametrize(
    ("kind", "text", "seen", "is_lost"),
    [
        ("keepalived", vrrp(0, block("unicast_peer", "192.0.2.2; 192.0.2.3")), by_ssh(), True),
        ("keepalived", vrrp(0, block("unicast_peer", "192.0.2.1; 192.0.2.2")), by_ssh(), False),
        ("keepalived", vrrp(0, block("unicast_peer", "192.0.2.2; 192.0.2.3")), Seen(), False),
        ("heartbeat", "ucast eth0 192.0.2.3\n", by_ssh(), False),
    ],
    ids=["left out", "all named", "only files", "an old address"],
)
def test_services_do_not_move_while_a_peer_is_left_out(tmp_path: Path, kind: str, text: str, seen: Seen, is_lost: bool):
    order = Order(path=str(write(tmp_path, kind, text)), own="n1", addresses=FIRST, seen=seen)
    made = convert(kind, order, lambda name: HOSTS.get(name, ""))
    assert made.errors == ()
    assert ["add NAME=192.0.2.3" in one for one in made.losses] == ([True] if is_lost else [])
