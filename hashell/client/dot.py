"""Write a graph to a file, in the format that its name ends in, or return it as text."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from hashell.client.output import output_of
from hashell.errors import Refused, Usage
from hashell.files import write_file
from hashell.views.graphs.drawing import Drawing, to_dot
from hashell.views.redaction.typed import without_controls
from hashelld.model.secrecy.values import masked


STANDARD: Final = "-"
DOT_TIMEOUT_S: Final = 120


def draw(drawing: Drawing, path: str) -> str:
    """Write a graph to `path`, which ends in .txt, .dot or .svg (needs graphviz). For `-`, return the text."""
    if path == STANDARD:
        return drawing.text
    drawing = without_controls(masked(drawing))
    match Path(path).suffix.lower():
        case ".txt":
            write_file(path, drawing.text)
        case ".dot" | ".gv":
            write_file(path, to_dot(drawing))
        case ".svg":
            write_file(path, _svg(drawing))
        case _:
            raise Usage(f"{path}: the name must end in .svg, .dot or .txt; - prints text")
    return ""


def _svg(drawing: Drawing) -> str:
    try:
        done = output_of(("dot", "-Tsvg"), text=to_dot(drawing), timeout_s=DOT_TIMEOUT_S)
    except FileNotFoundError:
        raise Refused(
            "graphviz is not installed, and a .svg file needs it: install the package graphviz, "
            "or write a .dot or .txt file"
        ) from None
    except OSError as error:
        raise Refused(f"dot cannot be started ({error.strerror}): write a .dot or .txt file") from None
    if done.code is None:
        raise Refused(f"{done.err}: write a .dot or .txt file")
    if done.code:
        raise Refused(f"dot failed: {done.err.strip() or done.code}")
    return done.out
