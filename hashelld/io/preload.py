"""Loads what the library imports only when it needs it, for the sake of the shell's short commands.

The daemon must not do that. It runs on while its files are updated, and would mix the code of two versions. And an
import reads the disk, for which the loop must never wait.
"""

from __future__ import annotations

import difflib  # noqa: F401
import hashlib  # noqa: F401

import hashelld.model.typography
import hashelld.policy.dates  # noqa: F401
