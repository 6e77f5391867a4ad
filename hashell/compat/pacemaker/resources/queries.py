"""`crm_resource --query-xml`, `--why` and `--constraints`: the configuration of a resource, and what holds it."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.compat.pacemaker.arguments import node_in, resource_in
from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import NOT_FOUND, ToolFailed
from hashelld.agents.shims.options import Options
from hashelld.answers.crm_mon_resources import primitive_line
from hashelld.answers.crm_mon_xml import health_of, resource_element
from hashelld.answers.crm_resource import named
from hashelld.answers.results import Reply, score_text
from hashelld.cib.xml.tree import Element, text_of
from hashelld.policy.active import observed
from hashelld.policy.placing.location_scores import configured_locations
from hashelld.policy.placing.read_colocations import read_colocations
from hashelld.policy.state.items import ColocationPair, Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


def describe(cluster: Cluster, options: Options) -> Reply:
    """Answer one of the queries."""
    situation = observed(cluster.view())
    if "why" in options:
        return _reasons(situation, options)
    item = resource_in(situation, options)
    if options.command in ("xml", "raw-xml"):
        return _configuration(situation, cluster.document(), item, is_expanded="xml" in options)
    read_colocations(situation)
    tree = _Constraints(situation, is_recursive="stack" in options or "recursive" in options)
    lines = list(tree.lines(item if "force" in options else item.top))
    return Reply("".join(f"{line}\n" for line in lines), (Element("constraints", {}, children=tree.elements),))


def _configuration(situation: Situation, root: Element, item: Item, *, is_expanded: bool) -> Reply:
    by_id = {
        one.get("id"): one for one in _below(root) if one.tag in ("primitive", "group", "clone", "master", "template")
    }
    if item.base_id not in by_id:
        raise ToolFailed(NOT_FOUND, f"Resource '{item.id}' is not configured")
    xml = text_of(_expanded(by_id[item.base_id], by_id) if is_expanded else by_id[item.base_id])
    shown = [primitive_line(situation, one) for one in item.primitives() if one.active or one is item]
    config = Element("resource_config", {}, children=[resource_element(situation, item), Element("xml", {}, text=xml)])
    return Reply("".join(f"{line}\n" for line in shown) + f"Resource XML:\n{xml}", (config,))


def _below(element: Element) -> Iterator[Element]:
    for child in element.children:
        yield child
        yield from _below(child)


def _expanded(element: Element, by_id: dict[str | None, Element]) -> Element:
    """A resource with the agents, sets and operations of its templates."""
    children = [_expanded(child, by_id) for child in element.children]
    template = by_id.get(element.get("template") or "") if element.tag == "primitive" else None
    if template is None:
        return Element(element.tag, element.attributes, children=children)
    own = {name: value for name, value in element.attributes.items() if name != "template"}
    return Element(element.tag, template.attributes | own, children=[*template.children, *children])


def _reasons(situation: Situation, options: Options) -> Reply:
    node = node_in(situation, options)
    at = None if node is None else situation.node_by_id[node]
    is_named = "resource" in options
    items = situation.top if at is None else [one for one in situation.primitives() if at in one.active]
    lines, elements = [], []
    for item in [resource_in(situation, options)] if is_named else items:
        name = (options.value("resource") or "") if is_named else item.id
        places = {place for part in named(situation, name) for place in part.active}
        runs = bool(places) if at is None else at in places
        checks = _checks(situation, item, at)
        lines += [f"Resource {name} is {'' if runs else 'not '}running{f' on host {node}' if node else ''}"]
        lines += checks.values()
        check = Element("check", {"id": item.top.id} | dict.fromkeys(checks, "true"))
        facts = {"running": str(runs).lower()}
        if is_named:
            elements.append(Element("reason", {"running_on": node} if node and runs else facts, children=[check]))
        else:
            elements.append(
                Element("resource", {"id": name} | facts | ({"host": node} if node else {}), children=[check])
            )
    whole = elements if is_named else [Element("reason", {}, children=[Element("resources", {}, children=elements)])]
    return Reply("".join(f"{line}\n" for line in lines), tuple(whole))


def _checks(situation: Situation, item: Item, at: int | None) -> dict[str, str]:
    """The settings that keep a resource from running, by their names in XML. `hashell resource why` knows more."""
    name, strategy = f"'{item.top.id}'", situation.settings.health_strategy
    barred = {"migrate-on-red": ("red",), "only-green": ("red", "yellow")}.get(strategy, ())
    lock = "" if item.lock_node is None else situation.node_id(item.lock_node)
    found = {
        "remain_stopped": (item.target is Stage.STOPPED, f"Configuration specifies {name} should remain stopped"),
        "unpromotable": (item.target is Stage.UNPROMOTED, f"Configuration specifies {name} should not be promoted"),
        "unmanaged": (
            not item.is_managed,
            f"Configuration prevents cluster from stopping or starting unmanaged {name}",
        ),
        "locked": (bool(lock), f"{name} is locked to node {lock} due to shutdown"),
        "unhealthy": (
            all(health_of(situation, one) in barred for one in situation.nodes if at in (None, one.index)),
            f"{name} cannot run on unhealthy nodes due to node-health-strategy='{strategy}'",
        ),
    }
    return {key: text for key, (is_so, text) in found.items() if is_so}


class _Constraints:
    """The locations of a resource, the resources that are colocated with it, and theirs."""

    def __init__(self, situation: Situation, *, is_recursive: bool) -> None:
        self._situation = situation
        self._is_recursive = is_recursive
        self._locations = configured_locations(situation)
        self.elements: list[Element] = []

    def lines(self, item: Item) -> Iterator[str]:
        found = [*self._located(item), *self._tied(item, {item.id}, is_primary=True)]
        for line in (*found, *self._tied(item, {item.id}, is_primary=False)):
            yield line.removeprefix("* ")

    def _located(self, item: Item) -> Iterator[str]:
        found = [one for one in self._locations if one[0] is item]
        if found:
            yield "* Locations:"
        for _, name, at, score in found:
            node = self._situation.node_id(at)
            facts = {"node": node, "rsc": item.id, "id": name, "score": score_text(score)}
            self.elements.append(Element("rsc_location", facts))
            yield f"  * Node {node} (score={score_text(score)}, id={name}, rsc={item.id})"

    def _tied(self, item: Item, seen: set[str], *, is_primary: bool) -> Iterator[str]:
        ties = [tie for tie in (item.ties_of if is_primary else item.ties_with) if tie.is_explicit]
        if ties:
            yield (
                f"* Resources colocated with {item.id}:" if is_primary else f"* Resources {item.id} is colocated with:"
            )
        for tie in ties:
            other = tie.dependent if is_primary else tie.primary
            if other.id in seen:
                yield f"  * {other.id} (id={tie.id} - loop)"
                continue
            self.elements.append(_tie_element(tie))
            word = "needs" if is_primary else "with"
            role = "" if tie.primary_stage is Stage.UNKNOWN else f", {word} role={tie.primary_stage.role.value}"
            yield f"  * {other.id} (score={score_text(tie.score)}{role}, id={tie.id})"
            yield from (f"    {line}" for line in self._located(other))
            if self._is_recursive:
                seen.add(other.id)
                yield from (f"    {line}" for line in self._tied(other, seen, is_primary=is_primary))


def _tie_element(tie: ColocationPair) -> Element:
    facts = {"id": tie.id, "rsc": tie.dependent.id, "with-rsc": tie.primary.id, "score": score_text(tie.score)}
    stages = {"rsc-role": tie.dependent_stage, "with-rsc-role": tie.primary_stage}
    roles = {name: stage.role.value for name, stage in stages.items() if stage is not Stage.UNKNOWN}
    return Element("rsc_colocation", facts | roles)
