"""Values of parameters, checked against the agent's meta-data."""

from __future__ import annotations

import pytest

from hashelld.cib.lang.lower import read_cib
from hashelld.cib.verify.agents import verify_agents
from hashelld.model.metadata import parse_metadata


METADATA = """<resource-agent name="Filesystem"><parameters>
<parameter name="force_unmount"><longdesc lang="en">
What happens to processes that use the mount.

"true"  : They are killed.
"safe"  : They are killed, and the search for them
          cannot "block": it reads only /proc.
"false" : They stay.
</longdesc><content type="boolean"/></parameter>
<parameter name="fast_stop"><longdesc lang="en">
"safe": That is what it is with either value.
</longdesc><content type="boolean"/></parameter>
</parameters></resource-agent>"""


@pytest.mark.parametrize(
    ("pair", "expected"),
    [
        ("force_unmount=safe", []),
        ("force_unmount=no", []),
        ("force_unmount=SAFE", ["true, false or safe"]),
        ("force_unmount=block", ["true, false or safe"]),
        ("fast_stop=safe", ["true or false"]),
    ],
)
def test_a_boolean_takes_the_values_that_its_description_lists_beside_true_and_false(pair, expected):
    cib, _ = read_cib(f"primitive fs ocf:heartbeat:Filesystem params {pair}")
    found = verify_agents(cib, lambda _agent: parse_metadata(METADATA))
    assert [one.message.partition(" expects ")[2] for one in found] == expected
