"""Others go on: a bystander starts, stops, recovers and fails over without waiting for a broken resource.

Its time does not run while it would also wait in a healthy cluster: in maintenance, without quorum, and while a node is
taken over or joins. A fault of a whole machine leaves no bystanders: `availability` judges those runs.
"""

from __future__ import annotations

from typing import Final

from hashelld.model.ids import Millis
from hashelld.takeover.devices import POWER_OFF_MS
from tests.sim.checks.violation import Violation
from tests.sim.lasting.cluster import LOOK_EVERY_MS, Cluster
from tests.sim.lasting.services import BYSTANDERS, Service
from tests.sim.machines.host import Host


PROMPT_MS: Final[Millis] = 3_500
"""Two stops and two starts take up to 1.4 s, and a fencing device 1.5 s. A slow or hung operation takes 8 s or more."""
JOIN_MS: Final[Millis] = 2_000
DEVICE_MS: Final[Millis] = 1_500


class Bystanders:
    """Measures how long each is not as it should be; raises `Violation`."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._waited_ms = dict.fromkeys(BYSTANDERS, 0)
        self._excused_until_ms: Millis = 0
        cluster.world.on_power_cut.append(self._on_power_cut)
        cluster.world.on_daemon_start.append(lambda _: self._excuse(JOIN_MS))
        self._look()

    def _on_power_cut(self, host: Host) -> None:
        self._excuse(host.settings.deadtime_ms + self._delay_ms(host) + (host.settings.ended_ms or DEVICE_MS) + JOIN_MS)

    def _delay_ms(self, host: Host) -> Millis:
        """If the first node of a pair crashes, the second waits for the default delay: hashell-fencing(7)."""
        names = self._cluster.world.names
        if len(names) == 2 and host.name == self._cluster.crashing == min(names):
            return host.settings.deadtime_ms + POWER_OFF_MS
        return 0

    def _excuse(self, span_ms: Millis) -> None:
        self._excused_until_ms = max(self._excused_until_ms, self._cluster.now + span_ms)

    def _look(self) -> None:
        cluster = self._cluster
        cluster.world.timeline.after(LOOK_EVERY_MS, self._look)
        is_machine_sick = any(fault.is_of_machine for fault in cluster.faults.values())
        if cluster.is_in_maintenance or cluster.is_committing or is_machine_sick or not cluster.has_quorum:
            self._excuse(LOOK_EVERY_MS)
        for service in BYSTANDERS:
            if is_settled(cluster, service):
                self._waited_ms[service] = 0
            elif cluster.now >= self._excused_until_ms:
                self._waited_ms[service] += LOOK_EVERY_MS
            if self._waited_ms[service] > PROMPT_MS:
                raise Violation("others-go-on", f"{service[0].name} has waited for more than {PROMPT_MS} ms")


def is_settled(cluster: Cluster, service: Service) -> bool:
    """Does a bystander run where it may, or is it stopped if it may run nowhere?"""
    fit, places = cluster.fit_for(service), [cluster.serving(part) for part in service]
    if not fit:
        return not any(places)
    return all(nodes and nodes[0] in fit for nodes in places)
