"""Different versions of hashelld are a note, and no version is claimed that is not known."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.outcomes import NOTE
from hashell.status.monitoring.verdict import judge
from hashell.status.overview import report
from tests.shell.memory import Shell


MIXED = "the nodes run different versions of hashelld: "


@pytest.mark.parametrize(
    ("versions", "text"),
    [
        (("0.6.0", "0.6.0", "0.6.0"), ""),
        (("0.6.0", "", "0.6.0"), ""),
        (("0.6.0", "0.5.0", "0.6.0"), f"{MIXED}0.5.0 on node2; 0.6.0 on node1 and node3"),
        (("0.6.0", "", "0.6.1"), f"{MIXED}0.6.0 on node1; 0.6.1 on node3; not known for node2"),
        (("2.1.5-a3f44794f94", "", ""), ""),
    ],
    ids=["equal", "one is unknown", "mixed", "mixed and unknown", "Pacemaker answers"],
)
def test_the_status_names_the_version_of_each_node_and_check_ignores_it(versions: tuple[str, ...], text: str) -> None:
    shell = Shell()
    status, (own, *others) = shell.client.status, versions
    links = tuple(replace(link, daemon_version=version) for link, version in zip(status.links, others, strict=True))
    shell.client.status = replace(status, daemon_version=own, links=links)
    shown = report(shell.session)
    expected = [(NOTE, text)] if text else []
    assert [(one.state, one.text) for one in shown.findings if one.kind == "version"] == expected
    assert "version" not in {one.kind for one in judge(shown).findings}
