"""The daemon's log in sentences, for people who read it as a file. Events without a sentence show their meaning."""

from __future__ import annotations

from typing import Final

from hashelld.core.effects import Level, Note
from hashelld.core.log import LEFT, LOST_STORES, MAINTENANCE
from hashelld.model.wording import capitalized


SENTENCES: Final = {
    "node.started": "hashelld has started.",
    "node.gap": "The daemon was blocked for {gap_ms} ms: it gives up the DC role and its orders.",
    "node.leaving": "This node is leaving the cluster: its resources move or stop first.",
    "node.kept": "{reason}.",
    "node.left": "This node has left the cluster.",
    "node.silent": "This node has not stopped its resources, and sends no more heartbeats so that it is fenced.",
    "node.store-failed": "The disk failed, so this node leaves the cluster: {reason}.",
    "peer.alive": "{peer} is up.",
    "peer.suspect": "The heartbeats of {peer} are late.",
    "peer.silent": "The daemon on {peer} does not run, but its host answers.",
    "peer.lost": "{peer} is lost: its heartbeats have stopped.",
    "peer.leaving": "{peer} is leaving the cluster.",
    "peer.left": "{peer} has left the cluster.",
    "peer.restarted": "{peer} has returned: its daemon has started again.",
    "peer.foreign": "{peer} has the store of another cluster, and cannot join.",
    "peer.foreign-key": "{peer} ({address}) uses another cluster key, and cannot join.",
    "peer.differs": "{peer} has other timings in its hashelld.toml, so the two cannot work together.",
    "peer.too-old": "The hashelld on {peer} is too old to work with this one: all nodes must run 0.5.0 first.",
    "network.cut-off": "This node is cut off from a network: {reason}.",
    "network.back": "The network on {interface} works again.",
    "claim.isolated": "{peer} is lost, and so is the gateway: this node gives {peer} the time to fence first.",
    "election.standing": "This node asks for votes to become DC.",
    "election.voted": "This node voted for {candidate} as DC.",
    "election.late": "No DC is elected yet: check disks, load and network, or choose longer timers.",
    "node.slow": "A write took {write_ms} ms, over a third of deadtime: use a faster disk, or longer timers.",
    "dc.elected": "This node is the DC now.",
    "dc.ended": "This node is no longer the DC: {reason}.",
    "dc.waits": "This takes too long: {reason}.",
    "dc.heard": "{dc} is the DC.",
    "dc.missed": "{dc} is no longer heard as the DC.",
    "quorum.lost": "This node has no quorum, and applies no-quorum-policy={policy}.",
    "claim.begun": "{peer} is lost: this node tries to continue alone.",
    "claim.confirmed": "{peer} counts as off ({by}): this node continues alone.",
    "claim.failed": "{peer} could not be fenced, so resources stay as they are: {reason}.",
    "claim.unqualified": "{peer} is lost and no ping node answers: this node does not take over.",
    "log.founded": "A new cluster was created.",
    "log.admission": "The remote node {peer} is added to the cluster.",
    "log.electorate": "The votes are now {votes}: {reason}.",
    "request.done": "{user} on {at}: {what}.",
    "primary.held": "{resource} is held on {peer}, where its primary was lost; see: hashell status.",
    "primary.found": "{resource} runs here as a primary with old data, although it is held; see: hashell status.",
    "primary.ended": "The former primary of {resource} does not run here any more.",
    "restart.continued": "The shell of {user} has not finished its restart ({what}), so the DC does.",
    "commit.acknowledged": "{user} on {at} committed {version}: {what}.",
    "ticket.changed": "{user} on {at}: {what}.",
    "ticket.ended": "The {what}.",
    "ticket.refused": "The change of ticket {ticket} was refused: {reason}.",
    "ticket.alone": "There is no DC, so this node itself gives up what needs {tickets}.",
    "join.done": "{peer} has joined the cluster.",
    "plan.made": "Transition {number} begins.",
    "plan.failed": "Planning has failed, so resources stay as they are: {reason}.",
    "plan.done": "Transition {number} is complete.",
    "plan.aborted": "Transition {number} was aborted: {reason}.",
    "takeover.begun": "{node} takes {service} over from {source}.",
    "takeover.done": "The takeover is complete: {service} runs on {node}.",
    "failback.begun": "{node} takes {service} back from {source}.",
    "failback.done": "The failback is complete: {service} runs on {node}.",
    "agent.said": "{resource} says: {text}",
    "agent.done": "The {operation} of {resource} took {duration_ms} ms.",
    "agent.failed": "The {operation} of {resource} failed with exit code {rc}.",
    "agent.callable": "The agent of {resource} can be run again.",
    "agent.awaits-dc": "The monitor of {resource} timed out while its commit waited for a DC, so it runs again.",
    "agent.tolerated": "The monitor of {resource} failed, and {reason}.",
    "agent.refused": "The {operation} of {resource} cannot be run: {reason}.",
    "watch.noticed": "{resource} is monitored at once: {reason}.",
    "address.duplicate": "Another machine has {address}, the address of {resource}: {hardware}.",
    "address.restored": "The address of {resource} was removed from its interface, and has been put back.",
    "watch.link-back": "{interface} works again, so {resource} may run here again.",
    "fence.requested": "{target} will be fenced: {reason}.",
    "fence.delayed": "{device} waits for {delay_ms} ms before it fences {node}.",
    "fence.called": "{device} is called: {operation} {node}.",
    "fence.device-failed": "{device} failed for {node}: {reason}.",
    "fence.done": "{target} counts as off ({by}).",
    "fence.called-off": "{target} will not be fenced after all: the reason has gone.",
    "fence.failed": "{target} could not be fenced: {reason}.",
    "io.exit": "hashelld exits with code {code}: {reason}.",
}
"""Event -> sentence. The names in braces are fields of the event."""


def sentence_of(note: Note, meaning: str) -> str:
    """What happened, for people. `meaning` is the event's line in the tables of events. No reason is left out."""
    if note.event == "peer.lost" and note.fields.get("is_off"):
        return f"{note.fields['peer']} is down."
    if note.event == "claim.confirmed" and note.fields.get("by") == MAINTENANCE:
        return f"{note.fields['peer']} has ended its daemon in maintenance: this node continues alone."
    if note.event == "claim.confirmed" and note.fields.get("by") == LEFT and note.level is Level.INFO:
        return f"This node continues without {note.fields['peer']}."
    if note.event == "claim.confirmed" and note.fields.get("by") in LOST_STORES:
        return f"{note.fields['peer']} has lost stored data: this node votes alone until both have the log."
    template = SENTENCES.get(note.event, "")
    try:
        text = template.format_map(note.fields)
    except KeyError:
        text = ""
    if not text:
        details = ", ".join(f"{name}: {value}" for name, value in note.fields.items())
        meaning = meaning or note.event
        return f"{capitalized(meaning)}{f' ({details})' if details else ''}."
    reason = note.fields.get("reason")
    return f"{text.removesuffix('.')}: {reason}." if reason and "{reason}" not in template else text
