"""`python -m hashell`."""

from __future__ import annotations

from hashell.entry import entry


entry()
