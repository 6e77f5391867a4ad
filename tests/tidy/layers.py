"""Which package may import which; the longest matching name counts. Data for test_layers.

`hashell` and `hashelld` themselves (version and docstring) import nothing; every package may import them.
"""

from __future__ import annotations

import msgspec


class Layer(msgspec.Struct, frozen=True):
    """`ours` are other packages or modules of the product, `third` are packages of third parties."""

    ours: tuple[str, ...] = ()
    third: tuple[str, ...] = ()


_SHARED = ("hashelld.model", "hashelld.cib", "hashelld.wire", "hashelld.policy")
_SHELL = (
    "hashell.errors",
    "hashell.outcomes",
    "hashell.reading",
    "hashell.grammar",
    "hashell.retry",
    "hashell.run",
    "hashell.draft",
    "hashell.options",
    "hashell.session",
    "hashell.settings",
    "hashell.client.port",
)
_PIECES = (
    "hashell.configuration",
    "hashell.planning",
    "hashell.status",
    "hashell.graphs",
    "hashell.cluster",
    "hashell.monitoring",
    "hashell.migration",
    "hashell.compat.pcs",
)
"""Modules that commands may use."""

LAYERS = {
    "hashelld": Layer(),
    "hashelld.model": Layer((), ("msgspec",)),
    "hashelld.cib": Layer(("hashelld.model",), ("msgspec",)),
    "hashelld.wire": Layer(("hashelld.model", "hashelld.cib"), ("msgspec",)),
    "hashelld.policy": Layer(("hashelld.model", "hashelld.cib"), ("msgspec",)),
    "hashelld.agents": Layer(("hashelld.model",), ("msgspec",)),
    "hashelld.agents.ocf.hashell": Layer(),
    "hashelld.core": Layer((*_SHARED, "hashelld.agents"), ("msgspec",)),
    "hashelld.config": Layer((*_SHARED, "hashelld.core.settings"), ("msgspec",)),
    "hashelld.io": Layer((*_SHARED, "hashelld.agents", "hashelld.core", "hashelld.config"), ("msgspec", "zmq")),
    "hashelld.cli": Layer((*_SHARED, "hashelld.core", "hashelld.config", "hashelld.io"), ("msgspec",)),
    "hashelld.__main__": Layer(("hashelld.cli",)),
    "hashell": Layer(),
    "hashell.errors": Layer(),
    "hashell.settings": Layer(("hashell.errors", "hashelld.model"), ("msgspec",)),
    "hashell.start": Layer((), ("msgspec",)),
    "hashell.reading": Layer(("hashell.errors", "hashelld.model")),
    "hashell.options": Layer((), ("msgspec",)),
    "hashell.draft": Layer((*_SHARED, "hashell.errors", "hashell.grammar"), ("msgspec",)),
    "hashell.outcomes": Layer(_SHARED, ("msgspec",)),
    "hashell.grammar": Layer((*_SHARED, *_SHELL), ("msgspec",)),
    "hashell.retry": Layer(("hashell.errors", "hashell.client.port", "hashelld.wire")),
    "hashell.run": Layer((*_SHARED, *_SHELL), ("msgspec",)),
    "hashell.session": Layer((*_SHARED, *_SHELL), ("msgspec",)),
    "hashell.configuration": Layer((*_SHARED, *_SHELL, *_PIECES, "hashelld.agents.outlet"), ("msgspec",)),
    "hashell.planning": Layer((*_SHARED, *_SHELL, *_PIECES), ("msgspec",)),
    "hashell.status": Layer((*_SHARED, *_SHELL, *_PIECES), ("msgspec",)),
    "hashell.graphs": Layer((*_SHARED, *_SHELL, *_PIECES), ("msgspec",)),
    "hashell.cluster": Layer((*_SHARED, *_SHELL, *_PIECES), ("msgspec",)),
    "hashell.monitoring": Layer((*_SHARED, *_SHELL, *_PIECES), ("msgspec",)),
    "hashell.migration": Layer((*_SHARED, *_SHELL, *_PIECES), ("msgspec",)),
    "hashell.migration.export": Layer((*_SHARED, *_SHELL, *_PIECES, "hashelld.config"), ("msgspec",)),
    "hashell.compat.pcs": Layer((*_SHARED, *_SHELL, *_PIECES, "hashell.compat.pacemaker.crm_mon_text"), ("msgspec",)),
    "hashell.commands": Layer((*_SHARED, *_SHELL, *_PIECES), ("msgspec",)),
    "hashell.commands.tools": Layer(
        (*_SHARED, *_SHELL, "hashell.compat.install", "hashell.compat.programs", "hashelld.agents.shims"),
        ("msgspec",),
    ),
    "hashell.client": Layer(
        (*_SHARED, "hashelld.agents", "hashell.errors", "hashell.reading", "hashell.grammar.scope"), ("msgspec", "zmq")
    ),
    "hashell.views": Layer((*_SHARED, "hashell.outcomes", "hashell.errors"), ("msgspec", "rich", "pygments")),
    "hashell.terminal": Layer((*_SHARED, *_SHELL, "hashell.views"), ("msgspec", "rich", "pygments", "prompt_toolkit")),
    "hashell.cluster.crash_test": Layer(
        (*_SHARED, *_SHELL, *_PIECES, "hashell.commands", "hashell.views"), ("msgspec",)
    ),
    "hashell.demo": Layer(
        (*_SHARED, *_SHELL, *_PIECES, "hashell.client", "hashell.commands", "hashell.views"), ("msgspec",)
    ),
    "hashell.compat.pacemaker": Layer(
        (*_SHARED, *_SHELL, *_PIECES, "hashell.client", "hashell.start", "hashelld.agents.shims"), ("msgspec",)
    ),
    "hashell.compat.crmsh": Layer(
        (*_SHARED, *_SHELL, *_PIECES, "hashell.client", "hashell.compat.pacemaker", "hashell.compat", "hashell.views"),
        ("msgspec",),
    ),
    "hashell.compat": Layer(
        (
            *_SHARED,
            *_SHELL,
            *_PIECES,
            "hashell.client",
            "hashell.compat.pacemaker",
            "hashell.start",
            "hashelld.agents.shims",
        ),
        ("msgspec",),
    ),
    "hashell.generate": Layer(
        ("hashell.grammar", "hashell.commands", "hashell.compat.pcs.table", "hashell.errors", "hashelld.model"),
        ("msgspec",),
    ),
    "hashell.cluster.init": Layer((*_SHARED, *_SHELL, *_PIECES, "hashell.views"), ("msgspec",)),
    "hashell.migration.live": Layer(
        (*_SHARED, *_SHELL, *_PIECES, "hashell.cluster.init", "hashell.views"), ("msgspec",)
    ),
    "hashell.packaging": Layer(),
    "hashell.web": Layer((*_SHARED, *_SHELL, *_PIECES, "hashell.views"), ("msgspec",)),
    "hashell.web.pages": Layer(
        (*_SHARED, *_SHELL, *_PIECES, "hashell.commands", "hashell.views", "hashell.web.values"), ("msgspec",)
    ),
    "hashell.web.server": Layer(
        (
            *_SHARED,
            *_SHELL,
            *_PIECES,
            "hashell.commands",
            "hashell.terminal.follow",
            "hashell.views",
            "hashell.web",
            "hashell.client",
        ),
        ("msgspec", "tornado"),
    ),
    "hashell.web.access": Layer((*_SHARED, *_SHELL, "hashell.client"), ("msgspec",)),
    "hashell.main": Layer(
        (
            *(*_SHARED, *_SHELL, *_PIECES),
            *("hashell.client", "hashell.commands", "hashell.start", "hashell.terminal", "hashell.views"),
        ),
        ("msgspec",),
    ),
    "hashell.__main__": Layer(("hashell.main",)),
}

ORDER: dict[str, tuple[tuple[str, ...], ...]] = {
    "hashelld.core": (
        ("node",),
        ("messages",),
        ("requests", "shutdown"),
        ("machines",),
        ("alerts",),
        ("dc",),
        ("lrm",),
        ("consensus",),
        ("clients", "fencing", "message_checks"),
        ("state",),
        ("quorum", "membership", "incidents", "log_events", "properties", "outbox"),
        ("events", "effects", "settings", "log", "transition"),
    ),
}
"""The files and folders of a package from top to bottom: each uses only what stands in a lower group."""

DEFERRED_IMPORTS = (
    "hashell.main",
    "hashell.start",
    "hashell.grammar.registry",
    "hashell.session",
    "hashell.draft",
    "hashell.client.offline",
    "hashell.client.offline_commit",
    "hashell.client.pacemaker.client",
    "hashell.client.pacemaker.find",
    "hashell.client.pacemaker.sent",
    "hashell.client.pacemaker.snapshot",
    "hashell.client.pacemaker.status",
)
"""Modules that may import inside functions: what a one-shot does not need is not loaded for it."""

PURE = ("hashelld.model", "hashelld.cib", "hashelld.wire", "hashelld.policy", "hashelld.agents", "hashelld.core")
"""Packages without IO: time, randomness and messages are arguments."""

PROGRAMS = "hashelld.agents.ocf.hashell"
"""Resource agents: executed, never imported."""
