"""`cluster readiness`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated

from hashell.errors import HashellError
from hashell.grammar.kinds import Kind, flag
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Outcome
from hashell.outcomes.readiness import QUORUM_DISK
from hashell.session.session import Session
from hashell.status.current_checks import await_checks
from hashelld.cib.resources import fencing_devices


if TYPE_CHECKING:
    from hashell.planning.readiness.losses import Part


def _parts(scope: Scope, _before: tuple[str, ...]) -> list[Candidate]:
    found = [Candidate(node, "node") for node in scope.node_names()]
    found += [Candidate(device, "fencing device") for device in fencing_devices(scope.cib())]
    try:
        setup = scope.status().setup
    except HashellError:
        setup = None
    if setup is not None:
        arbiter = setup.electorate.network_arbiter or (setup.electorate.arbiter and QUORUM_DISK)
        found += [Candidate(link.address, "link") for link in setup.links]
        found += [Candidate(name, "ping node") for name in setup.pings]
        found += [Candidate(disk.path, "SBD disk") for check in setup.checks.values() for disk in check.sbd_disks]
        found += [Candidate(arbiter, "arbiter")] if arbiter else []
    return list({one.text: one for one in found}.values())


PartName = Annotated[str, Kind(name="part", help="a node, link, fencing device, SBD disk or arbiter", offer=_parts)]
Deep = Annotated[bool, flag("also check the resources, their files and units on all nodes, by ssh")]


@command("cluster", "readiness", examples=("cluster readiness", "cluster readiness node1", "cluster readiness --deep"))
def cluster_readiness(session: Session, *part: PartName, deep: Deep = False) -> Outcome:
    """Show which failures the services would survive.

    The command simulates the loss of each node, link, fencing device, disk and arbiter, one at a time. It shows which
    services would recover, where and how soon. With names, it examines only those parts and lists every service.
    Nothing is changed.

    The exit code is 1 if a loss would leave a service down or a node unfenced; the loss of the cluster's only link does
    not count. With --deep, it is also 1 if files differ, a systemd unit is not fit to move, another machine has a
    floating address, or a node cannot be checked. See hashell-readiness(7).
    """
    from hashell.cluster.deep_check.verdict import lacks_in, with_deep_check
    from hashell.cluster.sbd.examine import sbd_findings, with_sbd
    from hashell.planning.failback.failovers import read_past
    from hashell.planning.readiness.report import examine

    def go_on(lost: Part, number: int, count: int) -> bool:
        session.progress.update(f"planning for the loss of {lost.name} ({number} of {count})")
        return True

    with session.progress.waiting("waiting for the nodes to check themselves"):
        await_checks(session)
    view, status = session.view(), session.status()
    check, enabled = None, None
    if deep:
        from hashell.cluster.deep_check.run import check_deeply

        examine(view, status, names=part, go_on=lambda *_: False)  # Refuses a wrong name before the nodes are asked.
        check, enabled = check_deeply(session)
    with session.progress.waiting("planning for each loss"):
        lacks, past = {} if check is None else lacks_in(check), read_past(session.client, status, view.cib)
        found = examine(
            view, status, names=part, go_on=go_on, more_lacks=lacks, enabled=enabled, incidents=past.incidents
        )
    found = with_sbd(found, sbd_findings(session))
    return found if check is None else with_deep_check(found, check)
