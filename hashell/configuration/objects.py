"""Shared by several commands: find objects, compute edits, commit them and report the result."""

from __future__ import annotations

from collections.abc import Callable, Collection
from contextlib import suppress

from msgspec.structs import replace

from hashell.errors import NoSuch, Refused
from hashell.interrupts import uninterrupted
from hashell.outcomes import Message
from hashell.session.draft import Conflicted, Settled
from hashell.session.session import COMMIT_ATTEMPTS_MAX, Session
from hashell.settings import HASHELLD
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Edit, Put
from hashelld.model.ids import NodeId, Version
from hashelld.model.node import Node
from hashelld.model.resource import Resource, value_of, with_value


TRACE = "trace_ra"
UNCHANGED = "Nothing to change."


def resource_of(cib: Cib, name: str) -> Resource:
    """The configured resource with this name; raises `Refused` if there is none."""
    found = next((r for r in cib.resources if r.id == name), None)
    if found is None:
        raise NoSuch(f"There is no resource '{name}' in this configuration.", about=name)
    return found


def obstacles_to(session: Session, cib: Cib, name: str) -> list[str]:
    """A sentence for the resource, or each part of it, that this cluster never runs."""
    from hashelld.cib.unsupported import obstacles_in

    found = obstacles_in(cib, name) if session.client.software == HASHELLD else {}
    return [f"{part}: {text}" for part, text in found.items()]


def check_runnable(session: Session, cib: Cib, name: str) -> None:
    """Raise `Refused` if this cluster never runs a resource, or a part of it. --force overrides this."""
    if not session.options.force and (found := obstacles_to(session, cib, name)):
        raise Refused("\n".join((*found, "Nothing was done. Use --force to do it anyway.")))


def with_meta(cib: Cib, name: str, option: str, value: str | None) -> tuple[Edit, ...]:
    """The edit that sets a meta attribute (None: removes it); empty if nothing changes."""
    found = resource_of(cib, name)
    if value_of(found.meta, option) == value:
        return ()
    return (Put(replace(found, meta=with_value(found.meta, option, value))),)


def with_attribute(cib: Cib, node: NodeId, name: str, value: str | None) -> tuple[Edit, ...]:
    """The edit that sets a permanent node attribute (None: removes it); empty if nothing changes."""
    found = cib.node(node) or Node(id=node)
    if value_of(found.attributes, name) == value:
        return ()
    return (Put(replace(found, attributes=with_value(found.attributes, name, value))),)


def carry_out(session: Session, edits: tuple[Edit, ...], text: str, *, wait: bool = False) -> Message:
    """Commit edits at once and report it; with `wait`, return when they have taken effect.

    It also waits if there is nothing to commit: an earlier command may have asked for the same, and not be done.
    """
    is_waited_for = wait or (session.options.wait and not edits)
    if is_waited_for and session.client.has_cluster:
        session.running.before = session.status()
    if not edits:
        if is_waited_for:
            settle(session)
        return Message(text=UNCHANGED, data={"changed": False})
    settled = session.commit(edits)
    if wait:
        settle(session, settled.version)
    warnings = (settled.warning,) if settled.warning else ()
    return Message(text=text, data={"changed": True, "version": str(settled.version)}, warnings=warnings)


def commit_temporary(session: Session, edits: tuple[Edit, ...]) -> Message:
    """Commit edits that the command will wait for, and then `take_back`."""
    session.running.before = session.status()
    with uninterrupted():
        return carry_out(session, edits, "")


@uninterrupted()
def take_back(session: Session, edits_for: Callable[[Cib], tuple[Edit, ...]]) -> Settled:
    """End a temporary change. `edits_for` makes the edits from the latest configuration.

    Nothing is asked, even if this gets a node fenced: the user may be gone, and the change must not stay.
    """
    options = session.options
    session.options = replace(options, is_force_given=True, yes=True)
    try:
        for _attempt in range(COMMIT_ATTEMPTS_MAX):
            session.forget()
            with suppress(Conflicted):
                return session.commit(edits_for(session.applied().cib))
        raise Refused("Others keep changing the same objects.")
    finally:
        session.options = options


def delete_temporary(session: Session, names: Collection[str]) -> Settled:
    """Take back those of these constraints that still exist."""
    return take_back(session, lambda cib: tuple(Delete(one.id) for one in cib.constraints if one.id in names))


def settle(session: Session, version: Version | None = None) -> None:
    """Wait until the version is applied and has taken effect.

    For a file or a shadow there is nothing to wait for: no cluster carries it out.
    """
    if not session.client.has_cluster:
        return
    from hashell.planning.waiting.wait import settle

    settle(session, version)
