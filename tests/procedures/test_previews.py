"""The walk of `tests/sim/previews/` for the commands that need servers: the agents do what the preview said."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import msgspec
import pytest

from hashell.outcomes import Change, Message, Outcome, Planned
from hashelld.model.action import Action, ActionKind
from hashelld.policy.graph import Transition
from tests.labs.hosts.netns import Host
from tests.labs.loopback import Ran
from tests.labs.stacks.stack import LIMIT_S
from tests.labs.waiting import wait_until
from tests.procedures.clusters import Cluster, found
from tests.procedures.procedures import NEW, PROCEDURES, WITH_NEW_MACHINE
from tests.procedures.site import DISKS, HERE, NEEDS, Site
from tests.sim.previews.promise import Deed, broken, promised
from tests.sim.previews.rows import ON_SERVERS
from tests.stacks.sbd.lab import loop_devices


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NEEDS)]

AGENT = """\
#!/bin/sh
state=/run/noted-${OCF_RESOURCE_INSTANCE%:*}
case $1 in
meta-data) echo '<resource-agent name="Noted"><parameters/><actions><action name="promote" timeout="20s"/>
    <action name="demote" timeout="20s"/></actions></resource-agent>'; exit ;;
monitor) exit "$(cat "$state" 2>/dev/null || echo 7)" ;;
start|demote) echo 0 >"$state" ;;
promote) echo 8 >"$state" ;;
stop) rm -f "$state" ;;
*) exit 0 ;;
esac
echo "$1 $OCF_RESOURCE_INSTANCE $(uname -n)" >>SHARED/deeds
"""
SERVICES = """\
primitive disk ocf:test:Noted
primitive web ocf:test:Noted
primitive db ocf:test:Noted op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted
group shop disk web
clone dbs db meta promotable=true
location shop-home shop 10: node1
location dbs-home dbs role=Promoted 20: node1
location dbs-away dbs role=Promoted 10: node2
"""
NOTED = ("disk", "web", "db")


class Previewing(Site):
    """Compares each command of a procedure with its preview, once `is_comparing` is set."""

    is_comparing = False

    def carry_out(self, *words: str, on: str = HERE, **options: Any) -> Ran:
        if not self.is_comparing:
            return super().carry_out(*words, on=on, **options)
        self._settle()
        count = len(self.lines("deeds"))
        preview = _outcome(json.loads(self.give("--json", *words, "--dry-run", on=on).ok().out))
        ran = super().carry_out(*words, on=on, **options)
        self._settle()
        done = [Deed(*line.split()) for line in self.lines("deeds")[count:]]
        assert broken([one for one in promised(preview) if one.resource in NOTED], done) == [], words
        self.assert_unharmed()
        return ran

    def _settle(self) -> None:
        """A daemon that runs has joined, and the DC is idle."""

        def has_settled() -> bool:
            told = [status for name in self.names if self[name].pid and (status := self.status(name))]
            online = {view.node for one in told if one.node == one.dc for view in one.nodes if view.online}
            return all(one.node in (*online, one.quorum.arbiter) and one.phase == "idle" for one in told)

        wait_until(has_settled, LIMIT_S, "the cluster settles", 1)

    def _prepare(self, host: Host) -> None:
        super()._prepare(host)
        host.write("/usr/lib/ocf/resource.d/test/Noted", AGENT.replace("SHARED", str(self.shared)), 0o755)


def _outcome(answer: dict[str, Any]) -> Outcome:
    if answer["type"] != "plan":
        return Message(text="", data=answer.get("data", {}))
    actions = tuple(
        Action(kind=ActionKind(one["kind"]), operation=one["operation"], resource=one["resource"], node=one["node"])
        for one in answer["transition"]["actions"]
    )
    changes = msgspec.convert(answer["changes"], tuple[Change, ...])
    return Planned(transition=Transition(actions=actions), changes=changes)


@pytest.mark.parametrize("procedure", sorted(set(ON_SERVERS.values())))
def test_the_agents_do_what_the_preview_said(procedure: str, tmp_path: Path) -> None:
    cluster = Cluster.TICKET
    names = (*cluster.hosts, NEW) if procedure in WITH_NEW_MACHINE else cluster.hosts
    with loop_devices(tmp_path, len(DISKS)) as devices, Previewing(tmp_path, names, devices) as site:
        found(site, cluster)
        site.configure(f"{SERVICES}node {HERE} attributes standby=on\n", HERE)
        site.await_whole()
        site.give("--wait", "node", "online", HERE).ok()
        assert {"start web node2", "promote db node2"} <= {*site.lines("deeds")}
        site.is_comparing = True
        PROCEDURES[procedure](site, cluster)
