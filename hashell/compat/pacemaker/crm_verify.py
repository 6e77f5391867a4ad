"""`crm_verify`: whether a configuration is valid."""

from __future__ import annotations

from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.pacemaker.output import delivered
from hashell.compat.run import ERROR, INVALID, Answer, ToolFailed
from hashell.editing.checks.ignored import beyond_hashelld
from hashell.errors import Refused
from hashell.files import read_file
from hashelld.agents.shims.declared import WITH_H
from hashelld.agents.shims.declared_resource import OUTPUT
from hashelld.agents.shims.options import Command, Known, Options
from hashelld.answers.results import Reply
from hashelld.cib.diagnostic import Diagnostic
from hashelld.cib.document import Cib
from hashelld.cib.verify.configuration import verify
from hashelld.cib.xml.document import read_whole
from hashelld.cib.xml.tree import XmlRefused, read_tree


OPTIONS: Final = Known(
    flags=WITH_H | {"live": "--live-check -L", "pipe": "--xml-pipe -p"},
    valued={"file": "--xml-file -x", "text": "--xml-text -X", "format": "--output-as", "output": "--output-to"},
    commands=dict.fromkeys(("live", "file", "text", "pipe", ""), Command(("verbose", *OUTPUT))),
    not_offered={"--save-xml -S": "use cibadmin --query", "--text-fancy": "the text has only one form"},
    usual="",
)


def answer(cluster: Cluster, options: Options) -> Answer:
    """Check the applied configuration, or a given one. Only errors make it invalid; `-V` also prints warnings."""
    return delivered("crm_verify", options, lambda: _checked(cluster, options))


def _checked(cluster: Cluster, options: Options) -> Reply:
    if not any(name in options for name in ("live", "pipe", "file", "text")):
        raise ToolFailed(ERROR, "No configuration source specified.  Use --help for usage information.")
    try:
        found = verify(_given(cluster, options))
    except XmlRefused as refusal:
        return _invalid(f"error: {refusal.text}\n" if "verbose" in options else "")
    if "live" in options and "verbose" in options and _is_hashelld(cluster):
        found += beyond_hashelld(cluster.view().cib)
    listed = "".join(map(_line, found)) if "verbose" in options else ""
    return _invalid(listed) if any(one.is_error for one in found) else Reply(err=listed)


def _is_hashelld(cluster: Cluster) -> bool:
    return cluster.status() is not None and not cluster.view().is_of_pacemaker


def _given(cluster: Cluster, options: Options) -> Cib:
    if "live" in options:
        return cluster.view().cib
    text, path = options.value("text"), options.value("file")
    if text is None:
        text = _content("-" if path is None else path)
    return read_whole(read_tree(text))


def _content(path: str) -> str:
    try:
        return read_file(path)
    except Refused as refusal:
        raise ToolFailed(ERROR, f"Couldn't parse input file: {refusal}") from None


def _line(diagnostic: Diagnostic) -> str:
    owner = f"{diagnostic.object}: " if diagnostic.object else ""
    return f"{'error' if diagnostic.is_error else 'warning'}: {owner}{diagnostic.message}\n"


def _invalid(listed: str) -> Reply:
    more = "" if listed else "-V may provide more details\n"
    return Reply(err=f"{listed}crm_verify: Errors found during check: config not valid\n{more}", code=INVALID)
