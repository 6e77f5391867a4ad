"""Data for test_layers and test_start. Which part may import which stands in pyproject.toml, for import-linter."""

from __future__ import annotations


ONLY_FOR_THE_SHELL = (
    "hashelld.cib.rights.shortcuts",
    "hashelld.cib.xml.document",
    "hashelld.io.stored.copies",
)
"""The parts of the daemon's library which it does not load: nothing needs them while no shell runs."""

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
