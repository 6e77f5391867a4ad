"""What an error says to programs: each thing that is wrong, with its code and place.

`hashell.views.codes` lists the codes. The modules of the language are loaded only when there is a diagnostic.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

import msgspec


if TYPE_CHECKING:
    from hashelld.cib.diagnostic import Diagnostic


_WITHOUT_ID: Final = frozenset(
    {"property", "rsc_defaults", "op_defaults", "fencing_topology", "fencing-topology", "xml"}
)
"""The statements whose second word need not be an id."""


class Problem(msgspec.Struct, frozen=True, kw_only=True):
    """One thing that is wrong. `object` and `file` are empty, and `line` is 0, where they do not apply."""

    code: str
    object: str = ""
    file: str = ""
    line: int = 0
    text: str


def problems_of(diagnostics: Sequence[Diagnostic], text: str = "", file: str = "") -> tuple[Problem, ...]:
    """Diagnostics about a text as problems; of very many, the first ones. Only a text with a `file` has lines."""
    from hashelld.cib.diagnostic import all_rendered

    texts = all_rendered(diagnostics, _said)
    owners = _Owners(text if any(one.line and not one.object for one in diagnostics) else "")
    return tuple(
        Problem(
            code=one.code,
            object=_id_of(one.object) or owners.at(one.line),
            file=file if one.line else "",
            line=one.line if file else 0,
            text=said,
        )
        if said == _said(one)
        else Problem(code="more", text=said)
        for one, said in zip(diagnostics, texts, strict=False)
    )


def _said(diagnostic: Diagnostic) -> str:
    return f"{diagnostic.message}; {diagnostic.hint}" if diagnostic.hint else diagnostic.message


def _id_of(key: str) -> str:
    return key.removeprefix("node:").removeprefix("acl_target:")


class _Owners:
    """Which object each line of a text is about. A statement with a syntax error has no object, so its words count."""

    def __init__(self, text: str) -> None:
        from hashell.language.tokens import scan

        self._statements = [line.words for line in scan(text)[0] if line.words]
        self._starts = [words[0].line for words in self._statements]

    def at(self, line: int) -> str:
        from bisect import bisect_right

        from hashell.language.parse import KEYWORDS

        before = bisect_right(self._starts, line)
        words = self._statements[before - 1] if before else ()
        if len(words) < 2 or line > words[-1].line:
            return ""
        keyword, name = words[0].text.lower(), words[1].text
        if keyword == "node" and len(words) > 2 and (name.endswith(":") or name.startswith("$id=")):
            name = words[2].text  # The node's number comes first.
        return name.partition(":")[0] if keyword in KEYWORDS and keyword not in _WITHOUT_ID and "=" not in name else ""
