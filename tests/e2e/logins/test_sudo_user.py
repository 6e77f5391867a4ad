"""A sudo user makes a cluster and works on it. Root has no key, and may not log in. The tests are steps."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from tests.e2e.logins.lab import APP
from tests.labs.hosts import sudo_user
from tests.labs.hosts.sudo_user import HOME, as_user, ask_for_password, hand_over
from tests.labs.loopback import Ran
from tests.labs.stacks.hashelld import FENCING
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until
from tests.labs.worlds import SMALL
from tests.stacks.sbd.lab import NewMachines, await_app, sh, started


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NewMachines.needs, *sudo_user.NEEDS, "heartbeat:Dummy")]
PAIR = ("node1", "node2")
WHO = "cluster run 'id -un'"


@pytest.fixture(scope="module")
def machines(tmp_path_factory: pytest.TempPathFactory) -> Iterator[NewMachines]:
    """No machine knows the name of another, and the user knows host keys only by address."""
    with NewMachines(tmp_path_factory.mktemp("sudo"), Setup(world=SMALL)) as made:
        for name in made.names:
            hand_over(made[name])
            forget_names(made, name)
            sh(made, name, f"sed -i 's/^[^,]*,//' {HOME}/.ssh/known_hosts")
        yield made


def forget_names(lab: NewMachines, name: str) -> None:
    lab[name].write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {name}\n")


def sudo(lab: NewMachines, line: str, before: str = "") -> Ran:
    return as_user(lab["node1"], f"{before} sudo hashell --yes {line}")


def named(lab: NewMachines, *names: str) -> str:
    return " ".join(f"{name}={lab[name].address}" for name in names)


def outputs(ran: Ran) -> list[str]:
    return [row["output"] for row in json.loads(ran.ok().out)["rows"]]


@pytest.fixture(scope="module")
def lab(machines: NewMachines) -> NewMachines:
    """The first step, which the tests of both tiers need: init names a sudo that wants a password, and then works."""
    init = f"cluster init {named(machines, *PAIR)} --ssh --timers vm"
    ask_for_password(machines["node2"], is_asked=True)
    refused = sudo(machines, init)
    ask_for_password(machines["node2"], is_asked=False)
    assert (refused.code, "node2: ops is not root" in refused.err, "password" in refused.err) == (1, True, True)
    assert [sh(machines, name, "ls /etc/hashell") for name in PAIR] == ["", ""]
    assert json.loads(sudo(machines, f"--json {init}").ok().out)["data"]["by_hand"] == []
    return machines


@pytest.mark.gate
def test_init_works_with_the_keys_of_the_user(lab: NewMachines) -> None:
    assert sh(lab, "node1", f"ls -A /root/.ssh; stat -c %U {HOME}/.ssh/known_hosts") == "ops"
    assert outputs(sudo(lab, f"--json {WHO}")) == ["root", "root"]


def test_without_sudo_a_command_runs_as_the_user(lab: NewMachines) -> None:
    assert outputs(as_user(lab["node1"], f"hashell --json {WHO} node1 node2")) == ["ops", "ops"]


def test_a_password_is_named_before_the_first_node_is_changed(lab: NewMachines) -> None:
    lab.configure(FENCING + APP + "location first app 1: node1\n", "node1")
    await_app(lab, "node1")
    since = started(lab, "node1")
    ask_for_password(lab["node2"], is_asked=True)
    for line in ("cluster run 'touch /srv/changed'", "cluster stop --all", "cluster rolling 'touch /srv/changed'"):
        refused = sudo(lab, line)
        assert (refused.code, "a password is required" in refused.err) == (1, True)
    ask_for_password(lab["node2"], is_asked=False)
    assert (sh(lab, "node1", "ls /srv"), started(lab, "node1")) == ("", since)


def test_a_key_that_is_only_in_the_agent_of_the_user_works(lab: NewMachines) -> None:
    as_user(lab["node1"], "mv .ssh/id_ecdsa* .; echo 'IdentityAgent SSH_AUTH_SOCK' >.ssh/config").ok()
    without = sudo(lab, WHO)
    with_agent = as_user(lab["node1"], f'ssh-agent bash -c "ssh-add id_ecdsa && sudo hashell --json {WHO}; exit"')
    as_user(lab["node1"], "mv id_ecdsa* .ssh; rm .ssh/config").ok()
    assert (without.code, "Permission denied" in without.out + without.err) == (1, True)
    assert outputs(with_agent) == ["root", "root"]


def test_a_node_is_added_while_the_service_runs_on(lab: NewMachines) -> None:
    since, add = started(lab, "node1"), f"cluster add {named(lab, 'node3')} --ssh"
    assert "install hashell there" in sudo(lab, f"{add} --dry-run").ok().out
    assert "node3 has joined, and votes" in sudo(lab, add).ok().out
    lab.await_idle(*lab.names)
    quorum = lab.status("node3").quorum
    assert (quorum.total, quorum.two_node, started(lab, "node1")) == (3, False, since)
    assert "in the cluster already" in sudo(lab, add).ok().out


def test_a_stopped_node_is_not_added_again(lab: NewMachines) -> None:
    sudo(lab, "cluster stop node3").ok()
    assert "cluster replace node3" in sudo(lab, f"cluster add {named(lab, 'node3')} --ssh").err
    sudo(lab, "cluster start node3").ok()
    lab.await_idle(*lab.names)


def test_names_that_no_longer_resolve_give_way_to_the_addresses(lab: NewMachines) -> None:
    forget_names(lab, "node1")
    assert outputs(sudo(lab, f"--json {WHO}")) == ["root"] * 3
    sudo(lab, "cluster rolling 'id -un >>/srv/patched'").ok()
    assert [sh(lab, name, "cat /srv/patched") for name in lab.names] == ["root"] * 3


def test_a_run_goes_on_after_the_reboot_of_the_own_node(lab: NewMachines) -> None:
    sudo(lab, "cluster rolling --reboot true").ok()

    def has_ended() -> bool:
        is_back = lab["node1"].boots == 2 and lab.is_idle(*lab.names)
        return is_back and "rolling" not in lab.shell("node2", "configure", "show").out

    wait_until(has_ended, LIMIT_S, "the run has ended", 1)
    assert ([lab[name].boots for name in lab.names], lab.fenced) == ([2, 2, 2], [])


def test_a_host_key_that_has_changed_is_refused_under_every_spelling(lab: NewMachines) -> None:
    sh(
        lab,
        "node2",
        "cd /etc/ssh; rm *_key*; ssh-keygen -q -t ecdsa -N '' -f ssh_host_ecdsa_key; systemctl restart ssh",
    )
    refused = sudo(lab, "cluster run 'touch /srv/changed' node2")
    assert (refused.code, "has changed" in refused.out + refused.err) == (1, True)
    assert "changed" not in sh(lab, "node2", "ls /srv")
