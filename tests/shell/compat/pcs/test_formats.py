"""Configurations as text, as JSON, and as the lines that create them again."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path

import pytest

from tests.shell.compat.pcs.shown import RICH, by_original, check_transcript, configured, pcs


NODES = "node 1: node1\nnode 2: node2\n"
PARTS = (
    *("resource config", "stonith config", "tag config", "constraint config --all", "property config"),
    *("resource defaults config --all", "resource op defaults config", "alert config"),
    *("node attribute", "node utilization"),
)
DEFAULTS = {"first_action": "start", "then_action": "start", "resource_role": "Started"}
ODD = """
primitive inner ocf:pacemaker:Dummy description="in a box" params 2: rule #uname eq node1 fake=a params 1: fake=b
bundle box docker image=web replicas=2 network ip-range-start=10.0.0.1 port-mapping port=80 \\
    storage storage-mapping source-dir=/a target-dir=/b primitive inner
primitive old ocf:pacemaker:Stateful op monitor interval=5 role=Master
ms olds old meta notify=true
primitive plain ocf:pacemaker:Dummy op monitor interval=5
primitive told ocf:pacemaker:Dummy description="pcs cannot say this"
primitive power stonith:fence_dummy
group grouped power
"""


@pytest.mark.parametrize("name", ["text.txt", "json.txt"])
def test_lines(name: str, tmp_path: Path, rewrite: bool):
    check_transcript(name, configured(tmp_path), rewrite=rewrite)


@pytest.mark.slow
@pytest.mark.needs("pcs")
@pytest.mark.parametrize("text", [RICH, NODES + ODD.replace("\nms olds", "\nclone olds")], ids=["rich", "odd"])
@pytest.mark.parametrize("family", ["resource", "stonith"])
def test_the_json_is_that_of_pcs(family: str, text: str, tmp_path: Path):
    file, line = configured(tmp_path, text), f"{family} config --output-format=json"
    done = subprocess.run(["pcs", "-f", file, *line.split()], capture_output=True, text=True, check=True)
    assert json.loads(pcs(file, line).ok().out) == json.loads(done.stdout)


def script(file: Path, *parts: str) -> str:
    return "".join(pcs(file, f"{part} --output-format=cmd").ok().out for part in parts)


def calls_in(text: str) -> list[list[str]]:
    """The words that sh gives to pcs in each line of a script."""
    printing = r"""pcs() { printf '%s\0' "$@"; printf '\1'; }"""
    printed = subprocess.check_output(["sh", "-ec", f"{printing}\n{text}"], text=True)
    return [call.split("\0")[:-1] for call in printed.split("\1")[:-1]]


def without_ids(data: object) -> object:
    """Parts get new ids, and pcs writes out what is the default."""
    if isinstance(data, list):
        return sorted(map(without_ids, data), key=repr) if data and isinstance(data[0], dict) else data
    if not isinstance(data, dict):
        return data
    is_rule = data.get("type") == "RULE"
    dropped = ("set_id", *(("id",) if data.keys() & {"options", "value", "devices"} else ()))
    found = {name: without_ids(value) for name, value in data.items() if name not in dropped}
    if is_rule:
        found["options"] = {"boolean-op": "and", **data["options"]}
    return found | {name: data[name] or value for name, value in DEFAULTS.items() if name in data}


def content(file: Path, *parts: str) -> list[object]:
    return [without_ids(json.loads(pcs(file, f"{part} --output-format=json").ok().out)) for part in parts]


@pytest.mark.gate
def test_the_commands_make_the_same_configuration(tmp_path: Path):
    original, copy = configured(tmp_path), configured(tmp_path, NODES, "copy.xml")
    lines = script(original, *PARTS).replace("\\\n", "").splitlines()
    for line in lines:
        pcs(copy, line.removeprefix("pcs ").removesuffix(";")).ok()
    assert content(copy, *PARTS, "stonith level") == content(original, *PARTS, "stonith level")


@pytest.mark.slow
@pytest.mark.needs("pcs", "pacemaker:Dummy", "pacemaker:Stateful")
def test_pcs_itself_takes_the_commands(tmp_path: Path):
    original, copy = configured(tmp_path), configured(tmp_path, NODES, "copy.xml")
    parts = ("resource config", "constraint config")
    lines = [(copy, words) for words in calls_in(script(original, *parts))]
    for ran in by_original(lines, {"PATH": f"{os.defpath}:/usr/sbin"}):
        ran.ok()
    assert content(copy, *parts) == content(original, *parts)


def test_what_pcs_has_no_words_for_is_an_error(tmp_path: Path):
    file = configured(tmp_path, NODES + ODD)
    ran = pcs(file, "resource config --output-format=cmd")
    assert ran.code == 1
    assert "cannot express all of 'box', 'told': " in ran.err
    assert "pcs resource promotable -- old olds" in pcs(file, "resource config olds plain --output-format=cmd").ok().out


def test_what_pcs_spells_in_another_way_is_translated(tmp_path: Path):
    located = "location moved olds role=Started inf: node1\nlocation banned olds role=Promoted -inf: node2\n"
    file = configured(tmp_path, f"{NODES}{ODD}{located}property a: batch-limit=5\nproperty b: stonith-enabled=false")
    assert " ".join(script(file, "constraint", "property").replace("\\", "").split()) == (
        "pcs constraint location add --force -- moved olds node1 INFINITY; pcs constraint location --force -- olds "
        "rule constraint-id=banned role=Promoted score=-INFINITY '#uname' eq node2 "
        "pcs property set --force -- batch-limit=5 stonith-enabled=false"
    )


def test_a_bundle_is_created_before_what_is_in_it(tmp_path: Path):
    ruled = 'description="in a box" params 2: rule #uname eq node1 fake=a params 1:'
    lines = script(configured(tmp_path, ODD.replace(ruled, "params")), "resource config box").split(";\n")
    assert lines[0].startswith("pcs resource bundle create -- box")
    assert lines[1].endswith("bundle box")


def test_a_resource_has_the_agent_of_its_template(tmp_path: Path):
    file = configured(tmp_path, "rsc_template base systemd:nginx\nprimitive web @base")
    (web,) = json.loads(pcs(file, "resource config --output-format=json").ok().out)["primitives"]
    assert web["agent_name"] == {"standard": "systemd", "provider": None, "type": "nginx"}
    assert pcs(file, "resource config --output-format=cmd").code == 1


@pytest.mark.parametrize("rule", ["date lt 2001-01-01 or #uname eq node1", "date spec hours=1", "date lt 2101-01-01"])
def test_a_rule_that_can_still_hold_is_not_hidden(rule: str, tmp_path: Path):
    file = configured(tmp_path, f"primitive web systemd:nginx\nlocation kept web rule 5: {rule}")
    assert "Constraint: kept" in pcs(file, "constraint").ok().out
