"""Which part of the product may import which. Data for test_layers and test_start."""

from __future__ import annotations


ORDER: dict[str, tuple[tuple[str, ...], ...]] = {
    "hashell": (
        ("__main__", "familiar", "crm_commands"),
        ("entry",),
        ("main", "web", "generate"),
        ("api",),
        ("commands",),
        ("terminal",),
        ("compat",),
        ("demo",),
        ("run",),
        ("migration",),
        ("cluster",),
        ("status",),
        ("configuration",),
        ("planning",),
        ("session",),
        ("client",),
        ("grammar", "start"),
        ("views",),
        ("settings",),
        ("files", "refusals"),
        ("outcomes",),
        ("errors", "caller", "interrupts", "packaging", "distributions"),
        ("problems",),
    ),
    "hashelld": (
        ("__main__",),
        ("cli",),
        ("io",),
        ("config",),
        ("core",),
        ("forecast",),
        ("takeover", "answers"),
        ("agents", "policy"),
        ("wire",),
        ("cib",),
        ("model", "linux_only", "utf8"),
    ),
    "hashelld.core": (
        ("node",),
        ("messages", "own_beat"),
        ("requests", "shutdown"),
        ("machines",),
        ("networks",),
        ("self_check",),
        ("alerts", "attributes"),
        ("dc",),
        ("lrm", "slowness"),
        ("consensus",),
        ("clients", "fencing", "message_checks"),
        ("statuses", "clean_stops"),
        ("state",),
        ("off_nodes", "absences", "tickets", "watchdog_promises"),
        ("quorum", "membership", "incidents", "log_events", "log_sentences", "properties", "outbox", "repeats"),
        ("events", "effects", "settings", "log", "transition", "planning"),
        ("backoff", "earlier", "load", "numbering", "relations", "write_times"),
    ),
}
"""The files and folders of a package from top to bottom: each uses only what stands in a lower group.

`hashell` and `hashelld` themselves (version and docstring) import nothing; every part may import them.
"""

LIBRARY = (
    "hashelld.model",
    "hashelld.cib",
    "hashelld.wire",
    "hashelld.policy",
    "hashelld.agents",
    "hashelld.takeover",
    "hashelld.answers",
    "hashelld.forecast",
    "hashelld.config",
    "hashelld.io.addresses.duplicates",
    "hashelld.io.boot.starters",
    "hashelld.io.plans.effort",
    "hashelld.io.stored.copies",
    "hashelld.linux_only",
    "hashelld.utf8",
)
"""The parts of the daemon that the shell may use."""

ONLY_FOR_THE_SHELL = (
    "hashelld.cib.change",
    "hashelld.cib.containing",
    "hashelld.cib.dropped",
    "hashelld.cib.lang.bundle",
    "hashelld.cib.lang.lower",
    "hashelld.cib.lang.merging",
    "hashelld.cib.lang.objects",
    "hashelld.cib.lang.parse",
    "hashelld.cib.lang.resolving",
    "hashelld.cib.lang.rights",
    "hashelld.cib.new_names",
    "hashelld.cib.opening",
    "hashelld.cib.path",
    "hashelld.cib.removal",
    "hashelld.cib.renaming",
    "hashelld.cib.roles",
    "hashelld.cib.schema",
    "hashelld.cib.setting",
    "hashelld.cib.spelling",
    "hashelld.cib.upgrade",
    "hashelld.cib.verify.agents",
    "hashelld.cib.verify.devices",
    "hashelld.cib.verify.ignored",
    "hashelld.cib.xml.document",
    "hashelld.cib.xml.oldest",
    "hashelld.io.stored.copies",
    "hashelld.policy.action_text",
    "hashelld.policy.certainty",
    "hashelld.policy.explain",
    "hashelld.policy.explanation",
    "hashelld.policy.incident_text",
    "hashelld.policy.prospects",
    "hashelld.policy.whatif",
)
"""The parts of that library which the daemon does not load: nothing needs them while no shell runs."""

THIRD_PARTIES: dict[str, tuple[str, ...]] = {
    "msgspec": ("hashell", "hashelld"),
    "zmq": ("hashelld.io", "hashell.client"),
    "prompt_toolkit": ("hashell.terminal",),
    "pygments": ("hashell.terminal", "hashell.views"),
    "rich": ("hashell.terminal", "hashell.views"),
    "tomlkit": ("hashell.cluster.config_files",),
    "lxml": ("hashell.compat.pacemaker.xpath",),
    "tornado": ("hashell.web.server",),
}
"""Each library, and the parts that may import it."""

PURE = (
    "hashelld.model",
    "hashelld.cib",
    "hashelld.wire",
    "hashelld.policy",
    "hashelld.agents",
    "hashelld.takeover",
    "hashelld.answers",
    "hashelld.forecast",
    "hashelld.core",
)
"""Packages without IO: time, randomness and messages are arguments."""

TABLES = (
    "hashell.grammar.registry",
    "hashell.views.render",
    "hashell.compat.run",
    "hashell.compat.pcs.run",
    "hashell.generate.limits",
    "hashell.start",
)
"""The modules that may import by name: each has a table of commands or views, of which a run needs a single row.

The table of limits reads one constant of each part for the manual. `start` loads all modules for long commands.
"""
