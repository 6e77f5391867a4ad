"""What scripts read from crmsh: the status, where resources run, values, nodes and the configuration.

crmsh prints what Pacemaker's tools answer. On a Pacemaker cluster these are its own, otherwise those of
`hashell.compat.pacemaker`.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import Final

from hashell.client.variables import FILE
from hashell.compat.crmsh.declared import Call, Reply
from hashell.compat.pacemaker.cluster import Cluster, LiveCluster
from hashell.compat.pacemaker.run import answered
from hashell.compat.run import ERROR, Answer
from hashell.configuration.masking import shown
from hashell.configuration.objects import resource_of
from hashell.errors import NoSuch, Refused, Usage
from hashell.grammar.syntax import type_of
from hashell.language.format import format_cib
from hashell.session.session import Session
from hashelld.cib.diagnostic import suggest
from hashelld.cib.document import Cib, Object
from hashelld.cib.numbers import node_numbers
from hashelld.cib.resources import members_of
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.node import Node
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Primitive, pairs_of, value_of
from hashelld.model.secrecy.texts import masked_value


LIMIT_S: Final = 30.0
STATUS: Final = {
    "bynode": "-n",
    "inactive": "-r",
    "ops": "-o",
    "timing": "-t",
    "failcounts": "-f",
    "verbose": "-V",
    "quiet": "-Q",
    "html": "--output-as=html",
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


def status(session: Session, call: Call) -> Answer:
    """What crm_mon prints. It also takes its options."""
    unknown = [word for word in call.names if word not in STATUS and not word.startswith("-")]
    if unknown:
        raise Usage(f"status: '{unknown[0]}' is not one of {', '.join(STATUS)}")
    found = tool(session, "crm_mon", "-1", *([STATUS.get(word, word) for word in call.names] or ["-r"]))
    return Answer(f"{found.out}\n" if found.out else "", found.err, int(found.code != 0))


def places(session: Session, call: Call) -> Answer:
    """Where the named resources run, or the list of all."""
    if not call.names:
        return _short(tool(session, "crm_resource", "--list"))
    return _joined([tool(session, "crm_resource", "--locate", "--resource", name) for name in call.names])


def located(session: Session, call: Call) -> Answer:
    """Where the named resources run."""
    if not call.names:
        raise Usage("resource.locate: Expected at least one resource as argument")
    return places(session, call)


def _joined(answers: list[Answer]) -> Answer:
    """Several answers as one; the exit code tells whether all succeeded."""
    out, err = "".join(one.out for one in answers), "".join(one.err for one in answers)
    return Answer(out, err, int(any(one.code for one in answers)))


def _short(answer: Answer) -> Answer:
    return Answer(answer.out, answer.err, int(answer.code != 0))


def operations(session: Session, call: Call) -> Answer:
    """The active operations, also of one resource on one node."""
    options = [part for option, word in zip(("-r", "-N"), call.names, strict=False) for part in (option, word)]
    return _short(tool(session, "crm_resource", "-O", *options))


def scores(session: Session, call: Call) -> Answer | None:
    """The scores of all resources."""
    return None if call.names else _short(tool(session, "crm_simulate", "-sL"))


def ticket(session: Session, call: Call) -> Reply:
    """`site ticket ACTION TICKET`."""
    action, name = [*call.names, "", ""][:2]
    asked = {"show": ("-G", "granted"), "time": ("-G", "last-granted"), "delete": ("-D", "granted")}.get(action)
    if asked is None or not name:
        return None
    found = _short(tool(session, "crm_ticket", "-t", name, *asked, *(["--force"] if session.options.force else [])))
    if action != "show" or found.code:
        return found
    return Answer(f"ticket {name} is {'granted' if found.out.strip() == 'true' else 'revoked'}\n")


def resource_value(field: str) -> Callable[[Session, Call], Answer | None]:
    """`param web show port`: the bare value. To delete a value that is not set is no error."""

    def show(session: Session, call: Call) -> Answer | None:
        if len(call.names) != 3 or call.names[1] not in ("show", "get", "delete"):
            return None
        name, verb, wanted = call.names
        sets = getattr(resource_of(shown(session, session.cib()), name), field, ())
        if verb == "delete" and any(pair.name == wanted for pair in pairs_of(sets)):
            return None
        value = value_of(sets, wanted)
        return Answer(err=f"Attribute '{wanted}' not found for '{name}'\n") if value is None else Answer(f"{value}\n")

    return show


def node_value(field: str, scope: str) -> Callable[[Session, Call], Answer | None]:
    """`attribute node1 show standby`: in the form of crm_attribute. To delete a value that is not set is no error."""

    def show(session: Session, call: Call) -> Answer | None:
        if len(call.names) != 3 or call.names[1] not in ("show", "get", "delete"):
            return None
        name, verb, wanted = call.names
        value = _of_node(session, name, field, wanted)
        if verb == "delete":
            return Answer() if value is None and name in session.node_names() else None
        if value is None:
            return Answer(err="crm_attribute: Error performing operation: No such device or address\n", code=ERROR)
        value = value if session.options.shows_secrets else masked_value(wanted, value)
        return Answer(f"scope={scope}  name={wanted} value={value}\n")

    return show


def _of_node(session: Session, name: str, field: str, wanted: str) -> str | None:
    if field == "status":
        views = {str(view.node): view.status.attributes for view in session.view().nodes}
        return views.get(name, {}).get(wanted)
    node = session.cib().node(NodeId(name))
    return None if node is None else value_of(getattr(node, field), wanted)


def fail_count(session: Session, call: Call) -> Answer | None:
    """`failcount web show node1`: in the form of crm_failcount."""
    if len(call.names) != 3 or call.names[1] not in ("show", "get"):
        return None
    name, _, node = call.names
    resource_of(session.cib(), name)
    view = next((view for view in session.view().nodes if view.node == node), None)
    if view is None:
        raise Refused(f"resource.failcount: Node {node} not in this cluster")
    wanted = {name, *members_of(session.cib(), ResourceId(name))}
    count = sum(one.count for one in view.status.failures if without_number(one.resource) in wanted)
    return Answer(f"scope=status  name=fail-count-{name} value={'INFINITY' if count >= 1_000_000 else count}\n")


def nodes(session: Session, call: Call) -> Answer:
    """`node1(1): member`, with the attributes below."""
    cib, views = shown(session, session.cib()), {view.node: view for view in session.view().nodes}
    numbers = node_numbers(cib, *views)
    lines = []
    for name in sorted(numbers):
        if call.names and name not in call.names:
            continue
        view, node = views.get(name), cib.node(name)
        kind = "remote" if view is not None and (view.is_remote or view.is_remote_member) else "member"
        number = "" if numbers[name] == name else f"({numbers[name]})"
        lines.append(f"{name}{number}: {kind}{'' if view is None or view.online else '(offline)'}")
        if node is None:
            continue
        for found in node.attributes:
            if found.pairs:
                pairs = " ".join(f"{one.name}={one.value}" for one in found.pairs)
                lines.append(f"\t{pairs}")
    return Answer("".join(f"{line}\n" for line in lines))


def servers(session: Session, call: Call) -> Answer:
    """The names of the nodes, one on each line; of a remote node, its server."""
    cib, known = session.cib(), session.node_names()
    if unknown := [name for name in call.names if name not in known]:
        raise Refused(f"node.server: Node {unknown[0]} not in this cluster")
    lines = []
    for name in call.names or known:
        found = cib.find(name)
        is_remote = isinstance(found, Primitive) and found.agent is not None and found.agent.type == "remote"
        lines.append((value_of(getattr(found, "params", ()), "server") if is_remote else None) or name)
    return Answer("".join(f"{line}\n" for line in lines))


def cluster_properties(session: Session, call: Call) -> Answer | None:
    """The bare values of cluster properties, or their defaults. With `--true`, each is `true` or `false`."""
    if not call.names:
        return None
    from hashelld.cib.properties import properties

    given = properties(shown(session, session.as_tools_show(session.cib()))).values
    values = [given.given_or_default(name) for name in call.names]
    if call.keywords:
        values = [str(bool(parse_boolean(value or ""))).lower() for value in values]
    if None in values:
        raise Refused(f"configure.get_property: {call.names[values.index(None)]}: Property not set")
    return Answer("".join(f"{value}\n" for value in values))


def configuration(session: Session, call: Call) -> Answer:
    """The selected statements, or their XML. All of them come in crmsh's order, and with masked passwords."""
    from hashell.configuration.selection import part, patterns_in
    from hashell.grammar.secrecy import obscured
    from hashelld.model.secrecy.values import masked

    cib = session.as_tools_show(session.cib())
    words, patterns = patterns_in(tuple(call.names))
    chosen = _selected(session, cib, words)
    cib = obscured(shown(session, cib), patterns) if call.names else masked(cib)
    if "xml" in call.names:
        from hashell.configuration.files import as_xml

        return Answer(as_xml(part(cib, chosen)))
    if os.environ.get("HASHELL_SORT", "off" if call.names else "on") == "on":
        cib = Cib(tuple(sorted(cib.objects, key=_place)))
    return Answer(format_cib(cib, chosen, is_brief=True))


def _selected(session: Session, cib: Cib, words: tuple[str, ...]) -> frozenset[str] | None:
    """Callers tell a missing object from other errors by crmsh's words."""
    from hashell.configuration.selection import is_joining, selected

    for word in words:
        is_id = not (any(sign in word for sign in ":*?[") or word == "changed" or is_joining(cib, word))
        if is_id and cib.find(word) is None:
            hint = suggest(word, [found.id for found in cib.objects])
            raise NoSuch(f"object {word} does not exist. {hint}".strip())
    return selected(session, words, cib)


def _place(item: Object) -> tuple[int, str]:
    kind = type_of(item)
    at = next((at for at, kinds in enumerate(_ORDER) if kind in kinds), len(_ORDER))
    return at, (item.number or item.id) if isinstance(item, Node) else item.id
