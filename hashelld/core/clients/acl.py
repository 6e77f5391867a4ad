"""The one place that checks permissions: who may ask for what, and which parts of an answer they see.

Every kind of request needs exactly one permission. Changes of the configuration are checked edit by edit when the DC
orders them (`judged`). Every answer passes through `AclCheck.shown`, whatever its way, and loses there the secrets that
its user may not change.
"""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum
from typing import Final

import msgspec

from hashelld.cib.diagnostic import Diagnostic
from hashelld.cib.document import Cib, key_of
from hashelld.cib.edit import EditRefused
from hashelld.cib.properties import enforces_acls
from hashelld.cib.rights.fencing import RIGHT_TO_FENCE, fencing_tickets, may_fence_all
from hashelld.cib.rights.reading import visible
from hashelld.cib.rights.rules import READ_ALL, UNLIMITED, Access, Account, Rights, rights_of
from hashelld.cib.rights.secrets import has_stars, with_secrets
from hashelld.cib.rights.state import may_clean_up, may_fence, may_set_attribute, ticket_access
from hashelld.cib.rights.writing import permitted
from hashelld.core.clients.acl_filter import AclFilter
from hashelld.core.state import NodeState
from hashelld.model.ids import ResourceId
from hashelld.model.incident import Incident
from hashelld.model.resource import Bundle, Clone, Group, Primitive
from hashelld.wire.access_tokens import ListTokens, MakeToken, RevokeToken, UseToken
from hashelld.wire.client import (
    Acknowledge,
    AgentAsk,
    Answer,
    AskCommit,
    ChangeQuorum,
    Cleanup,
    FenceNode,
    ForceStart,
    GetCib,
    GetForecast,
    GetHistory,
    GetLog,
    GetStatus,
    HistoryIs,
    Isolate,
    MakeCommit,
    RecordCommand,
    Refused,
    Request,
    SetAttribute,
    SetTicket,
    StatusIs,
    Subscribe,
)
from hashelld.wire.features import FORECASTS
from hashelld.wire.log import Author


class Permission(Enum):
    """What a user with restricted access rights needs for a request."""

    READ = "read"
    """Any right to read: the access rights then decide what the answer contains."""
    WRITE = "write"
    """The right to write everything that it changes in the configuration."""
    OPERATE = "operate"
    """The right to write the part of the status section that it changes."""
    UNLIMITED = "unlimited"
    """Users with restricted access rights may not ask for this."""
    NONE = "none"
    """Every process that can open the socket may ask for this."""


PERMISSIONS: Final[dict[type, Permission]] = {
    GetCib: Permission.READ,
    GetStatus: Permission.READ,
    GetHistory: Permission.READ,
    Subscribe: Permission.READ,
    AskCommit: Permission.READ,
    MakeToken: Permission.READ,
    ListTokens: Permission.READ,
    RevokeToken: Permission.READ,
    UseToken: Permission.NONE,
    MakeCommit: Permission.WRITE,
    RecordCommand: Permission.OPERATE,
    Cleanup: Permission.OPERATE,
    Acknowledge: Permission.OPERATE,
    FenceNode: Permission.OPERATE,
    SetAttribute: Permission.OPERATE,
    SetTicket: Permission.OPERATE,
    AgentAsk: Permission.UNLIMITED,
    Isolate: Permission.UNLIMITED,
    GetForecast: Permission.UNLIMITED,
    GetLog: Permission.UNLIMITED,
    ChangeQuorum: Permission.UNLIMITED,
    ForceStart: Permission.UNLIMITED,
}
"""A kind of request that is missing here is refused to everybody."""

_CACHED_MAX: Final = 8
"""For so many users, the visible part of the configuration is kept until it changes."""


def rights_for(cib: Cib, author: Author) -> Rights:
    """What a user may do with this configuration, by the roles that it defines."""
    if author.only_reads:
        return rights_of(cib, Account(author.user, author.groups, only_reads=True)) if enforces_acls(cib) else READ_ALL
    if author.uid == 0 or author.is_trusted or not enforces_acls(cib):
        return UNLIMITED
    return rights_of(cib, Account(author.user, author.groups))


def judged(cib: Cib, author: Author, request: MakeCommit) -> MakeCommit:
    """The commit as it is to be applied to this configuration.

    `NotPermitted`, or `EditRefused` where it does not fit.
    """
    rights = rights_for(cib, author)
    if rights.is_unlimited:
        return request
    return msgspec.structs.replace(request, edits=permitted(cib, request.edits, rights))


def told_objections(before: Cib, after: Cib, author: Author, diagnostics: Sequence[Diagnostic]) -> tuple[str, ...]:
    """What is wrong with the result of a commit, without telling anything that the user may not see."""
    rights = rights_for(before, author)
    if rights.reads_all:
        return tuple(one.message for one in diagnostics)
    shown = {key_of(one) for one in visible(after, rights).objects}
    hidden = "the change would break something that you are not permitted to see"
    return tuple(dict.fromkeys(one.message if one.object in shown else hidden for one in diagnostics))


class AclCheck:
    """Checks every request and every answer of the shells, of this node and of others."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self._viewers: dict[tuple[str, tuple[str, ...]], AclFilter] = {}

    def refusal(self, author: Author, request: Request) -> Refused | None:
        """Why this user may not ask for this; None if the user may."""
        permission = PERMISSIONS.get(type(request))
        if permission is None or not author.user:
            return Refused("permission", "you are not permitted to do this")
        cib = self._state.log.cib
        rights = rights_for(cib, author)
        if rights.is_unlimited or permission is Permission.NONE:
            return None
        if rights.is_none:
            text = f"access rights are enforced (enable-acl), and user {author.user} has no role"
            return Refused("permission", text, ("root gives roles: configure acl_target USER ROLE",))
        if author.only_reads and permission is not Permission.READ:
            return Refused("permission", f"user {author.user} may only look: this needs root or the group haclient")
        if permission is Permission.WRITE and not rights.writes:  # The DC's answer would confirm a guessed secret.
            return Refused("permission", "you are not permitted to make this change", ("you may not write anything",))
        if permission is Permission.UNLIMITED:
            return Refused("permission", "access rights restrict you, and only unrestricted users may do this")
        if isinstance(request, RecordCommand) and rights.writes:
            return None
        return _operation_refusal(cib, rights, request) if permission is Permission.OPERATE else None

    def meant(self, author: Author, request: MakeCommit) -> MakeCommit | Refused:
        """The commit with the secrets for which this node has shown stars. So the DC, of any release, gets none."""
        if author.is_trusted or not has_stars(request.edits):
            return request
        log = self._state.log
        seen = self._filter(author, rights_for(log.cib, author)).visible(log.cib_at(request.base.serial) or log.cib)
        try:
            return msgspec.structs.replace(request, edits=with_secrets(seen, request.edits))
        except EditRefused as refusal:
            return Refused("invalid", str(refusal))

    def shown(self, author: Author, answer: Answer) -> Answer:
        """The answer, reduced to what this user may see."""
        cib = self._state.log.cib
        rights = rights_for(cib, author)
        if isinstance(answer, StatusIs) and not rights.is_unlimited:
            offered = {feature: peers for feature, peers in answer.lacked_by.items() if feature != FORECASTS}
            answer = msgspec.structs.replace(answer, may_change=rights.writes, lacked_by=offered, can_forecast=False)
        if isinstance(answer, HistoryIs) and answer.user and not rights.is_unlimited:
            answer = msgspec.structs.replace(answer, groups=author.groups)
        if isinstance(answer, StatusIs | HistoryIs) and answer.incidents and not rights.is_unlimited:
            answer = msgspec.structs.replace(answer, incidents=_without_output(answer.incidents))
        if rights.writes_all:
            self._viewers.pop((author.user, author.groups), None)
            return answer
        acl_filter = self._filter(author, rights)
        answer = acl_filter.shown(answer)
        if isinstance(answer, StatusIs):
            barred = tuple(node.id for node in acl_filter.visible(cib).nodes if not may_fence(cib, rights, node.id))
            return msgspec.structs.replace(answer, may_not_fence=barred)
        return answer

    def _filter(self, author: Author, rights: Rights) -> AclFilter:
        key = (author.user, author.groups)
        acl_filter = self._viewers.pop(key, None)
        if acl_filter is None or acl_filter.rights != rights:
            acl_filter = AclFilter(self._state, rights)
        self._viewers[key] = acl_filter
        while len(self._viewers) > _CACHED_MAX:
            del self._viewers[next(iter(self._viewers))]
        return acl_filter


def _without_output(incidents: tuple[Incident, ...]) -> tuple[Incident, ...]:
    """The output of agents is a part of the log, which only users without limits may read."""
    return tuple(msgspec.structs.replace(one, output=()) if one.output else one for one in incidents)


def _operation_refusal(cib: Cib, rights: Rights, request: Request) -> Refused | None:
    match request:
        case Cleanup(resource=resource, node=node):
            nodes = () if node is None else (node,)
            names = _primitives(cib) if resource is None else primitives_of(cib, resource)
            is_all = resource is not None or may_clean_up(rights, nodes, ())
            if is_all and may_clean_up(rights, nodes or tuple(one.id for one in cib.nodes), names):
                return None
            what = f"the status of {resource or 'all resources'} on {node or 'all nodes'}"
        case Acknowledge():
            return _operation_refusal(cib, rights, Cleanup())
        case SetAttribute(node=node, name=name):
            if may_set_attribute(rights, node, name):
                return None
            what = f"the attribute {name} in the status of {node}"
        case SetTicket(ticket=ticket):
            if ticket_access(rights, ticket) is Access.WRITE:
                return _fencing_refusal(cib, rights, request)
            what = f"the state of the ticket {ticket[:80]!r}"
        case FenceNode(node=node):
            if may_fence(cib, rights, node):
                return None
            what = f"both the configuration and the status of {node}"
        case _:
            what = "what this changes"
    return Refused("permission", f"this needs the right to write {what}, and you do not have it")


def _fencing_refusal(cib: Cib, rights: Rights, request: SetTicket) -> Refused | None:
    """To end the grant of a ticket, now or later, may get nodes fenced."""
    ends_grant = request.is_granted is False or request.is_cleanup or "expires" in request.attributes
    if ends_grant and request.ticket in fencing_tickets(cib) and not may_fence_all(cib, rights):
        return Refused("permission", f"the ticket has loss-policy=fence, so this needs {RIGHT_TO_FENCE}")
    return None


def primitives_of(cib: Cib, resource: ResourceId) -> tuple[ResourceId, ...]:
    """The resource itself, or the primitives that it contains."""
    found = cib.find(resource)
    match found:
        case Group():
            return found.members
        case Clone():
            return primitives_of(cib, found.child)
        case Bundle():
            return (resource,) if found.child is None else (resource, found.child)
        case _:
            return (resource,)


def _primitives(cib: Cib) -> tuple[ResourceId, ...]:
    return tuple(found.id for found in cib.resources if isinstance(found, Primitive))
