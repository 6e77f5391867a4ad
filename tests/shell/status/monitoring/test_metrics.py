"""`metrics`: names and labels that existing dashboards need, and the page for Prometheus."""

from __future__ import annotations

import json
import re
import socket
import struct
import subprocess
import threading
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.commands.metrics import current
from hashell.errors import Unreachable, Usage
from hashell.outcomes import Listing
from hashell.session.session import Session
from hashell.status.monitoring.exporter import Exporter, parse_address
from hashell.status.monitoring.exposition import Metric, exposition
from hashell.status.monitoring.own_metrics import incident_metrics
from hashelld.model.ids import NodeId
from hashelld.model.incident import Incident
from hashelld.wire import client as wire
from hashelld.wire.log import Electorate
from hashelld.wire.setup import Link, Setup, Timers
from tests.shell.memory import MemoryClient, Shell
from tests.shell.patience import Hasty


LINE = re.compile(r'([a-z_]+)(?:\{((?:[a-z_]+="(?:[^"\\]|\\.)*",?)*)\})? (\S+)')
PAIR = re.compile(r'([a-z_]+)="((?:[^"\\]|\\.)*)"')
EXPR = re.compile(r"expr: (.*)")
LABELS = {
    "ha_cluster_pacemaker_nodes": {"node", "type", "status"},
    "ha_cluster_pacemaker_resources": {"node", "resource", "role", "managed", "status", "agent", "group", "clone"},
    "ha_cluster_pacemaker_node_attributes": {"node", "name", "value"},
    "ha_cluster_pacemaker_fail_count": {"node", "resource"},
    "ha_cluster_pacemaker_migration_threshold": {"node", "resource"},
    "ha_cluster_pacemaker_location_constraints": {"constraint", "node", "resource", "role"},
    "ha_cluster_pacemaker_stonith_enabled": set(),
    "ha_cluster_pacemaker_config_last_change": set(),
    "ha_cluster_corosync_quorate": set(),
    "ha_cluster_corosync_quorum_votes": {"type"},
    "ha_cluster_corosync_member_votes": {"node_id", "node", "local"},
    "ha_cluster_corosync_ring_errors": set(),
}
"""What the dashboards of ClusterLabs query, without those for sbd and DRBD."""

Samples = list[tuple[str, dict[str, str], float]]


def samples(text: str) -> Samples:
    """Read the exposition format."""
    found: Samples = []
    for line in text.splitlines():
        if not line.startswith("#"):
            read = LINE.fullmatch(line)
            assert read, line
            found.append((read[1], dict(PAIR.findall(read[2] or "")), float(read[3])))
    series = [(name, frozenset(pair for pair in labels.items() if pair[1])) for name, labels, _ in found]
    assert len(set(series)) == len(series), "a series comes twice"
    return found


def measured(shell: Shell) -> Samples:
    outcome = shell.run("metrics")
    assert isinstance(outcome, Listing)
    return samples(outcome.text)


def value(found: Samples, name: str, **labels: str) -> float:
    values = [v for n, given, v in found if n == name and labels.items() <= given.items()]
    assert len(values) == 1, (name, labels, values)
    return values[0]


def test_everything_that_dashboards_query_is_there():
    shell = Shell()
    shell.run("configure set web.port 81")
    shell.client.ask(wire.ChangeQuorum(votes={NodeId("node1"): 1}))
    shell.client.ask(wire.SetAttribute(node=NodeId("node1"), name="colour", value='re"d\n'))
    found = measured(shell)
    labels = {name: set(given) for name, given, _ in found}
    assert {name: labels.get(name) for name in LABELS} == LABELS


def test_values():
    shell = Shell()
    shell.client.fail("web", "node1", 1_000_000)
    shell.client.lose("node3")
    found = measured(shell)
    assert value(found, "ha_cluster_pacemaker_nodes", node="node1", status="dc") == 1
    assert value(found, "ha_cluster_pacemaker_nodes", node="node3", status="online") == 0
    assert value(found, "ha_cluster_pacemaker_fail_count", node="node1", resource="web") == float("inf")
    assert value(found, "ha_cluster_pacemaker_location_constraints", constraint="web-prefers-node1") == 100
    assert value(found, "ha_cluster_pacemaker_resources", resource="cache", group="apps", status="active") == 1
    assert value(found, "hashell_resource_up", resource="web") == 1
    assert value(found, "hashell_up") == 1


@pytest.mark.needs("promtool")
def test_prometheus_accepts_metrics_and_rules(tmp_path: Path):
    shell = Shell()
    shell.run("configure set web.port 81")
    outcome = shell.run("metrics")
    assert isinstance(outcome, Listing)
    checked = subprocess.run(
        ["promtool", "check", "metrics"], input=f"{outcome.text}\n", capture_output=True, text=True
    )
    assert (checked.returncode, checked.stderr) == (0, "")
    rules = shell.run("metrics --rules")
    assert isinstance(rules, Listing)
    (tmp_path / "rules.yml").write_text(rules.text)
    subprocess.run(["promtool", "check", "rules", tmp_path / "rules.yml"], check=True)
    names = {name for name, _, _ in samples(outcome.text)} | {"hashell_unsafe", "up"}
    assert set(re.findall(r"\b(?:hashell|ha_cluster)_[a-z_]+|\bup\b", " ".join(EXPR.findall(rules.text)))) <= names


def test_samples_of_the_same_series_are_merged():
    metric = Metric("failed", "", (({"a": "1"}, 0), ({"a": "2"}, 0), ({"a": "1", "b": ""}, 1), ({"a": "1"}, 0)))
    assert [(labels["a"], found) for _, labels, found in samples(exposition([metric]))] == [("1", 1), ("2", 0)]


def test_the_dashboard_can_be_imported():
    printed = Shell().run("metrics --dashboard")
    assert isinstance(printed, Listing)
    board = json.loads(printed.text)
    panels = board["panels"]
    assert len({panel["id"] for panel in panels}) == len(panels)
    places = [
        (panel["gridPos"]["x"] + x, panel["gridPos"]["y"] + y)
        for panel in panels
        for x in range(panel["gridPos"]["w"])
        for y in range(panel["gridPos"]["h"])
    ]
    assert len(set(places)) == len(places), "panels overlap"
    assert max(x for x, _ in places) < 24
    sources = re.findall(r'"uid": "([^"]+)"', json.dumps([panels, board["templating"]]))
    assert set(sources) == {"${datasource}"}


def test_the_last_outage_and_fencing_count():
    incidents = (
        Incident(id="1", kind="outage", resource="web", at_ms=1_000, ended_ms=9_000),
        Incident(id="2", kind="outage", resource="web", at_ms=20_000, ended_ms=20_500),
        Incident(id="3", kind="outage", resource="web", at_ms=30_000),
        Incident(id="4", kind="fencing", node=NodeId("node2"), at_ms=5_000, ended_ms=7_000, outcome="done"),
        Incident(id="5", kind="fencing", node=NodeId("node2"), at_ms=8_000, ended_ms=9_000, outcome="failed"),
    )
    found = samples(exposition(incident_metrics(reversed(incidents))))
    assert value(found, "hashell_resource_last_outage_seconds", resource="web") == 0.5
    assert value(found, "hashell_fencing_last_success_timestamp_seconds", node="node2") == 7
    assert value(found, "hashell_fencing_last_duration_seconds", node="node2") == 2


def test_labels_are_escaped():
    text = exposition([Metric("a", "A.", (({"name": 'a"\\\n'}, 1.5),)), Metric("empty", "Nothing.", ())])
    assert text == '# HELP a A.\n# TYPE a gauge\na{name="a\\"\\\\\\n"} 1.5\n'


@pytest.mark.parametrize(
    ("written", "meant"),
    [
        (":9664", ("::", 9664)),
        ("127.0.0.1:80", ("127.0.0.1", 80)),
        ("127.0.0.1", ("127.0.0.1", 9664)),
        ("[::1]:80", ("::1", 80)),
        ("[::1]", ("::1", 9664)),
    ],
)
def test_addresses(written: str, meant: tuple[str, int]):
    assert parse_address(written) == meant


def test_a_wrong_port_is_refused():
    with pytest.raises(Usage):
        parse_address(":99999")


@contextmanager
def serving(texts: Iterator[str]) -> Iterator[str]:
    with Exporter(("127.0.0.1", 0), texts.__next__) as exporter:
        thread = threading.Thread(target=exporter.serve_forever)
        thread.start()
        try:
            yield f"http://127.0.0.1:{exporter.server_address[1]}"
        finally:
            exporter.shutdown()
            thread.join()


def get(address: str) -> str:
    with urllib.request.urlopen(address, timeout=10) as answer:
        assert "version=0.0.4" in answer.headers["Content-Type"] or address.endswith("/")
        return answer.read().decode()


def test_metrics_are_served():
    with serving(iter(["a 1\n"])) as address:
        assert get(f"{address}/metrics") == "a 1\n"
        assert "/metrics" in get(f"{address}/")
        with pytest.raises(urllib.error.HTTPError) as refused:
            get(f"{address}/other")
        refused.value.close()


def test_a_client_that_goes_away_is_no_error(capfd: pytest.CaptureFixture[str]):
    gone = threading.Event()

    def slow() -> Iterator[str]:
        gone.wait(10)
        yield "a 1\n" * 1_000_000
        yield "b 1\n"

    with serving(slow()) as address:
        host, _, port = address.removeprefix("http://").partition(":")
        with socket.create_connection((host, int(port))) as client:
            client.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # Close by a reset.
        gone.set()
        assert get(f"{address}/metrics")
    assert capfd.readouterr().err == ""


def test_without_a_daemon_the_metrics_say_so():
    class Gone(MemoryClient):
        def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
            raise Unreachable("gone")

    assert value(samples(current(Shell().session)), "hashell_up") == 1
    found = samples(current(Session(Gone(), patience=Hasty())))
    assert value(found, "hashell_up") == 0
    assert value(found, "ha_cluster_scrape_success", collector="pacemaker") == 0
    assert value(found, "ha_cluster_scrape_duration_seconds", collector="pacemaker") > 0


@pytest.mark.parametrize("collector", ["pacemaker", "corosync"])
def test_each_collector_tells_its_success_and_duration(collector: str):
    found = measured(Shell())
    assert value(found, "ha_cluster_scrape_success", collector=collector) == 1
    assert value(found, "ha_cluster_scrape_duration_seconds", collector=collector) > 0


def test_links_are_rings_and_a_broken_one_is_an_error():
    shell = Shell()
    links = (Link(address="10.0.0.1"), Link(address="10.0.1.1", silent=(NodeId("node2"),)))
    setup = Setup(electorate=Electorate(votes={}), timers=Timers(deadtime_ms=600, election_ms=100), links=links)
    shell.client.status = replace(shell.client.status, setup=setup)
    found = measured(shell)
    assert value(found, "ha_cluster_corosync_rings", number="1", address="10.0.1.1") == 1
    assert value(found, "ha_cluster_corosync_ring_errors") == 1
