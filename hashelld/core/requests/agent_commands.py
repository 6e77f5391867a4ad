"""What agents ask with Pacemaker's commands: answers to queries, and requests for changes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

from hashelld.agents.shims.paf import LAGGING, WITHHELD
from hashelld.agents.shims.parse import understand
from hashelld.agents.shims.requests import (
    ERROR,
    NOT_FOUND,
    Ban,
    Fact,
    FixedAnswer,
    ForShell,
    Get,
    Place,
    Set,
    Tell,
)
from hashelld.answers.crm_attribute import OF_NODES, asked_value, configured_value, edits_of, no_owner, printed
from hashelld.answers.own_properties import OWN_NAMES, with_own
from hashelld.answers.resource_values import configured_resource
from hashelld.cib.crossing import Disturbance, crossing
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, apply
from hashelld.cib.moves import ban, move_edits
from hashelld.cib.numbers import node_numbers
from hashelld.cib.properties import MAINTENANCE, MANAGED_BY_DEFAULT, properties
from hashelld.cib.risks import risks
from hashelld.core.properties import counts_on_watchdogs
from hashelld.core.requests.unknown import nodes_of
from hashelld.model.agents.databases import LAGGING_SCORE
from hashelld.model.ids import NodeId, without_number
from hashelld.model.score import parse_score
from hashelld.model.secrecy.texts import masked_words
from hashelld.policy.placing.succession import is_paf
from hashelld.takeover.at_risk import is_any_at_risk
from hashelld.wire.client import AgentAsk, AgentTold, MakeCommit
from hashelld.wire.log import BY_TOOL, FOR_RESOURCE


if TYPE_CHECKING:
    from hashelld.core.machines import Machines


_RESOURCE_SHOWN_MAX: Final = 200
_DECIDE_FENCING: Final = frozenset({MAINTENANCE, MANAGED_BY_DEFAULT, "maintenance", "is-managed", "on-fail"})


class AgentCommands:
    """Turns the words of an agent's command into an answer, or into the request that carries out the change."""

    def __init__(self, machines: Machines) -> None:
        self._machines = machines
        self._commits = 0
        self._unread: dict[str, Set] = {}
        """The score that each instance of PAF has written, and not read again yet."""

    def resolve(self, ask: AgentAsk) -> AgentTold | MakeCommit | Get | Set:
        """The answer, the commit to make instead, or what is wanted of a transient attribute."""
        match understand(ask.words[:-1] if _correction(ask) else ask.words, ask.resource):
            case FixedAnswer(code=code, out=out, err=err):
                return AgentTold(code, out, err)
            case ForShell():
                return AgentTold(is_for_shell=True)
            case Set() | Ban() if self._machines.held.watches(ask.resource):
                return AgentTold()  # A former primary must rate neither itself nor the others.
            case Get() | Set() as wish:
                return self._of_value(ask, wish)
            case Tell(fact=fact, number=number):
                return self._tell(fact, number)
            case Ban(resource=resource, node=node):
                return self._ban(ask, resource, node)

    def _of_value(self, ask: AgentAsk, wish: Get | Set) -> AgentTold | MakeCommit | Get | Set:
        slot = wish.slot
        if slot.owner and slot.place in OF_NODES:
            node = self._node_named(slot.owner)
            if node is None:
                return AgentTold(NOT_FOUND, err=f"{ask.words[0]}: Could not map name={slot.owner} to a UUID\n")
            wish = msgspec.structs.replace(wish, slot=msgspec.structs.replace(slot, owner=node))
        if isinstance(wish, Set) and not ask.resource and (refusal := self._crossing(wish)):
            return AgentTold(ERROR, err=f"{ask.words[0]}: {refusal}\n")
        if slot.place is Place.STATUS:
            return wish
        # PAF reads a score until it finds what it has written. If the DC or a person has changed it meanwhile, or the
        # commit was lost with its DC, the monitor of a healthy primary would time out. The next one writes it again.
        unread = self._unread.pop(ask.resource, None)
        if isinstance(wish, Set):
            if is_paf(self._cib, without_number(ask.resource)):
                self._unread[ask.resource] = wish
            return self._set_corrected(ask, wish)
        if unread is not None and unread.slot == wish.slot:
            return _told(printed(ask.words[0], wish, unread.value, self._own))
        return self._get(ask.words[0], wish)

    def _node_named(self, name: str) -> NodeId | None:
        """Like Pacemaker, this ignores the case: pgsql writes the names of nodes in lower case."""
        nodes = self._machines.state.configured
        return NodeId(name) if name in nodes else next((one for one in nodes if one.lower() == name.lower()), None)

    @property
    def _own(self) -> NodeId:
        return self._machines.state.node

    @property
    def _cib(self) -> Cib:
        return self._machines.state.log.cib

    # Queries.

    def _get(self, program: str, wish: Get) -> AgentTold:
        cib, state = self._cib, self._machines.state
        if wish.slot.place is Place.CRM_CONFIG and wish.slot.name in OWN_NAMES:
            has_dc = self._machines.role.heard is not None
            has_watchdog = counts_on_watchdogs(cib, state.settings, state.electorate)
            cib = with_own(cib, state.settings.cluster_name, has_dc=has_dc, has_watchdog=has_watchdog)
        return _told(printed(program, wish, asked_value(cib, wish, self._own), self._own))

    def _tell(self, fact: Fact, number: str) -> AgentTold:
        lines = self._lines(fact, number)
        if not lines:
            return AgentTold(NOT_FOUND, err=f"crm_node: no node has the number {number}\n")
        return AgentTold(out="".join(f"{line}\n" for line in lines))

    def _lines(self, fact: Fact, number: str) -> list[str]:
        state = self._machines.state
        # PAF sets a score for each member, and waits until it can read it. An arbiter has no attributes.
        present = {self._own, *(one for one in state.membership.heard if self._cib.node(one) is not None)}
        numbers = node_numbers(self._cib, self._own, *sorted(present))
        # As in Pacemaker, the lists of members leave out remote nodes.
        full = {name: number for name, number in numbers.items() if not state.is_remote(name)}
        match fact:
            case Fact.NAME:
                return [self._own]
            case Fact.NUMBER:
                return [numbers[self._own]]
            case Fact.NAME_OF:
                return [name for name, known in numbers.items() if known == number]
            case Fact.LIST:
                return [f"{at} {name} {'member' if name in present else 'lost'}" for name, at in full.items()]
            case Fact.MEMBERS:
                return ["".join(f"{name} " for name in sorted(present & full.keys()))]
            case Fact.QUORUM:
                return [str(int(self._machines.role.heard is not None))]
            case Fact.MAP:
                return _cluster_map(self._machines.state.settings.cluster_name, full, number)

    # Changes.

    def _crossing(self, wish: Set) -> str:
        """A person's command must not cross a procedure. That of an agent may: it protects a resource."""
        slot = wish.slot
        if slot.place is Place.STATUS:
            change = Disturbance(attributes=((slot.owner or self._own, slot.name, wish.value),))
        else:
            change = Disturbance(edits=edits_of(self._cib, wish, self._own) or ())
        return crossing(self._cib, change, has_force=False)

    def _set_corrected(self, ask: AgentAsk, wish: Set) -> AgentTold | MakeCommit:
        if not _correction(ask):
            return self._set(ask, wish)
        old = parse_score(configured_value(self._cib, wish.slot, self._own) or "") or 0
        if _correction(ask) == LAGGING and old > 0:
            return self._set(ask, msgspec.structs.replace(wish, value=str(LAGGING_SCORE)))
        return AgentTold()

    def _set(self, ask: AgentAsk, wish: Set) -> AgentTold | MakeCommit:
        edits = edits_of(self._cib, wish, self._own)
        if edits is None:
            return _told(no_owner(ask.words[0], wish.slot))
        if edits and not ask.resource and not wish.is_exact:
            found = risks(self._cib, apply(self._cib, edits), is_pacemaker=False, is_tool=True)
            if new := next((one for one in found if one.is_objection), None):
                text = f"{new.message}: {new.hint}. To change it anyway, use hashell's own command with --force."
                return AgentTold(ERROR, err=f"{ask.words[0]}: {text}\n")
        if edits and not ask.resource and self._may_fence(wish, edits):
            return AgentTold(is_for_shell=True)
        return self._commit(ask, *edits) if edits else AgentTold()

    def _may_fence(self, wish: Set, edits: tuple[Edit, ...]) -> bool:
        """Might a person's command without --force get a node fenced? Only a plan tells, so the shell has to decide."""
        after = apply(self._cib, edits)
        is_deciding = wish.slot.name in _DECIDE_FENCING or not properties(self._cib).has_fencing
        return is_deciding and not wish.is_exact and is_any_at_risk(after, nodes_of(self._machines))

    def _ban(self, ask: AgentAsk, resource: str, node: str) -> AgentTold | MakeCommit:
        found = configured_resource(self._cib, resource)
        if found is None:
            return AgentTold(NOT_FOUND, err=f"crm_resource: Resource '{resource}' not found\n")
        at = self._node_named(node)
        if at is None:
            return AgentTold(NOT_FOUND, err=f"crm_resource: Node '{node}' not found\n")
        return self._commit(ask, *move_edits(self._cib, ban(found.id, at)))

    def _commit(self, ask: AgentAsk, *edits: Edit) -> AgentTold | MakeCommit:
        """Agents may use names that hashell does not know: the commit is forced."""
        if self._machines.state.log.is_empty:
            return AgentTold(ERROR, err=f"{ask.words[0]}: there is no configuration yet\n")
        self._commits += 1
        agent = FOR_RESOURCE + without_number(ask.resource)[:_RESOURCE_SHOWN_MAX] if ask.resource else ""
        return MakeCommit(
            id=f"{BY_TOOL}{self._own}-{self._machines.state.incarnation.token}-{self._commits}{agent}",
            base=self._machines.state.log.acknowledged,
            edits=edits,
            command=masked_words(ask.words),
            force=True,
        )


def _correction(ask: AgentAsk) -> str:
    """The word that the check of PAF's scores has added; empty if there is none."""
    return ask.words[-1] if ask.resource and ask.words[-1:] in ((WITHHELD,), (LAGGING,)) else ""


def _told(found: FixedAnswer) -> AgentTold:
    return AgentTold(found.code, found.out, found.err)


def _cluster_map(cluster: str, numbers: dict[NodeId, str], beginning: str) -> list[str]:
    """The lines of `corosync-cmapctl` whose keys begin like this."""
    lines = [f"totem.cluster_name (str) = {cluster}"]
    for name, number in numbers.items():
        node = f"nodelist.node.{number}"
        lines += [f"{node}.name (str) = {name}", f"{node}.nodeid (u32) = {number}"]
    return [line for line in lines if line.startswith(beginning)]
