"""Forty lines as tutorials for pcs and crmsh print them work at once, or with one more Enter."""

from __future__ import annotations

import pytest

from hashell.api.cli.scripts import run_typed
from hashell.errors import HashellError
from hashell.session.options import Options
from tests.shell.memory import WATCHED, Shell


CLUSTER = f"{WATCHED}primitive vip ocf:test:Dummy op monitor interval=10s\n"
AT_ONCE = (
    # pcs.
    "status resources",
    "status --full",
    "quorum status",
    "property list",
    "resource standards",
    "resource describe ocf:test:Web",
    "resource config web",
    "resource failcount show web",
    "resource create site ocf:test:Web port=8080 op monitor interval=1min",
    "resource create disk ocf:test:Dummy --group apps",
    "resource update web op monitor interval=30s",
    "resource delete vip",
    "constraint --full",
    "constraint colocation add web with vip INFINITY",
    "constraint order vip then web",
    "constraint location web prefers node2=50",
    "constraint remove web-prefers-node1",
    # crmsh.
    "configure show",
    "configure property no-quorum-policy=stop",
    "configure primitive ip ocf:test:Dummy op monitor interval=30s",
    "configure group site vip web",
    "configure colocation web-with-vip inf: web vip",
    "configure order vip-before-web Mandatory: vip web",
    "resource migrate web node2",
    "resource cleanup web",
    "node standby node2",
)
OFFERED = {
    # pcs.
    "property set no-quorum-policy=stop": "configure property no-quorum-policy=stop",
    "resource defaults update resource-stickiness=100": "configure rsc_defaults resource-stickiness=100",
    "resource op defaults timeout=240s": "configure op_defaults timeout=240s",
    "resource group add site vip web": "configure group site vip web",
    "resource group add apps vip": "configure modgroup apps add vip",
    "resource clone vip clone-max=2": "configure clone vip-clone vip meta clone-max=2",
    "resource meta web migration-threshold=3": "resource update web meta migration-threshold=3",
    "resource op add web start timeout=60s": "resource update web op start timeout=60s",
    "resource disable web": "resource stop web",
    "resource cleanup --all": "resource cleanup",
    "cluster standby node2": "node standby node2",
    "node unstandby node2": "node online node2",
    # crmsh, without entering `configure`.
    "primitive ip ocf:test:Dummy": "configure primitive ip ocf:test:Dummy",
    "location vip-home vip 100: node1": "configure location vip-home vip 100: node1",
}


@pytest.mark.parametrize("line", AT_ONCE)
def test_a_line_works_at_once(line: str):
    assert run_typed(Shell(CLUSTER, options=Options(yes=True)).session, line).exit_code == 0


@pytest.mark.parametrize("line", OFFERED)
def test_a_line_works_with_one_more_enter(line: str):
    session = Shell(CLUSTER, options=Options(yes=True)).session
    with pytest.raises(HashellError) as caught:
        run_typed(session, line)
    assert caught.value.correction == OFFERED[line]
    assert run_typed(session, OFFERED[line]).exit_code == 0
