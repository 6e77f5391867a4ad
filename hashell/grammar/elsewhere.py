"""Commands that are searched at the wrong level, or by the name that another cluster shell has for them."""

from __future__ import annotations

from typing import Final

from hashell.grammar.registry import EVERYWHERE, LEVELS, commands_of, summaries


_CREATE: Final = ("script run service", "configure primitive")
_LOGS: Final = ("history resource", "history node", "events")
_OTHER_SHELLS: Final[dict[str, tuple[str, ...]]] = {
    # pcs and Pacemaker's tools.
    "resource add": _CREATE,
    "resource primitive": ("configure primitive",),
    "resource group": ("configure group",),
    "resource clone": ("configure clone",),
    "resource delete": ("configure delete",),
    "resource remove": ("configure delete",),
    "resource enable": ("resource start",),
    "resource disable": ("resource stop",),
    "resource show": ("resource status",),
    "resource config": ("configure show",),
    "resource update": ("resource param",),
    "resource describe": ("describe", "ra info"),
    "resource relocate": ("failback",),
    "resource debug-start": ("configure rsctest",),
    "node create": ("cluster add",),
    "node add": ("cluster add",),
    "node unstandby": ("node online",),
    "node unmaintenance": ("node ready",),
    "node list": ("node show",),
    "cluster create": ("cluster init",),
    "cluster setup": ("cluster init",),
    "cluster auth": ("cluster join",),
    "cib create": ("cib new",),
    "stonith": ("help fencing", "configure primitive"),
    "constraint": ("help constraints", "configure location"),
    "crm_mon": ("mon",),
    "cibadmin": ("configure show",),
    # crmsh.
    "corosync": ("cluster quorum", "cluster links", "cluster add"),
    "cibstatus": ("simulate",),
    "template": ("script list",),
    "assist": ("configure rsc_template", "configure colocation"),
    "site": ("cluster ticket",),
    "configure schema": ("configure upgrade",),
    "configure user": ("configure acl_target",),
    "cluster rename": ("cluster init",),
    "history detail": ("history log",),
    "history graph": ("simulate",),
    "history session": ("report",),
    "history setnodes": ("history node",),
    # kubectl.
    "create": _CREATE,
    "add": (*_CREATE, "cluster add"),
    "get": ("status", "configure show"),
    "resources": ("resource status",),
    "nodes": ("node show",),
    "logs": _LOGS,
    "explain": ("resource why", "ra info"),
    "inspect": ("describe",),
    "top": ("mon",),
    "watch": ("mon",),
    "drain": ("node standby",),
    "cordon": ("node standby",),
    "uncordon": ("node online",),
    "label": ("node attribute",),
    "rollout": ("cluster rolling", "undo"),
    # systemctl.
    "journalctl": _LOGS,
    "enable": ("resource start", "cluster enable"),
    "disable": ("resource stop", "cluster disable"),
    "reload": ("resource restart",),
    "is-active": ("resource status",),
    "list-units": ("status",),
    "reset-failed": ("resource cleanup",),
    "cat": ("configure show",),
}
"""Words of other programs, and what does the same here. A word without a level holds for every level."""


def elsewhere(word: str, level: str) -> list[str]:
    """The commands that may be meant by a word that this level does not know, as typed at the top."""
    return [*(_OTHER_SHELLS.get(f"{level} {word}".strip()) or _OTHER_SHELLS.get(word) or named(word))]


def named(word: str) -> list[str]:
    """The commands of all levels with this name."""
    return [f"{level} {word}".strip() for level in LEVELS if level != EVERYWHERE and word in summaries(level)]


def aliased(word: str) -> list[str]:
    """The commands of all levels that have this as another name. It imports all commands."""
    found = (one for level in LEVELS for one in commands_of(level).values() if word in one.aliases)
    return list(dict.fromkeys(one.path for one in found))


def is_foreign(word: str, level: str) -> bool:
    """Does another shell use this word in this level for something else than our command of that name at the top?"""
    meant = _OTHER_SHELLS.get(f"{level} {word}")
    return meant is not None and word not in meant


def topic_hint(word: str) -> str:
    """Where to read on about a word that is no command."""
    from hashell.grammar.topics import topic_of

    topic = topic_of(word)
    return "see: help" if topic is None else f"see: help {topic.name}"


def hint(word: str, level: str) -> str:
    """A suggestion for a word that this level does not know; empty if no other level has it."""
    found = elsewhere(word, level)
    return f"did you mean '{found[0]}'?" if len(found) == 1 else f"see: {', '.join(found)}" if found else ""
