"""`--output-as` and `--output-to`: an answer as text or XML, on standard output or in a file."""

from __future__ import annotations

from collections.abc import Callable

from hashell.compat.run import ERROR, Answer, ToolFailed
from hashell.files import NotWritten, write_file
from hashelld.agents.shims.options import Options
from hashelld.answers.results import Reply, is_xml, result_of
from hashelld.model.controls import clean


def delivered(program: str, options: Options, work: Callable[[], Reply]) -> Answer:
    """Do the work, and give its reply the form that the options ask for. In XML, a failure is part of the result."""
    as_xml, path = is_xml(options), options.value("output") or "-"
    if path != "-":
        write_output(path, "")  # A file that cannot be written must stop the command before it changes anything.
    try:
        reply = work()
    except ToolFailed as failure:
        reply = Reply(err=f"{program}: {failure}\n", code=failure.code)
    out = result_of(program, reply.elements, reply.code, reply.err) if as_xml else reply.text
    if path != "-":
        write_output(path, clean(out))
    return Answer(out if path == "-" else "", "" if as_xml else reply.err, reply.code)


def write_output(path: str, text: str) -> None:
    """Write the file that an option names."""
    try:
        write_file(path, text)
    except NotWritten as failure:
        raise ToolFailed(ERROR, f"{path}: {failure.reason}") from None
