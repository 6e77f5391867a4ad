"""What help and Tab put first: the daily commands by task, and the usual way where a job can be done in several."""

from __future__ import annotations

from typing import Final


FIRST_SCREEN: Final = (
    ("Look", "status|constraint|stonith", "Show state; rules; fencing."),
    ("", "mon|events", "Watch live; see what happened."),
    ("", "describe NAME", "All about a resource or node."),
    ("", "resource logs NAME [-f]", "Show what a service printed."),
    ("Act", "resource start|stop|restart|cleanup NAME", "cleanup clears its failures."),
    ("", "resource move NAME NODE", "Move it to another node."),
    ("", "failback", "Move resources back home."),
    ("", "node standby|online NODE", "Empty a node; use it again."),
    ("", "maintenance on|off [NAME]", "Hands off the cluster or NAME."),
    ("", "cluster init|add|remove|rolling", "Create it; change its nodes."),
    ("Add", "", "resource create vip Address ip=10.0.0.100 --group web"),
    ("", "", "resource create nginx systemd:nginx --group web"),
    ("", "", "script run service id=web unit=nginx ip=10.0.0.100 (both, by a recipe)"),
    ("", "", "constraint location web prefers node1=100"),
    ("", "", "constraint order db then web; constraint colocation add web with db"),
    ("", "", "stonith create f1 fence_ipmilan pcmk_host_list=node1 ip=10.0.0.201 …"),
    ("Change", "resource|stonith update NAME KEY=VALUE", "Change a parameter."),
    ("", "resource|constraint|stonith delete NAME", "This also stops a resource."),
    ("", "configure edit; apply FILE", "In your editor; from a file."),
    ("", "undo", "Undo your last command."),
)
"""The help of the top: task, commands and text. People guess their other lines from it, so it has examples."""
TASKS: Final[dict[str, dict[str, tuple[str, ...]]]] = {
    "resource": {
        "Look": ("status", "why", "logs"),
        "Act": ("start", "stop", "move", "restart", "cleanup", "ban", "clear"),
        "Add": ("create",),
        "Change": ("update", "meta", "secret", "delete"),
    },
    "node": {
        "Look": ("show",),
        "Act": ("standby", "online", "fence"),
        "Add": ("cluster add",),
        "Change": ("attribute", "utilization", "cluster remove"),
    },
    "constraint": {"Look": ("list",), "Add": ("location", "colocation", "order"), "Change": ("delete",)},
    "stonith": {
        "Look": ("status", "test", "history", "config"),
        "Act": ("fence", "confirm"),
        "Add": ("create", "list", "describe"),
        "Change": ("update", "level", "delete"),
    },
    "configure": {
        "Look": ("show",),
        "Draft": ("edit", "preview", "commit", "undo"),
        "Add": ("primitive", "group", "location", "colocation", "order"),
        "Change": ("property", "delete"),
    },
    "cluster": {
        "Look": ("health", "quorum", "links"),
        "Act": ("rolling", "start", "stop", "run", "backup"),
        "Set up": ("init", "add", "remove", "replace", "import"),
    },
    "cib": {"Try": ("new", "use"), "Look": ("list", "diff", "preview"), "Finish": ("commit", "delete")},
    "maintenance": {"Act": ("on", "off", "action")},
    "history": {"Changes": ("log", "diff"), "Events": ("resource", "node", "failures", "outages", "fencings")},
    "ra": {"Look": ("info", "list", "classes", "providers"), "Check": ("validate",)},
    "script": {"Look": ("list", "show", "verify"), "Set up": ("run",)},
    "tools": {"Look": ("list",), "Set up": ("install", "remove")},
    "options": {"Look": ("show",), "Change": ("set", "save", "reset")},
}
"""Level -> task -> the daily commands; those of other levels have their whole path. The help has to fit one screen."""
_FIRST_WORDS: Final = (
    *("status", "mon", "describe", "failback", "undo", "resource", "node", "constraint", "stonith"),
    *("configure", "cluster", "maintenance", "events", "apply", "script", "help"),
)
"""The order of Tab at the top. At the bottom of a screen, the menu shows only the first five."""

WAYS: Final[dict[str, tuple[str, ...]]] = {
    "add a resource": ("resource create", "configure primitive"),
    "change a parameter": ("resource update", "resource param", "configure set"),
    "delete a resource": ("resource delete", "configure delete"),
    "list the fencing agents": ("stonith list", "ra list stonith"),
    "add a fencing device": ("stonith create", "configure primitive"),
    "prefer or avoid a node": ("constraint location", "configure location"),
    "keep resources together": ("constraint colocation", "configure colocation"),
    "order resources": ("constraint order", "configure order"),
    "delete a constraint": ("constraint delete", "configure delete"),
    "remove a node": ("cluster remove", "node delete"),
    "suspend resource management": ("maintenance on", "resource maintenance", "resource unmanage", "node maintenance"),
    "undo your last command": (
        *("undo", "configure undo", "configure refresh", "configure revert", "configure rollback", "cib reset"),
    ),
    "check the cluster": ("status", "cluster status", "check", "cluster health", "cluster readiness", "verify"),
    "load a configuration file": ("apply", "configure apply", "configure load", "cib import"),
    "fail back": ("failback", "resource failback", "node online --failback"),
}
"""Job -> the ways to do it. The first is the usual one, which help, hints and the manual teach."""
SYNONYMS: Final = {"pcs", "node fence-history", "stonith cleanup", "stonith disable", "stonith enable"}
"""Commands that repeat others, and are not of crmsh. Like aliases, Tab offers them only if nothing else fits."""
_ENDED_BY: Final = {
    "maintenance on": "maintenance off",
    "resource unmanage": "resource manage",
    "node maintenance": "node ready",
}
"""These are no alternatives to each other: each ends only what its own counterpart began."""
_BEGUN_BY: Final = {end: begin for begin, end in _ENDED_BY.items()}


def daily_words(level: str) -> tuple[str, ...]:
    """The words that Tab offers first at a level, in their order."""
    own = (name for names in TASKS.get(level, {}).values() for name in names if " " not in name)
    return tuple(own) if level else _FIRST_WORDS


def usual_for(path: str) -> str:
    """The command that is the usual way to do what this one does; empty if there is no other."""
    return next((ways[0] for ways in WAYS.values() if _BEGUN_BY.get(path, path) in ways[1:]), "")


def counterpart_text(path: str) -> str:
    """Names the command that ends this one, or that this one ends."""
    if path in _BEGUN_BY:
        return f"It ends `{_BEGUN_BY[path]}`."
    return f"`{_ENDED_BY[path]}` ends it." if path in _ENDED_BY and not usual_for(path) else ""


def ways_text(path: str) -> str:
    """For the help of a command: the usual way to do its job, or the other ways if it is the usual one."""
    said = [counterpart_text(path)]
    for job, (usual, *others) in WAYS.items():
        if path == usual:
            said.append(f"This is the usual way to {job}. Others: {', '.join(f'`{one}`' for one in others)}.")
        elif _BEGUN_BY.get(path, path) in others:
            said.append(f"The usual way to {job} is `{usual}`.")
        else:
            longer = (one for one in others if one.startswith(f"{path} "))
            said += [f"`{one}` is one way to {job}; the usual one is `{usual}`." for one in longer]
    return " ".join(filter(None, said))
