"""What msgspec raises for bytes that are not the value that was asked for."""

from __future__ import annotations

from typing import Final

import msgspec


UNDECODABLE: Final = (msgspec.MsgspecError, ValueError, OverflowError, RecursionError)
"""Its own errors are not all: text that is not UTF-8 is a `ValueError`, and deep nesting a `RecursionError`."""
