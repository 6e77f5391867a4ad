"""Tab has an answer in every place of every command and statement."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache

import pytest

from hashell.grammar.bind import COMMON
from hashell.grammar.completion.complete import Choice, as_typed, choice_at
from hashell.grammar.completion.statements import STATEMENTS
from hashell.grammar.completion.states import LIKELY_NODES, LIKELY_RESOURCES
from hashell.grammar.daily import SYNONYMS
from hashell.grammar.offers import Stem
from hashell.grammar.registry import Command, Parameter, all_commands, commands_of
from hashell.grammar.words import split
from hashell.language import bundle
from hashell.language.parse import KEYWORDS, parse_text
from tests.shell.grammar.places import full_session


SESSION = full_session()
COMMANDS = [one for one in all_commands() if not one.takes_rest]

ONLY_A_HINT = {
    "cib import SHADOW": "a new name",
    "cib new SHADOW": "a new name",
    "cluster init --name": "a new name",
    "cluster join --instance": "a new name",
    "cluster join TOKEN": "pasted from another node",
    "cluster qdisk --cluster": "the name of a cluster that may not exist yet",
    "configure rename NEW": "a new name",
    "resource create NAME": "a new name",
    "stonith create NAME": "a new name",
    "web NAME": "a new name, or the id of a token that only the web service knows",
}
"""The only arguments for which nothing can be offered, and why. Any other needs a kind with `offer` or `is_path`."""


@lru_cache(maxsize=1_000)
def at(line: str) -> Choice:
    return choice_at(line, SESSION)


def texts(line: str) -> list[str]:
    return [one.text for one in at(line).candidates]


def has_words(choice: Choice) -> bool:
    return bool(choice.candidates) or choice.takes_files


def ways(command: Command) -> Iterator[tuple[str, Parameter]]:
    """Lines that end before each argument: through every literal word, and the first few of other candidates."""
    lines = [f"{command.path} "]
    for parameter in command.positionals:
        yield from ((line, parameter) for line in lines)
        count = len(parameter.kind.words) or (20 if len(lines) == 1 else 3)
        lines = [f"{line}{as_typed(word)} " for line in lines for word in texts(line)[:count] or ["x"]]
    yield from ((f"{command.path} --{one.name} ", one) for one in command.options if not one.kind.is_flag)


def place_of(command: Command, parameter: Parameter) -> str:
    return f"{command.path} {f'--{parameter.name}' if parameter.is_option else parameter.name.upper()}"


@pytest.mark.parametrize("command", COMMANDS, ids=lambda command: command.path)
def test_every_argument_and_option_has_candidates(command):
    offered: dict[str, bool] = {}
    for line, parameter in ways(command):
        choice, place = at(line), place_of(command, parameter)
        assert has_words(choice) or (choice.hint and choice.hint.description), f"Tab says nothing after '{line}'"
        offered[place] = offered.get(place, False) or has_words(choice)
        assert place not in ONLY_A_HINT or parameter.kind.is_free
    assert {place for place, is_offered in offered.items() if not is_offered} == offered.keys() & ONLY_A_HINT.keys()


def test_the_arguments_with_only_a_hint_exist():
    assert ONLY_A_HINT.keys() <= {place_of(command, one) for command in COMMANDS for one in command.parameters}


@pytest.mark.parametrize("command", list(all_commands()), ids=lambda command: command.path)
def test_every_command_is_offered_with_all_its_options(command):
    begun = command.path[:-1] if command.path in SYNONYMS else command.path.removesuffix(command.name)
    assert command.name in texts(begun)
    if not any(one.kind.is_raw for one in command.positionals):
        assert set(texts(f"{command.path} --")) == {*COMMON, *(f"--{one.name}" for one in command.options)}
    for option in (one for one in command.options if not one.kind.is_flag):
        joined = [text.partition("=")[2] for text in texts(f"{command.path} --{option.name}=")]
        assert joined == texts(f"{command.path} --{option.name} ")


@pytest.mark.parametrize("command", list(all_commands()), ids=lambda command: command.path)
def test_no_place_in_an_example_is_blind(command):
    for example in command.examples:
        for word in split(example):
            choice = at(example[: word.start])
            assert has_words(choice) or choice.hint, f"Tab says nothing after '{example[: word.start]}'"


def test_likely_names_are_for_commands_that_exist():
    assert {*LIKELY_NODES, *LIKELY_RESOURCES} <= {one.path for one in COMMANDS}


def test_every_statement_has_a_completion():
    assert {name for name, one in commands_of("configure").items() if one.takes_rest} == set(STATEMENTS)
    known = {name for one in commands_of("configure").values() if one.takes_rest for name in (one.name, *one.aliases)}
    assert set(KEYWORDS) <= known


FORMS = """
primitive <x> ocf:heartbeat:IPaddr2 description=<t> params ip=<1> nic=lo meta target-role=Stopped priority=100
primitive <x> ocf:heartbeat:IPaddr2 utilization cpu=<1> op monitor interval=10s on-fail=block op start timeout=20s
primitive <x> @small params rule #uname eq node1 state=/etc/ op monitor role=Promoted op_params state=/etc/
primitive <x> stonith:fence_ipmilan auth=md5 pcmk_host_list=node1 pcmk_host_check=none meta provides=unfencing
primitive <x> systemd:nginx meta rule date spec hours=9-16 weekdays=1-5 resource-stickiness=inf fencing-device=pdu
rsc_template <x> ocf:heartbeat:Filesystem params directory=/etc/ fast=true op monitor op_meta timeout=20s
group <x> web spare description=<t> meta is-managed=false params <a=b>
clone <x> apps meta clone-max=<2> interleave=true
promotable <x> web meta promoted-max=1
ms <x> web meta notify=true
bundle <x> podman image=<i> replicas=<2> network host-interface=lo port-mapping port=<80> port-mapping range=<1-2>
bundle <x> docker image=<i> storage storage-mapping source-dir=/etc/ target-dir=/etc/ primitive web meta priority=0
location <x> web role=Started resource-discovery=never -inf: node2
location <x> { web apps } 100: node1
location <x> web rule role=Promoted 100: #uname ne node1 and rack number:gt 7 rule -inf: not_defined pingd
location <x> web rule ( defined rack or #kind eq remote ) and date in start=<2030-01-01> days=<2>
location <x> web rule inf: date lt <2030-01-01> or date gt <2031-01-01>
colocation <x> inf: web dbs:Promoted node-attribute=rack influence=false
colocation <x> 100: ( web spare sequential=true ) apps
order <x> Mandatory: dbs:promote web:start symmetrical=false
order <x> [ web spare require-all=false ] apps dbs
rsc_ticket <x> site-a: web dbs:Promoted loss-policy=demote
node node1 attributes standby=true rack=7 utilization memory=<1>
monitor db:Promoted 10s:20s
property stonith-enabled=false no-quorum-policy=freeze stonith-timeout=60s
rsc_defaults rule resource ocf:heartbeat:Dummy resource-stickiness=100
op_defaults rule op monitor interval=10s timeout=60s
fencing_topology node1: ipmi,pdu pdu attr:rack=7 ipmi pattern:<n.*> pdu
tag <x> web apps-home
alert <x> /etc/ select nodes attributes { rack } attributes <a=b> meta timeout=10s to <r> meta enabled=true to <s>
role <x> description=<t> read cib write meta:vip:target-role deny ref:web read type:node attr:<id> write xpath:</cib>
role <x> write params:vip:ip write location:web write property:maintenance-mode write nodeattr:standby read node:node1
acl_target root viewer
acl_group root viewer
update group apps cache vip web
""".strip().splitlines()
"""Every form of the language. Tab must offer each word; only for text in < > a hint is enough."""


@pytest.mark.parametrize("form", FORMS)
def test_tab_leads_through_every_form_of_a_statement(form):
    _statements, found = parse_text(re.sub("[<>]", "", form.removeprefix("update ")))
    assert not [one for one in found if one.is_error]
    line = "configure "
    for word in form.split():
        fixed, is_free, _rest = word.partition("<")
        begun = ""
        while begun != fixed:
            steps = [text for text in texts(line + begun) if fixed.startswith(text) and text != begun]
            steps += [fixed[: len(begun) + 1]] if begun and fixed[len(begun)] in ":," else []
            assert steps, f"'{word}' is not offered after '{line}{begun}'"
            begun = max(steps, key=len)
        assert not is_free or at(line + fixed).hint, f"no hint after '{line}{fixed}'"
        line += re.sub("[<>]", "", word) + " "
    assert has_words(at(line)) or at(line).hint


def test_the_forms_have_every_statement():
    assert {form.split()[0] for form in FORMS} == STATEMENTS.keys() - {"xml"}


UNFINISHED = {"incomplete", "missing-score", "missing-role", "empty-section", "unclosed-bracket", "empty-set"}


def following(line: str, begun: str = "") -> Iterator[str]:
    """Whole words that Tab leads to, with free text where it gives a hint. No beginning of a word may be blind."""
    choice = at(f"configure {line}{begun}")
    assert has_words(choice) or choice.hint, f"Tab says nothing after '{line}{begun}'"
    if choice.takes_files:
        yield f"{begun}/x"
        return
    for one in choice.candidates[:2] if begun else choice.candidates:
        yield from following(line, one.text) if isinstance(one, Stem) else (one.text,)
    if choice.hint and choice.hint.text and (begun or not choice.candidates):
        yield begun + ("a=b" if "=" in choice.hint.text else "1" if begun else f"x{len(line)}")


@pytest.mark.release
@pytest.mark.parametrize("name", sorted(STATEMENTS.keys() - {"update", "xml"}))
def test_whatever_tab_offers_in_a_statement_is_valid_and_leads_on(name):
    lines, seen = [f"{name} "], set()
    for line in lines:
        for word in following(line):
            longer = f"{line}{as_typed(word)} "
            wrong = [one for one in parse_text(longer)[1] if one.is_error and one.code not in UNFINISHED]
            assert not wrong, f"Tab leads to '{longer}': {wrong[0].message}"
            choice = at(f"configure {longer}")
            place = (
                min(len(longer.split()), 4),
                choice.hint,
                frozenset(one.text for one in choice.candidates) - NAMES - pairs_in(choice),
            )
            if place not in seen:
                seen.add(place)
                lines.append(longer)
        assert len(lines) < 200, f"the walk does not end: {lines[-1]}"


NAMES = {one.id for one in SESSION.cib().objects}


def pairs_in(choice: Choice) -> set[str]:
    """All `name=` but the last: places that differ only in what is given already are visited once."""
    return set([one.text for one in choice.candidates if one.text.endswith("=")][:-1])


def test_all_options_of_a_bundle_are_offered():
    for section, names in (
        ("podman", bundle.CONTAINER_OPTIONS),
        ("podman image=i network", bundle.NETWORK_OPTIONS),
        ("podman image=i network port-mapping", bundle.PORT_OPTIONS),
        ("podman image=i storage storage-mapping", bundle.STORAGE_OPTIONS),
    ):
        assert {f"{name}=" for name in names if name not in ("id", "masters")} <= set(
            texts(f"configure bundle b {section} ")
        )
