"""What `script show`, `verify` and `run` do with preconditions."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from hashell.errors import Refused
from hashell.grammar.words import quote
from hashell.outcomes import Listing, Message, Planned
from hashell.session.session import Session
from hashell.views.as_json import to_json
from hashelld.model.resource import value_of
from tests.labs.loopback import ROOT
from tests.shell.cluster.recipes.nodes import EACH, Nodes
from tests.shell.memory import Shell, TestAgents


OURS = f"""\
#: A server of ours
#: id=ours: its name
#: page={{id}}.html: what it shows
#: needs file {EACH}/{{page}}
#: else write {{page}}
#: else on {{this.node}}
#: advises folder {EACH}/logs
#: next Open {{page}}.
primitive {{id}} ocf:test:Web params port=81 page={{page}}
"""


@pytest.fixture
def shell(nodes: Nodes) -> Iterator[Shell]:
    """A shell on node1, whose user has the script `ours`."""
    before = dict(os.environ)
    os.environ["XDG_CONFIG_HOME"] = str(nodes.folder / "home")
    nodes.write({"hashell/scripts/ours.crm": OURS}, on=("home",))
    nodes.write({"ours.html": "", "logs/today": ""}, on=("node1", "node3"))
    nodes.install("hashell", f'PYTHONPATH={ROOT} exec {sys.executable} -m hashell "$@"')
    shell = Shell()
    shell.session = Session(shell.client, agents=TestAgents(), programs=nodes)
    yield shell
    os.environ.clear()
    os.environ.update(before)


def test_show_lists_the_preconditions(shell: Shell) -> None:
    shown = shell.run("script show ours")
    assert isinstance(shown, Listing)
    assert (
        f"It needs:\n  the file {EACH}/{{page}} exists\n\nIt advises:\n  the directory {EACH}/logs exists\n"
        in shown.text
    )


@pytest.mark.parametrize("line", ["script verify ours", "script run ours", "script run ours --dry-run"])
def test_an_unmet_precondition_says_what_where_and_what_to_do(shell: Shell, line: str) -> None:
    with pytest.raises(Refused) as refusal:
        shell.run(line)
    assert str(refusal.value).splitlines() == [
        f"[precondition] on node2: {EACH}/ours.html does not exist",
        "  write ours.html on node2",
        "Nothing was changed. Use --force to do it anyway.",
    ]
    assert shell.client.entries == []


def test_force_goes_on_with_warnings_and_says_what_comes_next(shell: Shell) -> None:
    said = shell.run("script run ours --force")
    assert isinstance(said, Message)
    assert [one.splitlines()[0].rpartition("/")[2] for one in said.warnings] == [
        "ours.html does not exist",
        "logs does not exist",
    ]
    assert said.effect.endswith("\nOpen ours.html.")
    assert len(shell.client.entries) == 1


def test_a_dry_run_checks_the_nodes_and_changes_nothing(shell: Shell, nodes: Nodes) -> None:
    nodes.write({"ours.html": ""})
    planned = shell.run("script run ours --dry-run")
    assert isinstance(planned, Planned)
    assert f"on node2: {EACH}/logs does not exist" in planned.warnings[0]
    assert shell.client.entries == []


def test_a_node_without_ssh_neither_passes_nor_fails(shell: Shell, nodes: Nodes) -> None:
    nodes.unreachable.add("node2")
    told = json.loads(to_json(shell.run("script verify ours")))
    assert told["text"].startswith("# [not-checked] nothing was checked on node2: Permission denied (publickey).\n")
    assert "ok:" not in told["text"]
    assert nodes.logins.count("node2") == 1
    told = json.loads(to_json(shell.run("script run ours")))
    assert [(one["node"], one["state"]) for one in told["data"]["preconditions"][0]["results"]] == [
        ("node1", "met"),
        ("node2", "unchecked"),
        ("node3", "met"),
    ]


def test_a_node_whose_hashell_fails_cannot_tell_what_its_boot_starts(shell: Shell, nodes: Nodes) -> None:
    nodes.write({"ours.html": "", "logs/today": ""})
    nodes.install("hashell", "echo 'error: it is broken' >&2; exit 1")
    told = shell.run("script verify ours").text
    assert "on node1, node2 and node3: it is broken" in told
    assert "check that no boot starts ours" in told


def test_a_daemon_with_a_socket_of_its_own_leads_to_no_login(shell: Shell, nodes: Nodes) -> None:
    shell.client.path = str(nodes.folder / "other.sock")
    assert "nothing was checked on node1, node2 and node3: the daemon at" in shell.run("script verify ours").text
    assert nodes.logins == []


@pytest.mark.usefixtures("shell")
def test_a_file_has_no_machines_to_check(tmp_path: Path) -> None:
    (tmp_path / "cib.crm").write_text("node a\nnode b\nproperty stonith-enabled=false\n")
    words = [sys.executable, "-m", "hashell", "--cib", tmp_path / "cib.crm", "script", "verify", "ours", "--force"]
    assert "nothing was checked on a and b: this shell works on a file" in subprocess.check_output(words, text=True)


@pytest.mark.gate
@pytest.mark.parametrize("page", ["$(touch ran)", "`touch ran`", "a'; touch ran; '", 'a" b', "{id} or {0}", "*", "-n"])
def test_values_stay_text(shell: Shell, nodes: Nodes, page: str) -> None:
    nodes.profile = f"cd {nodes.folder}\n"
    line = f"script run ours {quote(f'page={page}')}"
    with pytest.raises(Refused, match="does not exist"):
        shell.run(line)
    nodes.write({page: ""})
    shell.run(line)
    assert value_of(shell.client.cib.find("ours").params, "page") == page
    assert not (nodes.folder / "ran").exists()
