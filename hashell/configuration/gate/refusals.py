"""What the cluster would refuse, as far as its configuration and status tell. A dry run cannot ask the cluster."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell import files
from hashell.client.offline import OfflineClient
from hashell.client.pacemaker.refusals import VOTES
from hashell.refusals import error_of
from hashell.session.draft import edited
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashell.settings import PACEMAKER
from hashelld.cib.document import Cib
from hashelld.cib.properties import WATCHDOG_TIMEOUT, enforces_acls, properties
from hashelld.cib.resources import fencing_devices
from hashelld.model.duration import format_duration
from hashelld.takeover.coverage import Coverage
from hashelld.takeover.electorate import NotPossible, changed, check_remotes
from hashelld.takeover.watchdog import OWNED_BY_SBD
from hashelld.wire import client as wire


_NEED_QUORUM: Final = (wire.Cleanup, wire.ChangeQuorum, wire.SetTicket)
_NOT_PERMITTED: Final = "you are not permitted to make this change"
_NO_QUORUM: Final = wire.Refused(
    "no-quorum", "there is no DC with a quorum; 'hashell cluster health' shows what is missing"
)
Reason = str | wire.Refused
"""A refusal with the code that the cluster would give; a text alone has the code `invalid`."""


def refuse_impossible(session: Session, intent: Intent) -> None:
    """Raise `Refused` if the cluster would not take a change."""
    if (intent.edits or intent.requests) and (reason := next(_reasons(session, intent), "")):
        answer = wire.Refused("invalid", reason) if isinstance(reason, str) else reason
        request = _trial(session, intent) if intent.edits else intent.requests[0]
        raise error_of(answer, request, session.applied().cib)


def _reasons(session: Session, intent: Intent) -> Iterator[Reason]:
    client = session.client
    if not client.has_cluster:
        if intent.requests:
            what = "shadow" if session.shadow else "file"
            text = f"{client.name} is a {what}, not a cluster: this is not possible."
            yield wire.Refused("shadow" if session.shadow else "offline", text)
        yield from _of_file(session, intent)
        return
    status = session.status()
    if not status.may_change:
        yield wire.Refused("permission", _NOT_PERMITTED)
    if status.quorum == wire.HIDDEN_QUORUM:
        return
    if client.software.lower() == PACEMAKER:
        yield from _of_pacemaker(session, status, intent)
        return
    if intent.edits and status.dc is None:
        yield _NO_QUORUM
    before = session.applied().cib
    after = edited(before, intent.edits)
    yield from _of_rights(session, before, intent)
    yield from _of_nodes(status, before, after, intent.stops)
    yield from _of_watchdog(status, before, after, is_forced=session.options.force)
    for request in intent.requests:
        yield from _of_hashelld(session, status, request)


def _trial(session: Session, intent: Intent) -> wire.MakeCommit:
    return wire.MakeCommit(id="", base=session.applied().version, edits=intent.edits, force=session.options.force)


def _said(answer: wire.Answer | None) -> Iterator[wire.Refused]:
    if isinstance(answer, wire.Refused):
        yield answer


def _of_file(session: Session, intent: Intent) -> Iterator[Reason]:
    """A second client makes the commit, as far as the writing."""
    if intent.edits and isinstance(session.client, OfflineClient):
        with files.unwritten():
            answer = session.client.another().ask(_trial(session, intent))
        yield from _said(answer)


def _of_rights(session: Session, cib: Cib, intent: Intent) -> Iterator[Reason]:
    if intent.edits and enforces_acls(cib):
        from hashell.configuration.gate.rights import forbidden

        if texts := forbidden(session, intent.edits):
            yield wire.Refused("permission", _NOT_PERMITTED, tuple(texts))


def _of_nodes(status: wire.StatusIs, before: Cib, after: Cib, stops: tuple[str, ...]) -> Iterator[Reason]:
    arbiter = status.setup and status.setup.electorate.network_arbiter
    if arbiter and before.node(arbiter) is None and after.node(arbiter) is not None:
        yield f"{arbiter} is the arbiter: it votes and runs nothing, so it is not a node to configure"
    for view in status.nodes:
        node = view.node
        if view.is_remote or before.node(node) is None or after.node(node) is not None:
            continue
        if view.online and node not in stops:
            yield f"the node {node} cannot be deleted: it is in the cluster\n  first: cluster stop {node}"
        elif view.unclean:
            yield f"the node {node} cannot be deleted: it is not confirmed to be off\n  first: node fence {node}"


def _of_watchdog(status: wire.StatusIs, before: Cib, after: Cib, *, is_forced: bool) -> Iterator[Reason]:
    """The DC judges by its own hashelld.toml; this is by that of the node that answers."""
    values, wanted_ms = properties(after).values, properties(after).watchdog_timeout_ms
    value = values.given(WATCHDOG_TIMEOUT)
    if status.watchdog is None or wanted_ms <= 0 or value == properties(before).values.given(WATCHDOG_TIMEOUT):
        return
    setting = f"{values.name_in_use(WATCHDOG_TIMEOUT)}={value}"
    if not status.watchdog.timeout_ms and not is_forced:
        why = "hashelld.toml has no [watchdog]" if status.watchdog.mode == "off" else OWNED_BY_SBD
        text = f"{setting}, but {why}: nothing would reset a lost node"
        yield wire.Refused("objection", text)
    elif wanted_ms < 2 * status.watchdog.timeout_ms:
        timeout = format_duration(status.watchdog.timeout_ms)
        yield f"{setting} is below twice the watchdog's timeout ({timeout}): a lost node might still run"


def _of_hashelld(session: Session, status: wire.StatusIs, request: wire.Request) -> Iterator[Reason]:
    silent = {view.node for view in status.nodes if not view.online and not view.pending}
    heard = {status.node, *(view.node for view in status.nodes if view.node not in silent)}
    heard |= {link.node for link in status.links if link.presence == "alive"} - silent  # Such as the arbiter.
    if status.dc is None and isinstance(request, _NEED_QUORUM):
        yield _NO_QUORUM
    match request:
        case wire.ChangeQuorum() if status.setup is not None:
            try:
                check_remotes(request, status.quorum.remotes)
                changed(status.setup.electorate, request, heard)
            except NotPossible as refusal:
                yield str(refusal)
        case wire.Cleanup(node=node) | wire.SetAttribute(node=node) if node is not None and node not in heard:
            yield wire.Refused("unknown-node", f"node '{node}' is not online")
        case wire.FenceNode():
            yield from _of_fencing(session, status, request, is_heard=request.node in heard)
        case _:
            pass


def _of_fencing(
    session: Session, status: wire.StatusIs, request: wire.FenceNode, *, is_heard: bool
) -> Iterator[Reason]:
    node = request.node
    if node == status.quorum.arbiter:
        yield f"{node} is the arbiter: it runs no resources and need not be fenced"
    if request.confirm:
        if is_heard:
            yield f"{node} is alive: it cannot be confirmed off"
    elif status.dc is None:
        yield _NO_QUORUM
    elif len(status.nodes) == 1:
        yield "the only node of a cluster cannot be fenced"
    elif not properties(session.applied().cib).has_fencing:
        yield (
            "fencing is disabled (stonith-enabled=false): configure a device and enable fencing, or "
            f"power off {node} by hand and confirm it: node fence {node} --confirm"
        )
    elif status.pills.get(node) and (cover := Coverage(session.applied().cib, status).of(node)).is_unread:
        yield f"{cover.text}; {cover.advice}"


def _of_pacemaker(session: Session, status: wire.StatusIs, intent: Intent) -> Iterator[Reason]:
    from hashell.client.pacemaker.client import PacemakerClient
    from hashell.client.pacemaker.commit import refusal_of

    if intent.edits:
        yield from _said(refusal_of(intent.edits, has_quorum=status.quorum.has_quorum, is_forced=session.options.force))
        if isinstance(session.client, PacemakerClient):
            yield from _said(session.client.try_out(_trial(session, intent)))
    cib = session.applied().cib
    for request in intent.requests:
        if isinstance(request, wire.ChangeQuorum):
            yield wire.Refused("unsupported", VOTES)
        elif isinstance(request, wire.FenceNode) and not request.confirm:
            uncovered = (one.node for one in Coverage(cib, status).unfenceable())
            if not fencing_devices(cib) or request.node in uncovered:
                yield f"No fencing device can fence {request.node}. Configure one, or see: node fence --help"
