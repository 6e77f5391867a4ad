"""Commands that ask all nodes print the answer of each, also if some fail."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.api.cli.scripts import run_script
from hashell.errors import Refused
from hashell.run import run_line
from hashell.views.as_json import to_json
from hashelld.model.ids import NodeId
from hashelld.wire.log import Electorate
from hashelld.wire.setup import Link, Setup, Timers
from tests.shell.cluster.ssh.logins import Login, shell_with
from tests.shell.memory import Shell


NODE2_IS_OFF = '[ "$2" != node2 ] || { echo "No route to host" >&2; exit 255; }'


def answers(shell: Shell, line: str) -> list[tuple[str, ...]]:
    """The rows that a program gets from a command that has failed on node2."""
    ran = run_line(shell.session, f"{line} --json")
    assert ran.outcome is not None
    table = json.loads(to_json(ran.outcome))
    assert (ran.exit_code, table["is_bad"], table["note"]) == (1, True, "It failed on node2.")
    return [tuple(row.values()) for row in table["rows"]]


def test_a_question_that_fails_on_the_passive_node_has_all_answers(tmp_path: Path) -> None:
    shell = shell_with(Login(tmp_path, before="export NODE=$2"))
    line = "cluster run '[ $NODE = node3 ] && echo active || { echo inactive; exit 3; }' node2 node3"
    assert answers(shell, line) == [("node2", "3", "inactive"), ("node3", "0", "active")]


@pytest.mark.parametrize(
    ("line", "told"),
    [
        ("run 'echo up'", "up"),
        ("copy {}", "copied"),
        ("diff {}", "the same as on node3"),
        ("diff {} --checksum", "e3b0"),
    ],
)
def test_a_node_that_is_off_does_not_hide_the_others(tmp_path: Path, line: str, told: str) -> None:
    (tmp_path / "file").touch()
    shell = shell_with(Login(tmp_path, before=NODE2_IS_OFF))
    off, on = answers(shell, f"cluster {line.format(tmp_path / 'file')} node2 node3")
    assert "No route to host" in off[-1]
    assert on[-1].startswith(told)


def test_a_script_stops_after_a_failure_on_one_node(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    script = tmp_path / "script"
    script.write_text("cluster run 'echo first' node2 node3\ncluster run 'echo second' node3\n")
    with pytest.raises(Refused, match="script:1: the script stops here"):
        run_script(shell_with(Login(tmp_path, before=NODE2_IS_OFF)).session, str(script))
    printed = capsys.readouterr()
    assert ("first" in printed.out, printed.err) == (True, "error: It failed on node2.\n")


def test_each_link_to_each_node_has_a_row_with_its_state() -> None:
    shell, peers = Shell(), (NodeId("node2"), NodeId("node3"))
    links = (
        Link(address="192.0.2.1", peers=peers, narrow=peers[1:]),
        Link(address="198.51.100.1", peers=peers, silent=peers[:1]),
        Link(address="203.0.113.1", peers=peers[:1], is_missing=True),
    )
    setup = Setup(electorate=Electorate(votes={}), timers=Timers(), links=links)
    shell.client.status = replace(shell.client.status, setup=setup)
    assert [row[:4] for row in shell.run("cluster links").rows] == [
        ("node2", "192.0.2.1", "up", "alive"),
        ("node2", "198.51.100.1", "down", "alive"),
        ("node2", "203.0.113.1", "address missing", "alive"),
        ("node3", "192.0.2.1", "loses large packets", "alive"),
        ("node3", "198.51.100.1", "up", "alive"),
    ]
    lost = tuple(replace(one, presence="lost") for one in shell.client.status.links)
    shell.client.status = replace(shell.client.status, links=lost)
    assert [row[2] for row in shell.run("cluster links").rows[3:]] == ["down", "down"]
