"""The reader of groups, orders and colocations, and that it agrees with the policy engine."""

from collections.abc import Iterable
from itertools import product
from random import Random

import pytest
from msgspec.structs import replace

from hashell.language.lower import read_cib
from hashelld.cib.diagnostic import errors
from hashelld.cib.document import Cib
from hashelld.cib.relations import After, OrderKind, With, relations_of, with_dependents, with_needed
from hashelld.cib.verify.configuration import verify
from hashelld.model.action import ActionKind
from hashelld.model.constraint import Colocation, Order, ResourceSet
from hashelld.model.ids import ConstraintId, ResourceId
from hashelld.policy.ordering.link_steps import Orderer
from hashelld.policy.ordering.order_constraints import add_order
from hashelld.policy.ordering.steps import OPTIONAL, Edge, Graph
from hashelld.policy.placing.read_colocations import read_colocations
from hashelld.policy.plan import plan
from hashelld.policy.state.expand import expand
from hashelld.policy.state.links import Links
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage
from hashelld.policy.state.ticket_needs import needs_of
from tests.build import cluster, configuration


RESOURCES = "".join(f"primitive {name} Dummy\n" for name in "abcdef")
VIEW = cluster("cluster nodes=n1")
CIB = configuration(f"""node n1
{RESOURCES}
rsc_template used Dummy
rsc_template unused Dummy
primitive u1 @used
primitive u2 @used
tag left a b c
tag right b c d
tag mixed e used n1
""")
NAMES = [ResourceId(name) for name in (*"abcdef", "used", "unused", "left", "right", "mixed")]
ID = ConstraintId("x")
ACTIONS = (None, None, "start", "promote", "stop")
KINDS = (None, None, None, "Mandatory", "Optional", "Serialize")
ROLES = {None: Stage.UNKNOWN, "Started": Stage.UNKNOWN, "Promoted": Stage.PROMOTED}
SCORES = (None, "inf", "-inf", "10", "-10", "0")
Pair = tuple[str, str]


def some_sets(random: Random) -> tuple[ResourceSet, ...]:
    return tuple(
        ResourceSet(
            members=tuple(random.sample(NAMES, random.randint(1, 3))),
            sequential=random.choice((None, True, False)),
            require_all=random.choice((None, True, False)),
            role=random.choice(list(ROLES)),
            action=random.choice(ACTIONS),
            score=random.choice((None, None, *SCORES)),
            kind=random.choice(KINDS),
        )
        for _ in range(random.randint(1, 3))
    )


def situation_with(constraint: Order | Colocation) -> Situation:
    return expand(replace(VIEW, cib=Cib((*CIB.objects, constraint))))


def test_colocations_are_those_of_the_engine() -> None:
    random = Random(1)
    for number in range(400):
        colocation = Colocation(id=ID, score=random.choice(SCORES))
        if number % 3:
            colocation = replace(colocation, sets=some_sets(random))
        else:
            names, roles = random.sample(NAMES, 2), random.choices(list(ROLES), k=2)
            colocation = replace(
                colocation, resource=names[0], with_resource=names[1], role=roles[0], with_role=roles[1]
            )
        situation = situation_with(colocation)
        read_colocations(situation)
        assert {
            (name, needed, one.score, ROLES[one.role], ROLES[one.needed_role])
            for one in relations_of(situation.cib)
            if isinstance(one, With) and one.score
            for name, needed in product(one.resources, one.needed)
        } == {
            (tie.dependent.id, tie.primary.id, tie.score, tie.dependent_stage, tie.primary_stage)
            for item in situation.items
            for tie in item.ties_with
        }, colocation


def closure(pairs: Iterable[Pair]) -> set[Pair]:
    """The direct and indirect pairs of different steps, without the engine's events."""
    found = set(pairs)
    for middle in {then for _, then in found}:
        found |= set(product([a for a, b in found if b == middle], [b for a, b in found if a == middle]))
    return {(first, then) for first, then in found if first != then and "one-or-more" not in first + then}


def engine_pairs(situation: Situation, order: Order, edge: int) -> set[Pair]:
    graph = Graph()
    for item, task in product(situation.items, ("start", "promote", "stop")):
        graph.add(ActionKind.RESOURCE, item, 0, task, OPTIONAL)
    add_order(Orderer(situation, graph), order)
    names = [f"{step.task} {step.item.id}" if step.item else step.task for step in graph.steps]
    assert not any(then is step for step in graph.steps for then, _ in step.after)
    return closure(
        (names[step.index], names[then.index])
        for step in graph.steps
        for then, bits in step.after
        if bits & edge or (then.item is None and len(then.before) == 1)  # One of one is needed.
    )


def our_pairs(relations: Iterable[After]) -> set[Pair]:
    return closure(
        (f"{one.needed_action} {needed}", f"{one.action} {name}")
        for one in relations
        for name, needed in product(one.resources, one.needed)
    )


def test_orders_are_those_of_the_engine() -> None:
    random = Random(1)
    for number in range(300):
        # Without symmetry, the engine adds no opposite edges, and marks the mandatory ones as asymmetric.
        order = Order(id=ID, kind=random.choice(KINDS), symmetrical=False)
        if number % 3:
            order = replace(order, sets=some_sets(random))
        else:
            names, actions = random.sample(NAMES, 2), random.choices(ACTIONS, k=2)
            order = replace(order, first=names[0], then=names[1], first_action=actions[0], then_action=actions[1])
        situation = situation_with(order)
        ours = [one for one in relations_of(situation.cib) if isinstance(one, After)]
        assert our_pairs(ours) == engine_pairs(situation, order, Edge.SEQUENCE), order
        mandatory = [one for one in ours if one.kind is OrderKind.MANDATORY and not one.is_one_enough]
        assert our_pairs(mandatory) == engine_pairs(situation, order, Edge.ASYMMETRIC), order


@pytest.mark.parametrize(
    ("text", "needed", "dependents"),
    [
        ("order o a b c d", "b a", "d"),
        ("colocation x inf: a b c d", "b a", "d"),
        ("colocation x inf: ( a b ) ( c ) ( d e )", "d e", "a b"),
        ("group g b c d\norder o a g\ncolocation x inf: e g\norder p f d", "b a", "d e"),
        ("group g a b\nclone gs g\norder o gs:promote c:start", "gs g a b", ""),
        ("group g a b\norder o a c", "a", ""),
        ("group g b c d meta ordered=false collocated=false", "", ""),
        ("order o [ a b ] c", "", ""),
        ("order o Optional: a c\norder p Serialize: b c\norder q d:stop c:start", "", ""),
        ("colocation x 100: c a\ncolocation y -inf: c b", "", ""),
        ("order o a c\norder p c a", "a", "a"),
    ],
)
def test_only_mandatory_relations_are_followed(text: str, needed: str, dependents: str) -> None:
    cib = configuration(RESOURCES + text)
    assert with_needed(cib, ["c"]) == ("c", *needed.split())
    assert with_dependents(cib, ["c"]) == ("c", *dependents.split())


def test_a_reference_to_a_set_is_followed() -> None:
    cib = configuration(RESOURCES + "order o ( a b ) c")
    order = Order(id=ID, sets=(ResourceSet(id_ref="o-0"), ResourceSet(members=(ResourceId("d"),))))
    assert with_needed(Cib((*cib.objects, order)), ["d"]) == ("d", "a", "b")


@pytest.mark.parametrize(
    "text",
    ["order x SET ( d )", "colocation x -inf: ( d ) SET", "location x { SET } -inf: n1", "rsc_ticket x site: SET"],
)
def test_the_engine_reads_a_reference_like_the_set_itself(text: str) -> None:
    def effects(written: str) -> tuple[object, ...]:
        owner = "location owner { ( a b $id=both ) } 1: n1"
        cib = configuration(f"node n1\nproperty stonith-enabled=false\n{RESOURCES}{owner}\n{written}")
        return plan(replace(VIEW, cib=cib)).actions, Links(cib).reached("d"), needs_of(cib)

    assert effects(text.replace("SET", "( $id-ref=both )")) == effects(text.replace("SET", "( a b )")) != effects("")


@pytest.mark.parametrize("text", ["order x ( e $id-ref=o-0 ) f", "order x ( $id-ref=p-0 ) f"])
def test_a_reference_with_members_or_to_a_reference_is_an_error(text: str) -> None:
    cib, _ = read_cib(f"{RESOURCES}order o ( a b ) c\norder p ( $id-ref=o-0 ) d\n{text}")
    assert [one.object for one in errors(verify(cib))] == ["x"]


@pytest.mark.parametrize("text", ["order o s t", "order o Serialize: s t", "colocation x -inf: s t a"])
def test_large_tags_are_not_multiplied(text: str) -> None:
    for tag in "st":
        names = [f"{tag}{number}" for number in range(500)]
        text += "".join(f"\nprimitive {name} Dummy" for name in names) + f"\ntag {tag} {' '.join(names)}"
    relations = relations_of(configuration(RESOURCES + text))
    assert sum(len(one.resources) * len(one.needed) for one in relations) >= 250_000
    assert sum(len(one.resources) + len(one.needed) for one in relations) < 11_000
