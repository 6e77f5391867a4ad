"""Start, stop and monitor of an address. The daemon's thread and the program run the same code.

An operation is a generator, which yields the milliseconds that it wants to wait. So one thread serves many addresses,
and an operation can be given up at each wait.
"""

from __future__ import annotations

import errno
from collections.abc import Collection, Container, Generator, Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from ipaddress import IPv4Address, IPv4Network, ip_network
from pathlib import Path
from typing import Final

import msgspec

from hashelld.agents.ocf import REASON_PREFIX
from hashelld.agents.shims import LOG_PREFIX
from hashelld.agents.signs import AddressSign
from hashelld.config.reading import text_in
from hashelld.io.addresses import netlink
from hashelld.io.addresses.announce import announce_on
from hashelld.io.addresses.duplicates import Question, ask
from hashelld.io.addresses.netlink import Assigned, Link
from hashelld.io.addresses.own import OwnAddress, ahead_of_own, recorded_in
from hashelld.io.addresses.places import Network, Record, own_networks, places_of, routed_networks
from hashelld.io.agents.state_folder import SYSTEM
from hashelld.io.clock import Clock
from hashelld.model.addresses.floating import (
    IPADDR2,
    RESTORE,
    RESTORED,
    WAITS_UNTIL,
    BadParameter,
    Floating,
    Restore,
    floating_of,
    identity_of,
    label_on,
    protocol_name,
    source_label_of,
)
from hashelld.model.history import (
    OCF_ERR_CONFIGURED,
    OCF_ERR_GENERIC,
    OCF_ERR_INSTALLED,
    OCF_ERR_UNIMPLEMENTED,
    OCF_NOT_RUNNING,
    OCF_OK,
)
from hashelld.model.ids import Millis
from hashelld.model.number import is_number
from hashelld.model.option import parse_boolean


Steps = Generator[Millis, None, None]

_OCF_ERR_PERM: Final = 4
_PARAMETER: Final = "OCF_RESKEY_"
_DAD_LOOK_MS: Final = 20
"""How often the result of the search for a duplicate address is read. It only sets a pace."""
_LINK_LOOK_MS: Final = 50
"""How often a monitor looks whether the link or the network is back. It only sets a pace."""
_OWN_ADDRESS_MS: Final = 3_000
"""How long a start waits for an own address that the node has lost. DHCP usually brings it back within this time."""
_LAST_TRY_MS: Final = 500
"""So long before a monitor would give up, it is content with an own address that is still tentative."""
_PROBE_MS: Final = 500
"""How long another host gets to answer each probe for an address. Its kernel answers, however busy it is."""
_TRACES: Final = "/var/lib/heartbeat/trace_ra"


class Failed(Exception):
    """An operation ends with this code."""

    def __init__(self, rc: int, reason: str) -> None:
        super().__init__(reason)
        self.rc = rc


class NoLink(Failed):
    """This node is not in the address's network at the moment."""


class Removed(Failed):
    """Something has removed the address while the kernel was looking for a duplicate."""


class Held(msgspec.Struct, frozen=True):
    """An address that is in place."""

    wanted: Floating
    address: Assigned


class Operation:
    """One call of the agent. When `steps` has ended, the attributes tell the result.

    `floating` are the addresses of all resources; without it, their records tell them.
    """

    def __init__(
        self, name: str, environment: Mapping[str, str], floating: Container[netlink.Ip] | None = None
    ) -> None:
        self.name = name
        self.resource = environment.get("OCF_RESOURCE_INSTANCE", "")
        self._values = {
            key.removeprefix(_PARAMETER): value for key, value in environment.items() if key.startswith(_PARAMETER)
        }
        self._records = Path(environment.get("HA_RSCTMP") or SYSTEM)
        self._floating = recorded_in(self._records) if floating is None else floating
        self._until_ms = int(environment.get(WAITS_UNTIL, 0))
        self._restore = environment.get(RESTORE)
        self._clock = Clock()
        self.is_routine = False
        """No address of this node has changed since the last monitor. Reading them all would take long for each."""
        self.rc = OCF_OK
        self._said: list[str] = []
        self.stdout = ""
        """The sign that the daemon watches, if the address is in place."""
        self.stranded: Floating | None = None
        """The address, if it could not be started for lack of a link."""
        self.awaited: OwnAddress | None = None
        """What else has to come back before it can be started."""
        self.rest: Steps | None = None
        """Announcements that follow after the end of the operation."""

    def steps(self) -> Steps:
        """Carry it out."""
        try:
            with _trying(f"{self.name} {self._values.get('ip')}"):
                yield from self._steps()
        except BadParameter as flaw:
            self.fail(OCF_ERR_CONFIGURED, str(flaw))
        except Failed as failure:
            self.fail(failure.rc, str(failure))
        self._trace()

    def fail(self, rc: int, reason: str) -> None:
        """End with this code. That a probe finds nothing needs no reason."""
        self.rc = rc
        if rc != OCF_NOT_RUNNING or self._values.get("CRM_meta_interval", "0") != "0":
            self._said.append(REASON_PREFIX + reason)

    @property
    def stderr(self) -> str:
        """What was done, and why it has failed."""
        return "".join(f"{line}\n" for line in self._said)

    def _steps(self) -> Steps:
        match self.name:
            case "start":
                yield from self._start(floating_of(self._values))
            case "stop":
                self._stop()
            case "monitor" | "status":
                yield from self._monitor()
            case "validate-all":
                place(floating_of(self._values), needs_link=False)
            case _:
                raise Failed(OCF_ERR_UNIMPLEMENTED, f"there is no operation {self.name}")

    def _start(self, wanted: Floating) -> Steps:
        if self._values.get("CRM_meta_clone_max", "1") != "1" and wanted.identity.nic != "lo":
            raise Failed(OCF_ERR_CONFIGURED, "a clone would give the same address to several nodes")
        record = Record(self._records, wanted.identity)
        try:
            address, link = place(wanted, record.places, needs_link=wanted.watches_link)
            if not _is_there(address):
                yield from self._await_own(wanted, record)
        except NoLink:
            if self._values.get("CRM_meta_on_fail", "restart") == "restart":  # Other reactions wait for a person.
                self.stranded = wanted
            raise
        yield from self._put(Held(wanted, address), link, record)

    def _await_own(self, wanted: Floating, record: Record) -> Steps:
        """Wait a moment for an own address that the node has lost, and then go on without it: the service has to run.

        Only the start that follows a monitor's wait in vain fails, so that another node is tried first.
        """
        own, now = self._own(wanted, record), self._clock.now()
        if not own.would_be_replaced():
            return
        if own.take_missed(now):
            self.awaited = own
            raise NoLink(OCF_ERR_GENERIC, _lost_own(wanted))
        timeout = self._values.get("CRM_meta_timeout", "")
        until_ms = now + min(_OWN_ADDRESS_MS, int(timeout) // 3 if is_number(timeout) else _OWN_ADDRESS_MS)
        while own.would_be_replaced():
            if self._clock.now() >= until_ms:
                self._say(f"WARNING: {_lost_own(wanted)}; until it is back, its connections use the floating one")
                return
            yield _LINK_LOOK_MS

    def _own(self, wanted: Floating, record: Record) -> OwnAddress:
        return OwnAddress(record, wanted.identity, self._floating)

    def _put(self, held: Held, link: Link, record: Record) -> Steps:
        wanted, address = held.wanted, held.address
        if not link.is_up:
            with _trying(f"set {link.name} up"):
                netlink.switch_on(link.index)
        self._keep(record, [address])  # First, so that a stop finds the address however the start ends.
        self._own(wanted, record).note(may_forget=True)
        self._label(wanted)  # First, or a connection could still get the address as its source.
        if not _is_there(address):
            if address.ip.version == 4 and wanted.has_dad and link.is_ethernet:
                with _trying(f"ask on {link.name} whether another host has {address.ip}"):
                    yield from _ask_neighbours(link, address.ip)
            _add(address, link, wanted)
            self._say(f"INFO: added {address.ip}/{address.prefix} to {link.name}")
        if address.ip.version == 6 and not link.flaw:
            yield from _await_dad(address)
        yield from self._hold(held, link, wanted.announcements)

    def _stop(self) -> None:
        places, record = self._places()
        for address, link in places:
            with _trying(f"remove {address.ip}/{address.prefix} from {link.name}"), ExitStack() as undo:
                if address.ip.version == 4 and not address.flags & netlink.SECONDARY:
                    _keep_secondaries(link, undo)
                netlink.delete(address)
            self._say(f"INFO: removed {address.ip}/{address.prefix} from {link.name}")
        if record is not None:
            record.clear()
        self._unlabel()
        if parse_boolean(self._values.get("flush_routes", "")):
            with suppress(OSError):
                Path("/proc/sys/net/ipv4/route/flush").write_text("1")

    def _keep(self, record: Record, addresses: Iterable[Assigned]) -> None:
        """The routes tell the place as well while they stay as they are, so the operation does not fail for it."""
        try:
            record.keep(addresses)
        except OSError as failure:
            self._say(f"WARNING: cannot write {record.file}: {failure.strerror}")

    def _label(self, wanted: Floating) -> None:
        """The service works without the label, so the start does not fail for it."""
        if wanted.source_label is None:
            return
        try:
            netlink.add_source_label(wanted.identity.ip, wanted.source_label)
        except OSError as failure:
            risk = "so it may become the source of this node's connections"
            self._say(f"WARNING: cannot give {wanted.identity.ip} a label, {risk}: {failure.strerror}")

    def _unlabel(self) -> None:
        """Also if the address has already gone. A label that stays does no harm, so the stop does not fail for it."""
        try:
            ip, label = identity_of(self._values).ip, source_label_of(self._values)
            if ip.version == 6 and label is not None:
                netlink.delete_source_label(ip, label)
        except BadParameter:
            return
        except OSError as failure:
            self._say(f"WARNING: cannot remove the label of {self._values['ip']}: {failure.strerror}")

    def _monitor(self) -> Steps:
        places, record = self._places()
        if record is None:
            raise self._absence(record)
        if places:
            self._keep(record, (address for address, _ in places))
        try:
            wanted = floating_of(self._values)
        except BadParameter as flaw:
            raise (Failed(OCF_ERR_GENERIC, str(flaw)) if places else self._absence(record)) from None
        own = self._own(wanted, record)
        if not places:
            own.note(may_forget=False)  # For a later start.
        was_away = bool(places and wanted.watches_link and places[0][1].flaw)
        if was_away:
            yield from self._await_link(*places[0])
            places = places_of(wanted.identity, record.places)
        if not places:
            yield from self._put_back(wanted, record)
            return
        address, link = places[0]
        if address.ip.version == 6 and address.flags & netlink.DAD_FAILED:
            raise Failed(OCF_ERR_GENERIC, f"another host has {address.ip}")
        if wanted.watches_link and link.flaw:
            raise Failed(OCF_ERR_GENERIC, link.flaw)
        if not self.is_routine:
            own.note(may_forget=True)
            self._make_way(wanted, address, link)
        is_probe = self._values.get("CRM_meta_interval", "0") == "0"
        refreshes = wanted.announcements if was_away else wanted.refreshes  # A switch forgets what is behind a port.
        yield from self._hold(Held(wanted, address), link, 0 if is_probe else refreshes)

    def _make_way(self, wanted: Floating, address: Assigned, link: Link) -> None:
        """Go behind an own address that came later. The address is away for too short a time to break a connection.

        The kernel goes on promoting, or it would remove this address with that one, which may not stay.
        """
        if self._restore is None or address.ip.version == 6:
            return
        if (address.ip, address.index) not in ahead_of_own(self._floating, address):
            return
        if netlink.is_source_of_route(address.ip, link):
            return
        again, _ = place(wanted, Record(self._records, wanted.identity).places, needs_link=False)
        if not _keep_secondaries(link):
            self._say(f"WARNING: {address.ip} is the source of this node's connections: set promote_secondaries")
            return
        netlink.delete(address)
        _add(again, link, wanted)
        self._say(f"INFO: moved {address.ip}/{address.prefix} behind this node's own address on {link.name}")

    def _await_link(self, address: Assigned, link: Link) -> Steps:
        """Wait until the link has been back for as long as it was away, so that a loose cable also ends as a failure.

        An address that is removed meanwhile ends the wait as soon as the link is there.
        """
        ip, owed_ms, looked_ms = address.ip, 0, self._clock.now()
        while looked_ms < self._until_ms:
            yield min(_LINK_LOOK_MS, self._until_ms - looked_ms)
            found, now = netlink.link(link.index), self._clock.now()
            if found is None:
                return
            owed_ms += now - looked_ms if found.flaw else looked_ms - now
            looked_ms = now
            if not found.flaw and (owed_ms <= 0 or not netlink.addresses(ip.version, ip)):
                return

    def _put_back(self, wanted: Floating, record: Record) -> Steps:
        """Add a removed address as a start would, once its network is there. An empty record shows a stop by hand."""
        if self._restore == Restore.TOO_OFTEN:
            raise self._absence(record, ": it keeps being removed; find the program that does that")
        if self._restore != Restore.ALLOWED or record.places == frozenset():
            raise self._absence(record)
        own, why = self._own(wanted, record), ""
        while (now := self._clock.now()) < self._until_ms:  # After a pause of this node, the permission has lapsed.
            try:
                address, link = place(wanted, record.places, needs_link=wanted.watches_link)
                why = f": {_lost_own(wanted)}"
                if not own.is_known or own.is_there(is_usable=now < self._until_ms - _LAST_TRY_MS):
                    yield from self._put(Held(wanted, address), link, record)
                    self.stdout = RESTORED + self.stdout
                    return
            except (NoLink, Removed) as failure:
                why = f": {failure}"
            except Failed as failure:
                raise self._absence(record, f": {failure}") from None
            yield _LINK_LOOK_MS
        if own.is_known and not own.is_there():
            own.note_missed(now)
        raise self._absence(record, why)

    def _absence(self, record: Record | None, why: str = "") -> Failed:
        if record is not None:
            record.clear()
        return Failed(OCF_NOT_RUNNING, f"{self._values.get('ip', 'the address')} is not on this node{why}")

    def _places(self) -> tuple[list[tuple[Assigned, Link]], Record | None]:
        """Other parameters do not count: a mistake in them must not make a stop fail, for which a node is fenced."""
        try:
            identity = identity_of(self._values)
        except BadParameter:
            return [], None
        record = Record(self._records, identity)
        return places_of(identity, record.places), record

    def _hold(self, held: Held, link: Link, announcements: int) -> Steps:
        if announcements and link.is_ethernet:
            self._announce(link, held.address)
            repeats = _repeat(held, announcements - 1)
            if held.wanted.is_background and announcements > 1:  # A single refresh must not replace those of a start.
                self.rest = repeats
            else:
                yield from repeats
        address = held.address
        self.stdout = AddressSign(str(address.ip), address.prefix, address.index, held.wanted.watches_link).line

    def _announce(self, link: Link, address: Assigned) -> None:
        try:
            announce_on(link, address.ip)
        except OSError as failure:
            self._say(f"WARNING: cannot announce {address.ip} on {link.name}: {failure.strerror}")

    def _say(self, text: str) -> None:
        self._said.append(LOG_PREFIX + text)

    def _trace(self) -> None:
        """Append the operation to the file for `resource trace`."""
        values = self._values
        if not parse_boolean(values.get("trace_ra", "")):
            return
        folder = Path(values.get("trace_dir") or _TRACES, "Address")
        file = Path(values.get("trace_file") or folder / f"{self.resource}.{self.name}")
        lines = (f"{self.name} {self.resource}", *self._said, f"exit {self.rc}", "")
        try:
            file.parent.mkdir(mode=0o750, parents=True, exist_ok=True)
            with file.open("a", errors="replace") as opened:
                opened.write("\n".join(line.removeprefix(LOG_PREFIX) for line in lines))
        except OSError as failure:
            self._say(f"WARNING: cannot write the trace {file}: {failure.strerror}")


def place(wanted: Floating, recorded: Collection[str] | None = (), *, needs_link: bool) -> tuple[Assigned, Link]:
    """Where the address belongs on this node. Raises `Failed`."""
    identity = wanted.identity
    there = places_of(identity, recorded)
    prefix, link = (there[0][0].prefix, there[0][1]) if there else _network_of(wanted, needs_link=needs_link)
    if needs_link and link.flaw:
        raise NoLink(OCF_ERR_GENERIC, link.flaw)
    if link.is_infiniband:
        raise Failed(OCF_ERR_INSTALLED, f"cannot announce an address on InfiniBand ({link.name}): use {IPADDR2}")
    if wanted.label:
        try:
            label_on(link.name, wanted.label)
        except BadParameter as flaw:  # The interfaces of other nodes may have shorter names.
            raise Failed(OCF_ERR_INSTALLED, str(flaw)) from None
    flags = 0 if wanted.has_prefix_route else netlink.NO_PREFIX_ROUTE
    if isinstance(identity.ip, IPv4Address):
        return Assigned(identity.ip, prefix, link.index, flags, _broadcast(wanted, identity.ip, prefix, link)), link
    return Assigned(identity.ip, prefix, link.index, flags | (0 if wanted.has_dad else netlink.NO_DAD)), link


@contextmanager
def _trying(step: str) -> Iterator[None]:
    """Turn an error of the kernel into `Failed`. Only EPERM is a lack of rights: EACCES has many causes."""
    try:
        yield
    except OSError as failure:
        reason = f"cannot {step}: {failure.strerror}"
        if failure.errno == errno.EPERM:
            raise Failed(_OCF_ERR_PERM, f"{reason}; this needs root, or CAP_NET_ADMIN and CAP_NET_RAW") from None
        is_lacking = failure.errno in (errno.EAFNOSUPPORT, errno.EOPNOTSUPP, errno.EPROTONOSUPPORT)
        raise Failed(OCF_ERR_INSTALLED if is_lacking else OCF_ERR_GENERIC, reason) from None


def _add(address: Assigned, link: Link, wanted: Floating) -> None:
    with _trying(f"add {address.ip}/{address.prefix} to {link.name}"):
        try:
            netlink.add(address, label_on(link.name, wanted.label) if wanted.label else "", wanted.preferred_s)
        except OSError as failure:
            if failure.errno != errno.EPERM and (cause := _obstacle(address)):
                raise OSError(failure.errno, cause) from None
            raise


def _obstacle(address: Assigned) -> str:
    """Why the kernel has refused an IPv6 address, in the cases that older kernels do not explain; else empty."""
    if address.ip.version == 4:
        return ""
    same = [one for one in netlink.addresses(6, address.ip) if one.index == address.index]
    return f"it already has {address.ip}/{same[0].prefix}" if same else netlink.ipv6_flaw(address.index)


def _network_of(wanted: Floating, *, needs_link: bool) -> tuple[int, Link]:
    """The prefix and the interface. What is not given comes from the most specific route to the address."""
    identity = wanted.identity
    ip, nic = identity.ip, identity.nic or ("lo" if identity.ip.is_loopback else "")
    named = netlink.link(nic) if nic else None
    if nic and named is None:
        raise NoLink(OCF_ERR_INSTALLED, f"this node has no interface {nic}")
    if named is not None and (identity.prefix or (ip.is_loopback and ip.version == 4)):
        return identity.prefix or 8, named
    if named is not None and needs_link and named.flaw:
        raise NoLink(OCF_ERR_GENERIC, named.flaw)
    found = routed_networks(identity, wanted.protocol)
    if not found:
        raise NoLink(OCF_ERR_GENERIC, _why_unrouted(wanted, named))
    best = [one for one in found if one.rank == found[0].rank]
    if named is None and not best[0].link.has_arp:
        _refuse_stand_in(best[0], own_networks(identity))
    prefix, link = next((one for one in best if not one.link.flaw), best[0])
    return identity.prefix or prefix, link


def _refuse_stand_in(routed: Network, networks: Iterable[Network]) -> None:
    """A dummy or a tunnel does not get the address only because the real interface of its network is down."""
    for one in networks:
        if one.rank > routed.rank and not one.link.is_up:
            raise NoLink(OCF_ERR_GENERIC, one.link.flaw)


def _why_unrouted(wanted: Floating, named: Link | None) -> str:
    ip = wanted.identity.ip
    if named is not None and ip.version == 6 and (flaw := netlink.ipv6_flaw(named.index)):
        return flaw
    if wanted.protocol is not None and routed_networks(wanted.identity):
        return f"no route with proto={protocol_name(wanted.protocol)} leads to the network of {ip}"
    if smaller := routed_networks(msgspec.structs.replace(wanted.identity, prefix=None)):
        network = f"{ip_network((ip, smaller[0].prefix), strict=False)} on {smaller[0].link.name}"
        return f"cidr_netmask={wanted.identity.prefix} does not fit {network}: remove cidr_netmask"
    for _, link in own_networks(wanted.identity):
        if link.is_up:
            return f"{link.name} is in the network of {ip}, but has no route to it: give nic and cidr_netmask"
    where = f"{named.name} is not" if named else "no interface of this node is up and"
    return f"{where} in the network of {ip}: set it up, or give nic and cidr_netmask"


def _broadcast(wanted: Floating, ip: IPv4Address, prefix: int, link: Link) -> bytes:
    if not wanted.broadcast:
        beside = (one for one in netlink.addresses(4) if one.index == link.index and one.prefix <= prefix)
        return next((one.broadcast for one in beside if netlink.is_in_network(ip, one.ip, one.prefix)), b"")
    if wanted.broadcast not in ("+", "-"):
        return IPv4Address(wanted.broadcast).packed
    network = IPv4Network((ip, prefix), strict=False)
    chosen = network.broadcast_address if wanted.broadcast == "+" else network.network_address
    return chosen.packed if network.num_addresses > 2 else b""


def _state_of(address: Assigned) -> Assigned | None:
    found = netlink.addresses(address.ip.version, address.ip)
    return next((one for one in found if (one.index, one.prefix) == (address.index, address.prefix)), None)


def _is_there(address: Assigned) -> bool:
    return _state_of(address) is not None


def _await_dad(address: Assigned) -> Steps:
    """The kernel answers for an IPv6 address only when it has asked whether another host has it.

    Even with `nodad`, the address is tentative for a moment. So the first waits are short.
    """
    wait_ms = 1
    while (found := _state_of(address)) is not None and not found.flags & netlink.DAD_FAILED:
        if not found.flags & netlink.TENTATIVE:
            return
        yield wait_ms
        wait_ms = min(2 * wait_ms, _DAD_LOOK_MS)
    netlink.delete(address)
    if found is None:
        raise Removed(OCF_ERR_GENERIC, f"{address.ip} was removed at once")
    raise Failed(OCF_ERR_GENERIC, f"another host has {address.ip}")


def _ask_neighbours(link: Link, ip: netlink.Ip) -> Steps:
    question = Question(ip, link)
    if others := (yield from ask([question], _PROBE_MS))[question]:
        raise Failed(OCF_ERR_GENERIC, f"another host has {ip}: {min(others)}")


def _lost_own(wanted: Floating) -> str:
    return f"this node has lost its own address in the network of {wanted.identity.ip}"


def _repeat(held: Held, times: int) -> Steps:
    """Announce the address again, but only while it is here: its next node would lose the clients."""
    for _ in range(times):
        yield held.wanted.interval_ms
        with suppress(OSError):
            link = netlink.link(held.address.index)
            if link is None or not _is_there(held.address):
                return
            announce_on(link, held.address.ip)


def _keep_secondaries(link: Link, undo: ExitStack | None = None) -> bool:
    """With the first IPv4 address of a network, the kernel removes all others, unless it is told to promote one.

    False if it cannot be told. Without `undo`, the setting stays.
    """
    setting = Path(f"/proc/sys/net/ipv4/conf/{link.name}/promote_secondaries")
    with suppress(OSError):  # In a container, the setting may be read-only.
        if text_in(setting).strip() == "0":
            setting.write_text("1")
            if undo is not None:
                undo.callback(_restore, setting)
        return True
    with suppress(OSError):
        return text_in("/proc/sys/net/ipv4/conf/all/promote_secondaries").strip() != "0"
    return False


def _restore(setting: Path) -> None:
    with suppress(OSError):
        setting.write_text("0")
