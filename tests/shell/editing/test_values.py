"""Values of parameters, checked against the agent's meta-data."""

from __future__ import annotations

import pytest

from hashell.editing.checks.agents import verify_agents
from hashell.language.lower import read_cib
from hashelld.cib.diagnostic import Severity
from hashelld.model.agents.metadata import parse_metadata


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
<parameter name="port"><content type="integer"/></parameter>
</parameters><actions><action name="on"/><action name="off"/></actions></resource-agent>"""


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


@pytest.mark.parametrize(
    ("pair", "hints"),
    [
        ("port=80x", ["'x' is not a unit of time or size"]),
        *((f"port={value}", []) for value in ("80", "-1", "20s", "500ms", "2min", "1h", "4G", "64KiB")),
        ("action=reboot", ["remove it: the cluster chooses the action"]),
        ("pcmk_off_action=of", ["it fences with off"]),
        ("action=off", []),
        ("pcmk_reboot_action=off", []),
    ],
)
def test_an_unknown_unit_or_fence_action_is_a_warning(pair, hints):
    cib, _ = read_cib(f"primitive san stonith:fence_brocade params {pair}")
    found = verify_agents(cib, lambda _agent: parse_metadata(METADATA))
    assert [(one.severity, one.hint) for one in found] == [(Severity.WARNING, hint) for hint in hints]
