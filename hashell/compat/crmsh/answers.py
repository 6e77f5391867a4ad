"""What scripts read from crmsh: the status, where resources run, values, nodes and the configuration.

crmsh prints what Pacemaker's tools answer. On a Pacemaker cluster these are its own, otherwise those of
`hashell.compat.pacemaker`.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import Final

from hashell.client.variables import FILE
from hashell.compat.pacemaker.cluster import Cluster, LiveCluster
from hashell.compat.pacemaker.run import answered
from hashell.compat.run import ERROR, Answer
from hashell.configuration.objects import resource_of
from hashell.errors import Refused, Usage
from hashell.grammar.syntax import type_of
from hashell.session import Session
from hashelld.cib.document import Cib, Object
from hashelld.cib.lang.format import format_cib
from hashelld.cib.numbers import node_numbers
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.model.resource import value_of


Words = list[str]
LIMIT_S: Final = 30.0
STATUS: Final = {
    "bynode": "-n",
    "inactive": "-r",
    "ops": "-o",
    "timing": "-t",
    "failcounts": "-f",
    "verbose": "-V",
    "quiet": "-Q",
    "xml": "-X",
    "simple": "-s",
    "tickets": "-c",
    "noheaders": "-D",
    "detail": "-R",
    "brief": "-b",
    "full": "-ncrft",
}
"""The words of `crm status`, as options of crm_mon."""
_ORDER: Final = (
    ("node",),
    ("rsc_template",),
    ("primitive",),
    ("bundle",),
    ("group",),
    ("clone",),
    ("tag",),
    ("location", "colocation", "order"),
    ("rsc_ticket", "fencing_topology"),
    ("property",),
    ("rsc_defaults",),
    ("op_defaults",),
    ("role",),
    ("acl_target", "acl_group"),
)
"""The order of crmsh: by kind, then by id."""


def tool(session: Session, name: str, *words: str) -> Answer:
    """The answer of one of Pacemaker's commands."""
    if session.client.software == "Pacemaker" and not session.shadow:
        ended = session.programs.run((name, *words), timeout_s=LIMIT_S)
        return Answer(ended.out, ended.err, ERROR if ended.code is None else ended.code)
    cluster: Cluster = LiveCluster(session)
    shadow = session.shadows.file_of(session.shadow) if session.shadows is not None else ""
    if file := shadow or ("" if session.shadow else os.environ.get(FILE)):
        from hashell.compat.pacemaker.cib_file import CibFile

        cluster = CibFile(file, is_shadow=bool(shadow))
    return answered(cluster, name, words)


def _status(session: Session, words: Words) -> Answer:
    unknown = [word for word in words if word not in STATUS and not word.startswith("-")]
    if unknown:
        raise Usage(f"status: '{unknown[0]}' is not one of {', '.join(STATUS)}")
    found = tool(session, "crm_mon", "-1", *([STATUS.get(word, word) for word in words] or ["-r"]))
    return Answer(f"{found.out}\n" if found.out else "", found.err, int(found.code != 0))


def _places(session: Session, words: Words) -> Answer:
    if not words:
        return _short(tool(session, "crm_resource", "--list"))
    return _joined([tool(session, "crm_resource", "--locate", "--resource", name) for name in words])


def _located(session: Session, words: Words) -> Answer:
    if not words:
        raise Usage("resource.locate: Expected at least one resource as argument")
    return _places(session, words)


def _joined(answers: list[Answer]) -> Answer:
    """Several answers as one; the exit code tells whether all succeeded."""
    out, err = "".join(one.out for one in answers), "".join(one.err for one in answers)
    return Answer(out, err, int(any(one.code for one in answers)))


def _short(answer: Answer) -> Answer:
    return Answer(answer.out, answer.err, int(answer.code != 0))


def _operations(session: Session, words: Words) -> Answer:
    options = [part for option, word in zip(("-r", "-N"), words, strict=False) for part in (option, word)]
    return _short(tool(session, "crm_resource", "-O", *options))


def _scores(session: Session, _words: Words) -> Answer:
    return _short(tool(session, "crm_simulate", "-sL"))


def _resource_value(field: str) -> Callable[[Session, Words], Answer | None]:
    """`param web show port`: the bare value."""

    def show(session: Session, words: Words) -> Answer | None:
        if len(words) != 3 or words[1] not in ("show", "get"):
            return None
        name, _, wanted = words
        value = value_of(getattr(resource_of(session.cib(), name), field, ()), wanted)
        return Answer(err=f"Attribute '{wanted}' not found for '{name}'\n") if value is None else Answer(f"{value}\n")

    return show


def _node_value(field: str, scope: str) -> Callable[[Session, Words], Answer | None]:
    """`attribute node1 show standby`: in the form of crm_attribute."""

    def show(session: Session, words: Words) -> Answer | None:
        if len(words) != 3 or words[1] not in ("show", "get"):
            return None
        name, _, wanted = words
        value = _of_node(session, name, field, wanted)
        if value is None:
            return Answer(err="crm_attribute: Error performing operation: No such device or address\n", code=ERROR)
        return Answer(f"scope={scope}  name={wanted} value={value}\n")

    return show


def _of_node(session: Session, name: str, field: str, wanted: str) -> str | None:
    if field == "status":
        views = {str(view.node): view.status.attributes for view in session.view().nodes}
        return views.get(name, {}).get(wanted)
    node = session.cib().node(NodeId(name))
    return None if node is None else value_of(getattr(node, field), wanted)


def _fail_count(session: Session, words: Words) -> Answer | None:
    if len(words) != 3 or words[1] not in ("show", "get"):
        return None
    name, _, node = words
    resource_of(session.cib(), name)
    view = next((view for view in session.view().nodes if view.node == node), None)
    if view is None:
        raise Refused(f"resource.failcount: Node {node} not in this cluster")
    count = sum(one.count for one in view.status.failures if one.resource == name)
    return Answer(f"scope=status  name=fail-count-{name} value={'INFINITY' if count >= 1_000_000 else count}\n")


def _nodes(session: Session, words: Words) -> Answer:
    """`node1(1): member`, with the attributes below."""
    cib, views = session.cib(), {view.node: view for view in session.view().nodes}
    numbers = node_numbers(cib, *views)
    lines = []
    for name in sorted(numbers):
        if words and name not in words:
            continue
        view, node = views.get(name), cib.node(name)
        kind = "remote" if view is not None and view.is_remote else "member"
        number = "" if numbers[name] == name else f"({numbers[name]})"
        lines.append(f"{name}{number}: {kind}{'' if view is None or view.online else '(offline)'}")
        for found in () if node is None else node.attributes:
            pairs = " ".join(f"{one.name}={one.value}" for one in found.pairs)
            lines += [f"\t{pairs}"] if pairs else []
    return Answer("".join(f"{line}\n" for line in lines))


def _property(session: Session, words: Words) -> Answer | None:
    """The bare values of cluster properties, or their defaults."""
    names = [word for word in words if word not in ("-t", "--true")]
    if not names:
        return None
    from hashelld.cib.properties import properties

    values = [properties(session.as_tools_show(session.cib())).values.given_or_default(name) for name in names]
    missing = [name for name, value in zip(names, values, strict=True) if value is None]
    if missing and len(names) == len(words):
        raise Refused(f"configure.get_property: {missing[0]}: Property not set")
    return Answer("".join(f"{value or 'false'}\n" for value in values))


def _configuration(session: Session, words: Words) -> Answer | None:
    """All statements, in crmsh's order and with masked passwords."""
    if words:
        return None
    from hashell.grammar.secrecy import masked

    cib = masked(session.as_tools_show(session.cib()))
    return Answer(format_cib(Cib(tuple(sorted(cib.objects, key=_place))), None, is_brief=True))


def _place(item: Object) -> tuple[int, str]:
    kind = type_of(item)
    at = next((at for at, kinds in enumerate(_ORDER) if kind in kinds), len(_ORDER))
    return at, (item.number or item.id) if isinstance(item, Node) else item.id


ANSWERS: Final[dict[tuple[str, str], Callable[[Session, Words], Answer | None]]] = {
    ("", "status"): _status,
    ("resource", "status"): _places,
    ("resource", "show"): _places,
    ("resource", "list"): _places,
    ("resource", "locate"): _located,
    ("resource", "operations"): _operations,
    ("resource", "scores"): _scores,
    ("resource", "param"): _resource_value("params"),
    ("resource", "meta"): _resource_value("meta"),
    ("resource", "utilization"): _resource_value("utilization"),
    ("resource", "failcount"): _fail_count,
    ("node", "show"): _nodes,
    ("node", "list"): _nodes,
    ("node", "status"): _nodes,
    ("node", "attribute"): _node_value("attributes", "nodes"),
    ("node", "utilization"): _node_value("utilization", "nodes"),
    ("node", "status-attr"): _node_value("status", "status"),
    ("configure", "get-property"): _property,
    ("configure", "get_property"): _property,
    ("configure", "show"): _configuration,
}
"""None from a function: hashell's own command answers."""
