"""Daily work can be practised on the demo, whatever is installed on the machine."""

from __future__ import annotations

import pytest

from hashell.demo.cluster import Watcher
from hashell.demo.nodes import DemoCluster
from hashell.web import actions


pytestmark = pytest.mark.slow


def test_recipes_run_with_stand_ins(demo: DemoCluster) -> None:
    with Watcher(demo, demo.nodes[0]) as watcher:
        for words in (
            "virtual-ip id=v ip=192.0.2.99",
            "service id=shop unit=no-such-unit ip=192.0.2.98",
            "ipmi-fencing node=node1 ip=127.0.0.1 user=ha password=hunter2",
        ):
            lines = [f"script run {words} --wait"]
            assert "the demo" in "".join(actions.preview(watcher.session.client, lines).warnings)
            done = actions.run(watcher.session.client, lines, confirmed="").result
            assert done.is_done, done.text
        results = [one for view in watcher.wait_idle().nodes for one in view.status.operations]
    assert not [one for one in results if one.is_failed]
    started = {one.resource for one in results if one.operation == "start"}
    assert started >= {"v", "shop-ip", "shop-unit", "fence-node1"}
