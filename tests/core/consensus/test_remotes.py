"""Only the log makes a member a remote node: neither a file, nor a commit, nor a type of an earlier release."""

from __future__ import annotations

from typing import Any

import pytest

from hashelld.cib.digest import digest
from hashelld.cib.edit import Put
from hashelld.core.consensus.remotes import changed_kind, hindrance, told_of_remotes
from hashelld.core.log import advance
from hashelld.model.ids import NO_VERSION, Epoch, NodeId, Version
from hashelld.wire.log import (
    Admission,
    Author,
    Change,
    Checkpoint,
    Commit,
    Electorate,
    Entry,
    Founding,
)
from tests.build import configuration
from tests.core.node_rig import C, NodeRig, commit, founding, voters


PAIR = Electorate(votes={NodeId("n1"): 1, NodeId("n2"): 1}, two_node=True)


def after(*changes: Change) -> Checkpoint:
    state = None
    for serial, change in enumerate(changes, start=1):
        version = Version(Epoch(1, NodeId("n1")), serial)
        state = advance(state, Entry(version=version, change=change, previous="", document=digest(()), at_ms=0))
    assert state is not None
    return state


def test_the_type_alone_makes_no_node_a_remote_member() -> None:
    founding = Founding("c", PAIR, configuration("node n1\nnode n2"))
    edits = tuple(map(Put, configuration("node n2:remote\nnode far:remote").objects))
    state = after(founding, Commit(id="old", author=Author(user="root"), edits=edits, base=NO_VERSION))
    assert (state.remotes, state.members) == ((), PAIR.votes)
    assert changed_kind(state, state.cib, state.cib) is None
    assert changed_kind(state, state.cib, configuration("node n1\nnode n2\nnode far")) is None


@pytest.mark.parametrize(
    ("before", "now", "refusal"),
    [
        ("node b", "node b:remote", "b is a full node of the cluster, and cannot become a remote node by a commit"),
        ("node c:remote", "node c", "c is a remote node of the cluster, and cannot become a full node by a commit"),
        ("", "node b:remote", "b is a full node of the cluster, and cannot become a remote node by a commit"),
        ("node d", "node d:remote", None),
        ("node b:remote", "node b", None),
    ],
    ids=[
        "a full node stays one",
        "a remote node stays one",
        "a voter that was deleted stays a full node",
        "a node that is no member may change",
        "a wrong type may be corrected",
    ],
)
def test_no_commit_changes_the_kind_of_a_member(before: str, now: str, refusal: str | None) -> None:
    refused = changed_kind(after(founding(voters("ab"), remotes=(C,))), configuration(before), configuration(now))
    assert (refused and refused.text) == refusal


def with_c(*, file: str, cib: str, log: str = "") -> NodeRig:
    """Nodes a and b. The file, the configuration and the log each have c as "full", as "remote", or not at all."""
    files: dict[str, dict[str, Any]] = {"full": {"founding": voters("abc")}, "remote": {"remotes": (C,)}, "": {}}
    rig = NodeRig("ab", is_empty=True, settings=files[file])
    rig.add(founding(voters("abc" if log == "full" else "ab")))
    if cib:
        rig.add(commit("node c:remote" if cib == "remote" else "node c"))
    if log == "remote":
        rig.add(Admission(C))
    rig.hear("b")
    return rig


@pytest.mark.parametrize(
    ("file", "cib", "log", "told"),
    [
        pytest.param("remote", "remote", "remote", "", id="all agree"),
        pytest.param("remote", "remote", "", "is added once its daemon is heard", id="it is awaited"),
        pytest.param("remote", "", "", "configure node c:remote", id="only the file has it"),
        pytest.param("", "remote", "", "does not name it", id="only the configuration has it"),
        pytest.param("full", "remote", "", "not added: it is a remote node in the", id="the file says full"),
        pytest.param("remote", "full", "", "not added: it has remote = true", id="the configuration says full"),
        pytest.param("full", "remote", "remote", "is a remote node: the file is ignored", id="a member stays remote"),
        pytest.param("remote", "full", "full", "is a full node: the file is ignored", id="a member stays full"),
        pytest.param("full", "remote", "full", "its type is ignored", id="a member has the wrong type"),
        pytest.param("", "", "remote", "", id="a member that is not named has no kind to differ in"),
        pytest.param("full", "full", "", "", id="a full node is not mentioned"),
    ],
)
def test_the_log_decides_the_kind_and_differences_are_reported(file: str, cib: str, log: str, told: str) -> None:
    state = with_c(file=file, cib=cib, log=log).state
    assert state.log.applied is not None
    assert [told in text for text in told_of_remotes(state, state.log.applied)] == ([True] if told else [])


def test_only_a_configured_node_that_is_no_member_can_be_held_back() -> None:
    rigs = (NodeRig(is_empty=True), with_c(file="remote", cib=""), with_c(file="remote", cib="full", log="full"))
    assert [hindrance(rig.state, C) for rig in rigs] == ["", "", ""]
