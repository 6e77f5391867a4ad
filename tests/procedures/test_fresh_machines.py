"""A node and the arbiter are installed anew, and the administrator also tries the wrong commands.

The tests are steps, in this order.
"""

from __future__ import annotations

import json
import signal
from collections.abc import Iterator

import pytest

from tests.labs.hosts.netns import KEY
from tests.labs.stacks.stack import LIMIT_S, LOOK_S
from tests.labs.waiting import wait_until
from tests.procedures.clusters import EXTRA, Cluster, found, init_words
from tests.procedures.procedures import TOML
from tests.procedures.site import HERE, NEEDS, Site


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NEEDS)]
FILES = f"cat {KEY} /etc/hashell/secrets/*; sed 1,2d {TOML}"
REPLACE = ("cluster", "replace", "node2")


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with Site(tmp_path_factory.mktemp("fresh"), Cluster.ARBITER.hosts, []) as made:
        found(made, Cluster.ARBITER)
        made.give("--force", "resource", "param", "power", "set", "password", "rack-4711").ok()
        made.give("--force", "resource", "secret", "power", "stash", "password").ok()
        made.await_whole()
        yield made


def test_a_living_node_is_not_replaced_and_keeps_its_key(site: Site) -> None:
    assert "node2 is online" in site.give("--force", *REPLACE).err
    assert "hashelld runs here" in site.shell(HERE, "--force", "cluster", "init", site.named(HERE)).err


def test_init_on_the_fresh_machine_leaves_the_cluster_alone(site: Site) -> None:
    site.sh(HERE, f"echo '# Edited since.' >>{TOML}")
    site.wiped["node2"] += 1
    site.cut_power("node2")
    site.await_service(HERE)
    site.wipe("node2")
    before, init = site.sh(HERE, FILES), init_words(site, Cluster.ARBITER)
    without_ssh = site.run("node2", "env", "HASHELL_SSH_USER=nobody", "hashell", *init)
    for ran in (site.give(*init, on="node2"), site.give("--force", *init, on="node2"), without_ssh):
        assert (ran.code, "hashell cluster replace node2" in ran.err) == (1, True), ran.err
    assert (site.sh(HERE, FILES), site.sh("node2", "ls /etc/hashell")) == (before, "")


def test_a_changed_host_key_is_explained(site: Site) -> None:
    address = site["node2"].address
    site.sh(HERE, f"ssh-keygen -q -t ecdsa -N '' -f /srv/old; echo {address} $(cat /srv/old.pub) >/srv/known")
    settings = "UserKnownHostsFile /srv/known\nGlobalKnownHostsFile /dev/null\nStrictHostKeyChecking yes"
    site.sh(HERE, f"cd /root/.ssh; touch config; mv config usual; echo '{settings}' | cat - usual >config")
    told = site.give(*REPLACE).err
    site.sh(HERE, "cd /root/.ssh; mv usual config")
    assert f"ssh-keygen -R {address}" in told


def test_nothing_is_changed_in_a_dry_run_unasked_or_without_a_secret(site: Site) -> None:
    assert "the secrets of node1" in site.give(*REPLACE, "--dry-run").ok().out
    assert "add --yes" in site.shell(HERE, *REPLACE).err
    site.give("--force", "configure", "rsc_template", "later", "ocf:test:Single", "params", "password=secret:no").ok()
    assert "later needs /etc/hashell/secrets/no" in site.give(*REPLACE).err
    site.give("configure", "delete", "later").ok()
    assert site.sh("node2", "ls /etc/hashell") == ""


def test_the_machine_gets_the_present_files_and_tells_what_it_lacks(site: Site) -> None:
    agent = site["node2"].path("/usr/lib/ocf/resource.d/test/Single")
    agent.unlink()
    site.cut_power("node2")
    site.wiped["node2"] += 1
    site.boot("node2", with_daemon=False)
    with site.undisturbed():
        data = json.loads(site.give("--json", *REPLACE).ok().out)["data"]
    assert site.sh("node2", FILES) == site.sh(HERE, FILES)
    assert [(one["kind"], one["resources"]) for one in data["lacks"]] == [("agent", ["app"])]
    assert "was replaced already" in site.give(*REPLACE).ok().out


def test_a_fresh_arbiter_gets_only_the_secret_of_the_device(site: Site) -> None:
    assert site.sh(EXTRA, "ls /etc/hashell/shop.secrets") == "power-password"
    site.wiped[EXTRA] += 1
    site.cut_power(EXTRA)
    site.wipe(EXTRA)
    wait_until(
        lambda: (now := site.status(HERE)) and now.dc in site.members and now.quorum.votes == 2,
        LIMIT_S,
        "the arbiter is lost",
        LOOK_S,
    )
    advice = site.give("cluster", "replace", EXTRA).err
    with site.undisturbed():
        site.give(*advice.rpartition(": ")[2].split()).ok()
    assert site.sh(EXTRA, "ls /etc/hashell/shop.secrets") == "power-password"


def test_the_removal_of_the_arbiter_can_be_interrupted(site: Site) -> None:
    site.interruption = signal.SIGKILL
    with site.undisturbed():
        site.carry_out("cluster", "remove", EXTRA, is_shown=True)
    assert (site.sh(EXTRA, "ls /etc/hashell"), EXTRA in site.sh("node2", f"cat {TOML}")) == ("", False)
