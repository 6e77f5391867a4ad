"""Commands that are searched at the wrong level, or by the name that another cluster shell has for them."""

from __future__ import annotations

from typing import Final

from hashell.grammar.registry import EVERYWHERE, LEVELS, commands_of, summaries


SUBJECTS: Final = {"resource": "status", "node": "show", "constraint": "delete", "stonith": "config"}
"""The levels that have one kind of thing, each with a command that knows their names."""
_VERBS: Final = dict.fromkeys(("add", "new"), "create") | dict.fromkeys(("rm", "remove", "del"), "delete")
_SAME: Final[dict[str, tuple[str, ...]]] = {
    # The verbs that all subjects have.
    "create": ("resource create", "stonith create"),
    "update": ("stonith update", "resource update"),
    "delete": ("stonith delete", "resource delete", "constraint delete", "node delete", "configure delete"),
    "edit": ("configure edit",),
    "node create": ("cluster add",),
    "node config": ("node show",),
    "constraint update": ("configure edit",),
    "cib create": ("cib new",),
    # pcs and crmsh.
    "resource primitive": ("configure primitive",),
    "resource config": ("configure show",),
    "resource describe": ("describe", "ra info"),
    "unstandby": ("node online",),
    "unmaintenance": ("node ready",),
    "cluster standby": ("node standby",),
    "cluster unstandby": ("node online",),
    **dict.fromkeys(("failover", "switchover", "migrate"), ("resource move",)),
    # kubectl.
    "get": ("status", "resource status", "node show", "configure show"),
    "explain": ("resource why", "ra info"),
    "inspect": ("describe",),
    **dict.fromkeys(("drain", "cordon"), ("node standby",)),
    "uncordon": ("node online",),
    # systemctl and git.
    **dict.fromkeys(("logs", "journalctl"), ("resource logs", "history node", "events")),
    "enable": ("resource start", "cluster enable"),
    "disable": ("resource stop", "cluster disable"),
    "reload": ("resource restart",),
    "list-units": ("status",),
    "reset-failed": ("resource cleanup",),
    "cat": ("configure show",),
    "revert": ("undo",),
    "diff": ("configure diff", "history diff"),
}
"""Other words, and what does the same here with the same arguments: the first command that takes them."""
_RELATED: Final[dict[str, tuple[str, ...]]] = {
    # pcs and Pacemaker's tools.
    "node update": ("node attribute",),
    "cluster create": ("cluster init",),
    "constraint create": ("constraint location", "constraint colocation", "constraint order"),
    "stonith off": ("stonith disable", "stonith fence"),
    **dict.fromkeys(("crm_mon", "top", "watch"), ("mon",)),
    "cibadmin": ("configure show",),
    # crmsh.
    "corosync": ("cluster quorum", "cluster links", "cluster add"),
    **dict.fromkeys(("cibstatus", "history graph"), ("simulate",)),
    "template": ("script list",),
    "assist": ("configure rsc_template", "configure colocation"),
    "site": ("cluster ticket",),
    "configure schema": ("configure upgrade",),
    "configure user": ("configure acl_target",),
    "cluster rename": ("cluster init",),
    "history detail": ("history log",),
    "history session": ("report",),
    "history setnodes": ("history node",),
    # kubectl and systemctl.
    "is-active": ("resource locate",),
    "resources": ("resource status",),
    "nodes": ("node show",),
    "label": ("node attribute",),
    "rollout": ("cluster rolling", "undo"),
    "off": ("resource stop", "maintenance off"),
    "reboot": ("cluster rolling", "node fence"),
}
"""The same for commands that take other arguments, or do only something similar."""
_OTHER_SHELLS: Final = _SAME | _RELATED


def elsewhere(word: str, level: str) -> list[str]:
    """The commands that may be meant by a word that this level does not know, as typed at the top."""
    return same_as(word, level) or [*(_OTHER_SHELLS.get(_key(word, level)) or named(word))]


def same_as(word: str, level: str) -> list[str]:
    """The commands that do what this word does in this level, with the same arguments."""
    key = _key(word, level)
    return [path for path in _SAME.get(key, ()) if key.startswith(level) or path.startswith(f"{level} ")]


def namesakes(word: str, level: str) -> list[str]:
    """The commands that do this in other levels, unless other programs mean something else by the word."""
    return [] if _key(word, level) in _RELATED else elsewhere(word, level)


def _key(word: str, level: str) -> str:
    verb = _VERBS.get(word, word)
    return f"{level} {verb}" if f"{level} {verb}" in _OTHER_SHELLS else verb


def named(word: str) -> list[str]:
    """The commands with this name. `constraint` and `stonith` mostly repeat other levels, and so come into it last."""
    levels = [level for level in LEVELS if level != EVERYWHERE and word in summaries(level)]
    return [f"{level} {word}".strip() for level in [one for one in levels if not LEVELS[one].alone] or levels]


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
    if found and level in SUBJECTS and _key(word, level) not in _OTHER_SHELLS:
        return f"see: help {level}"  # A command that only has the same name is about something else.
    return f"did you mean '{found[0]}'?" if len(found) == 1 else f"see: {', '.join(found)}" if found else ""
