"""An outage names the command that caused it."""

from __future__ import annotations

import pytest

from hashelld.cib.edit import Put
from hashelld.cib.moves import ban
from hashelld.core.dc.incidents.causes import commands_of
from hashelld.model.ids import NO_VERSION, NodeId, ResourceId
from hashelld.wire.log import Author, Commit
from tests.build import configuration


@pytest.mark.parametrize(
    ("line", "name"),
    [("resource restart web n1", "restart"), ("undo --yes", "undo"), ("ban web undo", "ban"), ("", "ban")],
)
def test_the_typed_command_counts_before_the_kind_of_its_constraint(line: str, name: str) -> None:
    edits = (Put(ban(ResourceId("web"), NodeId("n1"))),)
    commit = Commit(id="one", author=Author(user="ann", command=line), edits=edits, base=NO_VERSION)
    assert commands_of(configuration("primitive web Dummy\nclone webs web"), commit) == {"webs": f"{name} by ann"}
