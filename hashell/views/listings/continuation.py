"""What may follow a line that ends in a backslash, for those who read such lines and those who write them."""

from __future__ import annotations

from typing import Final

from hashelld.model.pattern import pattern


NEW_STATEMENT: Final = pattern(
    r"\s*(?:(?:commit|quit|exit|bye|end|up|verify)\s*$"
    r"|(?:primitive|group|clone|ms|colocation|location|order|property|rsc_defaults|op_defaults|fencing_topology)\s+\S)"
)
"""Lines that only a new statement can have. A primitive also stands in a bundle."""


def may_begin_continuation(word: str) -> bool:
    """Can a continued line begin with this word? Not if it would be read as a comment, a prompt or a new statement."""
    is_prompt_or_comment = word.startswith(("#", ">")) or word.rstrip().endswith("#")
    return not (is_prompt_or_comment or NEW_STATEMENT.match(word) or NEW_STATEMENT.match(f"{word} x"))
