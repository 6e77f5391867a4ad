"""Each kind of pair refuses what is wrong, goes back after a failure, moves, and fails over. The tests are steps."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from tests.e2e.imports.lab import NAMES, HeartbeatPair, KeepalivedPair, OldPair
from tests.labs.hosts.client import Probe, Watch
from tests.labs.hosts.sudo_user import ask_for_password
from tests.labs.stacks.stack import LIMIT_S, LOOK_S
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow
HTTPD = "/etc/init.d/httpd"
ONLY_FOR_THE_OLD = {
    "heartbeat": '[ "$1" != start ] || [ -n "$HA_FUNCS" ] || { echo "no licence" >\\&2; exit 1; }',
    "keepalived": '[ "$1" != status ] || pidof keepalived >/dev/null || exit 3',
}
"""With this line, the script works only under the old cluster."""


@pytest.fixture(
    scope="module",
    params=[
        pytest.param(HeartbeatPair, marks=[pytest.mark.gate, pytest.mark.needs(*HeartbeatPair.needs)]),
        pytest.param(KeepalivedPair, marks=pytest.mark.needs(*KeepalivedPair.needs)),
    ],
)
def pair(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[OldPair]:
    with request.param(tmp_path_factory.mktemp("import")) as made:
        yield made


def files_of_hashell(pair: OldPair) -> list[str]:
    return [pair.sh(name, "ls /etc/hashell") for name in NAMES]


def test_nothing_is_changed_in_a_dry_run_unasked_or_if_sudo_wants_a_password(pair: OldPair) -> None:
    told = json.loads(pair.move("--dry-run", "--json").ok().out)["data"]
    assert "on node2, then on node1" in told["steps"][1]["text"]
    assert told["account"]
    unasked = pair.move()
    assert (unasked.code, "add --yes" in unasked.err, "stays on node1" in unasked.out) == (1, True, True)
    ask_for_password(pair["node2"], is_asked=True)
    refused = pair.move("--yes")
    ask_for_password(pair["node2"], is_asked=False)
    assert (refused.code, "node2: ops is not root" in refused.err, "password" in refused.err) == (1, True, True)
    assert files_of_hashell(pair) == ["", ""]


def test_a_service_that_hashelld_cannot_start_goes_back_to_the_old_cluster(pair: OldPair) -> None:
    for name in NAMES:
        pair[name].write(
            HTTPD,
            pair.sh(name, f"cp {HTTPD} /srv; sed 's,^dir=.*,&\\n{ONLY_FOR_THE_OLD[pair.program]},' {HTTPD}"),
            0o755,
        )
    failed = pair.move("--yes")
    assert (failed.code, "manages the services again" in failed.err) == (1, True)
    assert ("no licence" if pair.program == "heartbeat" else f"{pair.service} has not started") in failed.err
    pair.assert_old_alone()
    for name in NAMES:
        assert pair.sh(name, "cd /var/lib/hashell; ls */hashelld.sqlite").split() == ["failed-import/hashelld.sqlite"]
        pair.sh(name, f"cp /srv/httpd {HTTPD}")


def test_one_command_moves_it_and_the_client_hears_only_from_the_same_node(pair: OldPair) -> None:
    with Probe(pair.network) as probe, Watch(pair.network) as watch:
        pair.await_answer(probe, "node1")
        pair.move("--yes").ok()
        pair.assert_moved()
        assert ([node for _at, node in probe.answers], watch.most_at_once()) == (["node1"], 1)
        assert [held for _at, held in watch.changes] == [set(), {"node1"}]
    assert "already runs this cluster" in pair.move("--yes").ok().out


def test_it_fails_over_and_back(pair: OldPair) -> None:
    with Probe(pair.network) as probe:
        pair.await_answer(probe, "node1")
        pair.cut_power("node1")
        pair.await_answer(probe, "node2")
        pair.boot("node1", with_daemon=False)
        pair.await_answer(probe, "node1")
    wait_until(lambda: pair.is_idle(*NAMES), LIMIT_S, "both nodes are online", LOOK_S)
    pair.assert_moved()
