"""What pcs reads from corosync and its file: `quorum status`, `quorum config`, `cluster config`."""

from __future__ import annotations

import json
from collections.abc import Callable
from ipaddress import ip_address

from hashell.cluster.config_files import addresses_in
from hashell.cluster.machines import machines_of
from hashell.compat.corosync_quorumtool import OPTIONS, answer
from hashell.compat.members import full_members
from hashell.compat.pcs.job import Asking, Function, Job, Reply, Shown, own
from hashell.compat.pcs.reading.formats import CMD, JSON, format_of
from hashell.compat.pcs.refusal import PcsRefused
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld.agents.shims.options import read_options
from hashelld.wire.setup import Setup


def _of_quorum(text: Callable[[Session], str]) -> Function:
    """Corosync's forms are made from what hashelld reports. Of another cluster, hashell's own command tells."""

    def function(job: Job) -> Reply:
        return Asking(lambda session: Shown(text(session))) if job.software == HASHELLD else own("cluster", "quorum")

    return function


def _quorum_tool(option: str) -> Function:
    return _of_quorum(lambda session: answer(session, read_options((option,), OPTIONS)).out)


quorum_status = _quorum_tool("-p")
corosync_status = _quorum_tool("-l")


def _setup(session: Session) -> Setup:
    setup = session.status().setup
    if setup is None:
        raise PcsRefused("the settings of the cluster are not known: its status does not show them")
    return setup


def _quorum_options(setup: Setup) -> dict[str, str]:
    """The modes that are on, by corosync's names."""
    voters = setup.electorate
    window_ms = voters.last_man_standing_ms
    modes = {
        "auto_tie_breaker": voters.tie_breaker is not None,
        "last_man_standing": window_ms is not None,
        "two_node": voters.two_node,
        "wait_for_all": voters.wait_for_all,
    }
    window = {} if window_ms is None else {"last_man_standing_window": str(window_ms)}
    return {name: "1" for name, is_on in modes.items() if is_on} | window


def _listed(options: dict[str, str]) -> list[str]:
    return [f"  {name}: {value}" for name, value in sorted(options.items())]


def quorum_config(job: Job) -> Reply:
    """`quorum config`. Of another cluster, or if access rights hide the settings, hashell's command tells."""
    status = job.status() if job.software == HASHELLD else None
    if status is None or status.setup is None:
        return own("cluster", "quorum")
    return Shown("\n".join(("Options:", *_listed(_quorum_options(status.setup)))))


def cluster_config(job: Job) -> Asking:
    """`cluster config [show]`: the nodes with their addresses, the time until one is lost, and the quorum modes."""
    form = format_of(job)
    if form == CMD:
        raise PcsRefused("'pcs cluster setup' does not set up hashelld: keep a copy of hashelld.toml instead")
    if job.software != HASHELLD:
        raise PcsRefused("this shows the settings of hashelld; those of corosync are in corosync.conf")
    return Asking(lambda session: Shown(_cluster_json(session) if form == JSON else _cluster_text(session)))


def _nodes(session: Session) -> list[tuple[str, int, tuple[str, ...]]]:
    """Names, numbers and addresses. Who cannot read hashelld.toml learns only this node's addresses."""
    local = {str(session.status().node): tuple(link.address for link in _setup(session).links)}
    addresses = local | addresses_in(machines_of(session).toml())
    return [(one.name, one.number, addresses.get(one.name, ())) for one in full_members(session)]


def _cluster_text(session: Session) -> str:
    setup = _setup(session)
    lines = [f"Cluster Name: {session.status().cluster}", "Transport: udpu", "Nodes:"]
    for name, number, addresses in _nodes(session):
        lines += [f"  {name}:", *(f"    Link {at} address: {one}" for at, one in enumerate(addresses))]
        lines.append(f"    nodeid: {number}")
    lines += ["Totem Options:", f"  token: {setup.timers.deadtime_ms}"]
    modes = _listed(_quorum_options(setup))
    return "\n".join((*lines, *(["Quorum Options:"] if modes else []), *modes))


def _cluster_json(session: Session) -> str:
    setup = _setup(session)
    nodes = [
        {
            "name": name,
            "nodeid": str(number),
            "addrs": [{"addr": one, "link": str(at), "type": _kind(one)} for at, one in enumerate(addresses)],
        }
        for name, number, addresses in _nodes(session)
    ]
    found: dict[str, object] = {"cluster_name": session.status().cluster, "cluster_uuid": None, "transport": "UDPU"}
    found |= {f"{name}_options": {} for name in ("transport", "compression", "crypto", "links")}
    found |= {"totem_options": {"token": str(setup.timers.deadtime_ms)}, "nodes": nodes}
    return json.dumps(found | {"quorum_options": _quorum_options(setup), "quorum_device": None})


def _kind(address: str) -> str:
    try:
        return f"IPv{ip_address(address).version}"
    except ValueError:
        return "FQDN"
