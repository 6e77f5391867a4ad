"""What one node's file says: a router for each sync group, and for each instance outside of one."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import ip_address
from typing import Final

import msgspec

from hashell.migration.account import Entry
from hashell.migration.keepalived.addresses import Member, address_of, announced, interfaces_below, route_of
from hashell.migration.keepalived.checks import Checks, Kind, Track
from hashell.migration.keepalived.routes import addresses_in, beside_others
from hashell.migration.keepalived.scripts import notify_params, user_of
from hashell.migration.keepalived.syntax import Statement
from hashelld.model.addresses.hosts import is_address


PRIORITY: Final = 100
OWNER: Final = 255
_ADVERT_MS: Final = 1_000
_ADVERTS, _ADVERTS_HIGHEST = 3, 100
"""So many adverts may be missed."""
INSTANCE, GROUP = "INSTANCE", "GROUP"


class Scripts(msgspec.Struct, frozen=True, kw_only=True):
    """The notify scripts of an instance or a sync group."""

    type: str
    name: str
    priority: int
    params: dict[str, str]


class Router(msgspec.Struct, frozen=True, kw_only=True):
    """What moves as one, in the view of one node."""

    name: str
    entry: Entry
    router_id: str
    priority: int
    master: Entry | None
    """Its line `state MASTER`. With it, a node wins among equal priorities at the start."""
    source: int = 0
    """The node's own address, as a number."""
    delay_ms: int | None
    """How long it waits before it takes over from a lower priority; None means that it never does."""
    members: tuple[Member, ...]
    tracks: tuple[Track, ...]
    scripts: tuple[Scripts, ...]
    """One for each instance, with or without commands; then that of the group."""


def routers_of(top: Statement, address: str) -> list[Router]:
    """The routers in the file of the node with this address, in their order; sync groups come first."""
    user = user_of(_settings(top).one("script_user"))
    checks = Checks(top, user)
    instances = {name: _instance(block, top, checks, user) for name, block in _named(top, "vrrp_instance").items()}
    groups = [_group(block, instances, checks, user) for block in _named(top, "vrrp_sync_group").values()]
    checks.name_unused()
    source = int(ip_address(address.partition("%")[0])) if is_address(address) else 0
    routers = (*filter(None, groups), *map(_as_owner, instances.values()))
    addresses = addresses_in(top, address)
    return [
        msgspec.structs.replace(router, source=source, members=tuple(beside_others(_once(router.members), addresses)))
        for router in routers
    ]


def master_down_ms(top: Statement) -> Iterator[int]:
    """How long each instance waits for a silent master: some adverts, and up to one more with a low priority."""
    usual = _settings(top).number("vrrp_down_timer_adverts", 1, _ADVERTS_HIGHEST) or _ADVERTS
    for block in top.all("vrrp_instance"):
        adverts = block.number("down_timer_adverts", 1, _ADVERTS_HIGHEST) or usual
        yield (adverts + 1) * (block.span_ms("advert_int") or _ADVERT_MS)


def _once(members: tuple[Member, ...]) -> tuple[Member, ...]:
    found: list[Member] = []
    for member in members:
        if any(other.params == member.params for other in found):
            member.entry.notice("it appears twice, and becomes one resource", warns=False)
        else:
            found.append(member)
    return tuple(found)


def _settings(top: Statement) -> Statement:
    return Statement((), top.entry, inner=top.items("global_defs"))


def _named(top: Statement, key: str) -> dict[str, Statement]:
    found: dict[str, Statement] = {}
    for block in top.all(key):
        if not block.value:
            block.entry.lose("it has no name, so it is lost")
        elif block.value in found:
            block.entry.lose(f"{key} {block.value}: there is one of this name already, so this one is lost: rename it")
        else:
            block.take()
            found[block.value] = block
    return found


def _instance(block: Statement, top: Statement, checks: Checks, user: str) -> Router:
    interface = block.word("interface")
    priority, master = _priority(block)
    members = tuple(_members(block, top, interface))
    links = {"" if block.has("dont_track_primary") else interface: block.entry}
    links |= {member.link: member.entry for member in members if member.link not in links}
    implied = [Track(check=checks.link(name), entry=entry, is_implied=True) for name, entry in links.items() if name]
    return Router(
        name=block.value,
        entry=block.entry,
        router_id="".join(line.value for line in block.all("virtual_router_id")),
        priority=priority,
        master=master,
        delay_ms=_delay_ms(block, is_master=master is not None or priority == OWNER),
        members=members,
        tracks=(*checks.tracks(block), *implied),
        scripts=(Scripts(type=INSTANCE, name=block.value, priority=priority, params=notify_params(block, user)),),
    )


def _members(block: Statement, top: Statement, interface: str) -> Iterator[Member]:
    lines = block.items("virtual_ipaddress", "virtual_ipaddress_excluded")
    default = None if interface else _settings(top).one("default_interface")
    if default is not None:
        default.take()
    below = interfaces_below(top)
    addresses = [address_of(line, default.value if default else interface, below) for line in lines]
    yield from (announced(one, block, _settings(top)) for one in addresses if one)
    yield from filter(None, [route_of(line, below) for line in block.items("virtual_routes")])


def _priority(block: Statement) -> tuple[int, Entry | None]:
    """The priority, and the line that makes the instance begin as MASTER."""
    state = block.one("state")
    master = state.entry if state is not None and state.value == "MASTER" else None
    if state is not None and state.value in {"MASTER", "BACKUP"}:
        state.ends_after(2)
        state.entry.ignore("it only decides between equal priorities")
    elif state is not None:
        state.entry.notice(f"'{state.value}' is neither MASTER nor BACKUP, so it counts as BACKUP")
    if master is not None and block.all("nopreempt", "preempt_delay"):
        master.carry()
    if master is not None and not block.all("priority"):
        master.notice(f"MASTER without a priority has {OWNER}, that of the address's owner", warns=False)
        return OWNER, master
    return block.number("priority", 1, OWNER) or PRIORITY, master


def _delay_ms(block: Statement, *, is_master: bool) -> int | None:
    if is_master:
        for ignored in block.all("nopreempt", "preempt_delay"):
            ignored.entry.notice(
                f"keepalived ignores it with state MASTER or priority {OWNER}: this node takes over at once",
                warns=False,
            )
    line = block.one("nopreempt", "preempt")
    if line is not None:
        line.ends_after(1)
        line.entry.ignore("" if line.key == "nopreempt" else "this is the default")
    if is_master:
        return 0
    if line is None or line.key == "preempt":
        return block.span_ms("preempt_delay") or 0
    line.entry.carry()
    for delay in block.all("preempt_delay"):
        delay.entry.notice("keepalived ignores it with nopreempt", warns=False)
    return None


def _as_owner(router: Router) -> Router:
    """No weight changes the priority of an address's owner."""
    if router.priority != OWNER:
        return router
    why = f"with priority {OWNER}; use a lower priority, or no weight"
    return msgspec.structs.replace(router, tracks=_unweighted(router.tracks, why, kept=(), is_owner=True))


def _unweighted(tracks: tuple[Track, ...], why: str, *, kept: tuple[Kind, ...], is_owner: bool) -> tuple[Track, ...]:
    """Where keepalived allows no weights, it drops most of these checks. Some count without their weight."""
    found = []
    for track in tracks:
        kind, name = track.key
        if not track.weight or kind in kept:
            found.append(track)
        elif (kind is Kind.FILE and track.weight == 1) or (kind is Kind.INTERFACE and not is_owner):
            track.entry.notice(
                f"{kind.value} {name}: it counts without its weight, as in keepalived {why}", warns=False
            )
            found.append(msgspec.structs.replace(track, weight=0))
        else:
            text = f"{kind.value} {name}: its weight can never move anything, and the check is left out"
            track.entry.notice(f"{text}: keepalived ignores it {why}", warns=False)
    return tuple(found)


def _group(block: Statement, instances: dict[str, Router], checks: Checks, user: str) -> Router | None:
    """One router of all instances of a sync group, which are taken out of `instances`."""
    parts = list(_parts(block, instances))
    if not parts:
        block.entry.notice(
            f"vrrp_sync_group {block.value}: it has no instance, so it is left out", whole=True, warns=False
        )
        return None
    if not block.has("sync_group_tracking_weight", "global_tracking"):
        why = "in a sync group without sync_group_tracking_weight"
        for at, part in enumerate(parts):
            tracks = _unweighted(part.tracks, why, kept=(Kind.PROCESS,), is_owner=False)
            parts[at] = msgspec.structs.replace(part, tracks=tracks)
    parts = [_as_owner(part) for part in parts]
    first, own = parts[0], checks.tracks(block)
    if any(part.priority == OWNER for part in parts):
        own = [msgspec.structs.replace(track, weight=0) for track in own]
    for part in parts[1:]:
        if part.priority != first.priority:
            part.entry.notice(f"vrrp_instance {part.name}: the sync group moves by the priority of {first.name}")
    delays = [part.delay_ms for part in parts]
    named = {track.key for track in own}
    group = Scripts(type=GROUP, name=block.value, priority=first.priority, params=notify_params(block, user))
    return msgspec.structs.replace(
        first,
        name=block.value,
        entry=block.entry,
        delay_ms=None if None in delays else max(delay or 0 for delay in delays),
        members=tuple(member for part in parts for member in part.members),
        tracks=(*own, *(track for track in _shared(parts) if not track.weight or track.key not in named)),
        scripts=(*(scripts for part in parts for scripts in part.scripts), group),
    )


def _parts(block: Statement, instances: dict[str, Router]) -> Iterator[Router]:
    for line in block.items("group"):
        for name in line.words:
            if name in instances:
                line.entry.carry()
                yield instances.pop(name)
            else:
                line.entry.notice(f"there is no vrrp_instance {name}, or it is in a sync group already")


def _shared(parts: list[Router]) -> Iterator[Track]:
    """One instance's fault is that of the group. But a node takes the group over only if all its instances want to."""
    weighted = [{track.key: track.weight for track in part.tracks if track.weight} for part in parts]
    for part in parts:
        for track in part.tracks:
            what = f"{track.check.kind.value} {track.check.name}"
            if not track.weight or (part is parts[0] and all(track.key in other for other in weighted)):
                yield track
            elif not all(track.key in other for other in weighted):
                text = "its weight can never move anything, as the other instances of the sync group do not follow"
                track.entry.notice(f"{what}: {text}. It is left out: track it in the sync group itself")
            elif track.weight != weighted[0][track.key]:
                track.entry.notice(f"{what}: the sync group moves by the weight in {parts[0].name}")
