"""Lines of crmsh in hashell's words, where the two differ."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from hashell.errors import Refused


Words = list[str]
INSTEAD: Final = {
    "corosync": "cluster quorum, cluster links, and cluster add or remove",
    "cibstatus": "simulate",
    "template": "script list",
    "assist": "configure",
    "configure schema": "configure upgrade",
    "configure template": "script list",
    "configure assist": "configure colocation and order",
    "configure cibstatus": "simulate",
    "cib cibstatus": "simulate",
    "cluster rename": "cluster init on new nodes: the name is part of the keys of a running cluster",
    "cluster geo_init": "one cluster for each site",
    "cluster geo_join": "one cluster for each site",
    "cluster geo_init_arbitrator": "cluster init --arbiter",
    "options colorscheme": "options set theme",
    "options check-frequency": "configure verify",
    "options check-mode": "configure verify",
    "options skill-level": "configure role and acl_target",
    "options manage-children": "resource meta",
    "options add-quotes": "quotes where a value has blanks",
}
"""What is not offered, with hashell's command to use instead."""


def translated(level: str, command: str, words: Words) -> Words:
    """The same command for hashell: its level, name and words. `Refused` if hashell has another way."""
    for key in (level, f"{level} {command}".strip()):
        if key in INSTEAD:
            raise Refused(f"{key} is not offered: use hashell {INSTEAD[key]}.")
    change = _CHANGES.get((level, command))
    given = [level, command, *words] if level else [command, *words]
    return given if change is None else change(words)


def _without(words: Words, *left_out: str) -> Words:
    return [word for word in words if word not in left_out]


def _moved(verb: str) -> Callable[[Words], Words]:
    """crmsh does not wait, and what moved the resource stays until it is cleared."""

    def change(words: Words) -> Words:
        name, *rest = _without(words, "force") or [""]
        nodes = [word for word in rest if not word.startswith("P")]
        span = [word for word in rest if word.startswith("P")]
        if not nodes and "force" not in words:
            raise Refused(f"No target node: {verb} requires either a target node or 'force'")
        keeps = ["--keep"] if verb == "move" and nodes else []
        return ["resource", verb, name, *nodes, *(["for", span[0]] if span else []), *keeps]

    return change


def _standby(words: Words) -> Words:
    """A lifetime: until the next reboot, or for ever."""
    passing = ["for", "reboot"] if "reboot" in words else []
    return ["node", "standby", *_without(words, "reboot", "forever"), *passing]


def _commit(words: Words) -> Words:
    return ["configure", "commit", *(["--force"] if "force" in words else [])]


def _load(words: Words) -> Words:
    return ["configure", "load", *(words[1:] if words[:1] == ["xml"] else words)]


def _save(words: Words) -> Words:
    return ["configure", "save", *([words[1], "xml", *words[2:]] if words[:1] == ["xml"] and words[1:] else words)]


def _cleanup(words: Words) -> Words:
    return ["resource", "cleanup", *_without(words, "force")]


def _refresh(words: Words) -> Words:
    return ["resource", "refresh", *_without(words, "force")]


def _maintenance(words: Words) -> Words:
    switch = {"true": "on", "false": "off"}
    return ["resource", "maintenance", *(switch.get(word, word) for word in words)]


def _ticket(words: Words) -> Words:
    return ["cluster", "ticket", *_without(words, "show")]


_CHANGES: Final[dict[tuple[str, str], Callable[[Words], Words]]] = {
    ("resource", "move"): _moved("move"),
    ("resource", "migrate"): _moved("move"),
    ("resource", "ban"): _moved("ban"),
    ("resource", "cleanup"): _cleanup,
    ("resource", "refresh"): _refresh,
    ("resource", "reprobe"): _refresh,
    ("resource", "maintenance"): _maintenance,
    ("node", "standby"): _standby,
    ("configure", "commit"): _commit,
    ("configure", "load"): _load,
    ("configure", "save"): _save,
    ("configure", "erase"): lambda words: ["configure", "erase", *(["--nodes"] if "nodes" in words else [])],
    ("configure", "upgrade"): lambda _words: ["configure", "upgrade"],
    ("configure", "ptest"): lambda _words: ["configure", "preview"],
    ("configure", "simulate"): lambda _words: ["configure", "preview"],
    ("site", "ticket"): _ticket,
}
