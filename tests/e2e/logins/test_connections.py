"""A command opens one connection to each node, ends it, and does not get itself shut out. No cluster is needed."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from hashell.cluster.ssh.lockouts import PAUSE_S
from tests.labs.hosts import sudo_user
from tests.labs.hosts.sudo_user import as_user, hand_over
from tests.labs.loopback import Ran, environment
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until
from tests.stacks.sbd.lab import NewMachines, sh


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NewMachines.needs, *sudo_user.NEEDS, "iptables", "script")]
RUN = "sudo hashell cluster run"
LIMIT = """\
iptables -A INPUT -p tcp --dport 22 -m conntrack --ctstate NEW -m recent --set
iptables -A INPUT -p tcp --dport 22 -m conntrack --ctstate NEW -m recent --update --seconds 30 --hitcount 6 -j REJECT
"""
"""What `ufw limit ssh` loads."""
LEFT = "ls /tmp | grep hashell-ssh || grep -ls 'ControlMaster=ye[s]' /proc/[0-9]*/cmdline || true"
CALLS = """\
import os, sys
from concurrent.futures import ThreadPoolExecutor
from hashell.client.programs import LocalPrograms
from hashell.cluster.ssh.at_once import on_each
from hashell.cluster.ssh.runner import NOTHING, Runner
from hashell.cluster.ssh.script import Script
programs = LocalPrograms()
runner = Runner(own="node1", probes=programs, programs=lambda: programs, addresses=lambda: {"node2": sys.argv[1]})
for line in sys.stdin:
    print(eval(line), flush=True)
"""
"""One long command, whose steps the test gives."""


@pytest.fixture(scope="module")
def machines(tmp_path_factory: pytest.TempPathFactory) -> Iterator[NewMachines]:
    """The user's key works. Root has another one, which node2 does not know."""
    with NewMachines(tmp_path_factory.mktemp("connections"), Setup(names=("node1", "node2"))) as made:
        for name in made.names:
            hand_over(made[name])
        sh(
            made,
            "node1",
            f"cd /root/.ssh; cp {sudo_user.HOME}/.ssh/known_hosts .; ssh-keygen -q -t ecdsa -N '' -f id_ecdsa",
        )
        sh(made, "node2", "cp /etc/ssh/sshd_config /etc/ssh/usual")
        yield made


@pytest.fixture
def lab(machines: NewMachines) -> Iterator[NewMachines]:
    yield machines
    sh(
        machines,
        "node2",
        "iptables -F; cp /etc/ssh/usual /etc/ssh/sshd_config; systemctl reset-failed; systemctl restart ssh",
    )
    sh(machines, "node1", f"rm -rf /run/hashell-ssh {sudo_user.HOME}/.ssh/config")
    await_nothing_left(machines)  # A command waits only briefly for the end of its ssh, and the next test would see it.


class Log:
    """What the sshd of node2 has logged since this was made."""

    def __init__(self, lab: NewMachines) -> None:
        self._lab = lab
        self._before = len(self._text())

    def _text(self) -> str:
        return sh(self._lab, "node2", "journalctl --sync; journalctl -q -o cat -t sshd -t sshd-session")

    @property
    def logins(self) -> int:
        return self._text()[self._before :].count("Accepted publickey")

    @property
    def refusals(self) -> int:
        return self._text()[self._before :].count("Connection closed by authenticating user")


class Command:
    """Runs `CALLS` as the user."""

    def __init__(self, lab: NewMachines) -> None:
        words = lab["node1"].inside("runuser", "-u", "ops", "--", sys.executable, "-c", CALLS, lab["node2"].address)
        self.process = subprocess.Popen(
            words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment()
        )

    def value(self, expression: str) -> str:
        assert self.process.stdin is not None
        assert self.process.stdout is not None
        print(expression, file=self.process.stdin, flush=True)
        return self.process.stdout.readline().strip()

    def error(self) -> str:
        """Why a script cannot be run on node2."""
        return self.value('runner.read("node2", NOTHING).error')


@pytest.fixture
def command(lab: NewMachines) -> Iterator[Command]:
    made = Command(lab)
    with made.process:
        yield made


def typed(lab: NewMachines, line: str) -> Ran:
    return as_user(lab["node1"], line)


def await_nothing_left(lab: NewMachines) -> None:
    wait_until(lambda: not sh(lab, "node1", LEFT), LIMIT_S, "no connection and no socket is left", 0.1)


@pytest.mark.gate
def test_only_the_first_command_tries_the_login_that_is_refused(lab: NewMachines) -> None:
    log = Log(lab)
    for _ in range(4):
        typed(lab, f"{RUN} true node2").ok()
    assert (log.logins, log.refusals, sh(lab, "node1", LEFT)) == (4, 1, "")


def test_the_other_login_is_found_once_the_remembered_one_is_refused(lab: NewMachines) -> None:
    typed(lab, f"{RUN} true node2").ok()
    lab["node2"].write("/root/.ssh/authorized_keys", sh(lab, "node1", "cat /root/.ssh/id_ecdsa.pub"), 0o600)
    sh(lab, "node2", "sed -i -e 1d /etc/ssh/sshd_config; echo >/etc/ssh/no_keys")
    sh(lab, "node2", "printf 'Match User ops\\nAuthorizedKeysFile /etc/ssh/no_keys\\n' >>/etc/ssh/sshd_config")
    sh(lab, "node2", "systemctl restart ssh")
    log = Log(lab)
    for _ in range(3):
        typed(lab, f"{RUN} true node2").ok()
    assert (log.logins, log.refusals) == (3, 1)


def test_without_any_login_each_is_tried_once_and_the_next_command_waits(lab: NewMachines) -> None:
    sh(lab, "node2", "sed -i '1i AuthorizedKeysFile none' /etc/ssh/sshd_config; systemctl restart ssh")
    log = Log(lab)
    first = typed(lab, f"{RUN} true node2")
    assert (first.code, log.refusals, "Waiting" in first.err) == (1, 2, False)
    assert "node2 has just refused several logins. Waiting" in typed(lab, f"{RUN} true node2").err


def test_quick_commands_wait_behind_a_limit_and_succeed(lab: NewMachines) -> None:
    sh(lab, "node2", LIMIT)
    typed(lab, "for _ in 1 2 3 4 5; do ssh node2 true; done").ok()
    with subprocess.Popen(
        lab["node1"].inside(
            "runuser", "-u", "ops", "--", "hashell", "--host", "node2", "cluster", "run", "true", "node2"
        ),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        text=True,
        env=environment(),
    ) as by_host:
        ran = typed(lab, f'for n in 1 2; do {RUN} "echo $n >>/srv/ran" node2 || exit; done').ok()
        told = by_host.communicate(timeout=LIMIT_S)[1]
    assert (ran.err.count("ufw limit ssh"), sh(lab, "node2", "cat /srv/ran")) == (1, "1\n2")
    assert (by_host.returncode, "ufw limit ssh" in told) == (0, True), told


def test_a_pause_that_does_not_help_is_made_once(lab: NewMachines) -> None:
    sh(lab, "node2", "iptables -A INPUT -p tcp --dport 22 -j REJECT")
    ran = [typed(lab, f"{RUN} true node2") for _ in range(2)]
    assert [(one.code, one.err.count("Waiting")) for one in ran] == [(1, 1), (1, 0)]
    assert "Connection refused: its firewall rejects" in ran[1].out


def test_ctrl_c_ends_the_wait_for_scripts_that_still_run(lab: NewMachines, command: Command) -> None:
    """The shared connection keeps the pipes of an interrupted ssh open."""
    script = 'Script("long", "echo >/tmp/begun; sleep 600")'
    assert command.value(f'(job := ThreadPoolExecutor().submit(runner.run, "node2", {script})).done()') == "False"
    wait_until(lambda: "begun" in sh(lab, "node2", "ls /tmp"), LIMIT_S, "the script runs", 0.1)
    (client,) = (pid for pid in lab["node1"].pids_of("ssh") if b"long" in Path(f"/proc/{pid}/cmdline").read_bytes())
    os.kill(client, signal.SIGINT)
    assert (command.value("job.result(60).has_run"), command.error()) == ("False", "")


def test_ctrl_c_ends_a_pause(lab: NewMachines) -> None:
    sh(lab, "node2", "iptables -A INPUT -p tcp --dport 22 -j REJECT")
    began_s = time.monotonic()
    started = "hashell cluster run true node2 2>&1 & echo $! >/run/pid"
    interrupted = typed(lab, f"sudo sh -c '{{ {started}; }} | {{ head -n 1; kill $(cat /run/pid); cat; }}'")
    assert ("Waiting" in interrupted.out, time.monotonic() - began_s < PAUSE_S) == (True, True)


def test_a_caller_with_a_time_limit_does_not_meet_a_new_pause_each_time(lab: NewMachines) -> None:
    sh(lab, "node2", "iptables -A INPUT -p tcp --dport 22 -j REJECT")
    line = "sudo timeout -s KILL 10 hashell cluster run true node2"
    wait_until(lambda: "its firewall rejects" in typed(lab, line).out, 3 * PAUSE_S, "it ends", 0)


def test_a_key_is_copied_behind_a_limit(lab: NewMachines) -> None:
    """No host key is known, so the logins before ssh-copy-id use up most of what the limit allows."""
    lab["node1"].write("/srv/answer", "#!/bin/sh\ncase $1 in *assword*) echo sesame ;; *) echo yes ;; esac\n", 0o755)
    sh(lab, "node2", "sed -i /^AuthenticationMethods/d /etc/ssh/sshd_config; systemctl restart ssh")
    sh(lab, "node2", f"echo ops:sesame | chpasswd; rm {sudo_user.HOME}/.ssh/authorized_keys\n{LIMIT}")
    sh(lab, "node1", "systemctl mask hashelld")  # The command ends soon after the login.
    typed(lab, "mv .ssh/known_hosts .; sudo rm /root/.ssh/known_hosts").ok()
    nodes = " ".join(f"{name}={lab[name].address}" for name in lab.names)
    init = f"sudo SSH_ASKPASS=/srv/answer SSH_ASKPASS_REQUIRE=force hashell --yes cluster init {nodes} --ssh"
    told = typed(lab, f"TERM=dumb script -qc '{init}' /dev/null").out
    typed(lab, "sudo systemctl unmask hashelld; sudo cp known_hosts /root/.ssh; mv known_hosts .ssh").ok()
    assert f"ssh {lab['node2'].address} works" in told


def test_a_full_tmp_does_not_hide_why_a_login_fails(lab: NewMachines) -> None:
    """The other spellings of a node are tried only for certain errors."""
    sh(lab, "node2", "sed -i '1i AuthorizedKeysFile none' /etc/ssh/sshd_config; systemctl restart ssh")
    sh(lab, "node1", "mount -o remount,size=8m /tmp; cat /dev/zero >/tmp/full || true")
    ran = typed(lab, "hashell cluster run true node2")
    sh(lab, "node1", "rm /tmp/full")
    assert "Permission denied" in ran.out


@pytest.mark.gate
def test_a_node_without_sshd_causes_no_pause(lab: NewMachines) -> None:
    typed(lab, f"{RUN} true node2").ok()
    sh(lab, "node2", "systemctl stop ssh")
    ran = typed(lab, f"{RUN} true node2")
    assert (ran.code, "Connection refused" in ran.out + ran.err, "Waiting" in ran.err) == (1, True, False)


def test_a_command_that_polls_a_closed_port_stays_below_the_limit(lab: NewMachines, command: Command) -> None:
    sh(lab, "node2", f"systemctl stop ssh\n{LIMIT}")
    assert all("Connection refused" in command.error() for _ in range(20))
    sh(lab, "node2", "systemctl start ssh")
    wait_until(lambda: not command.error(), LIMIT_S, "the command logs in", 0.1)
    assert sh(lab, "node2", "iptables -vnxL INPUT | awk '/REJECT/ { print $1 }'") == "0"


@pytest.mark.parametrize("sessions", [1, 2, 10])
def test_calls_at_the_same_time_share_the_connection(lab: NewMachines, command: Command, sessions: int) -> None:
    sh(lab, "node2", f"sed -i '1i MaxSessions {sessions}' /etc/ssh/sshd_config; systemctl restart ssh")
    lab["node2"].write("/srv/calls", "", 0o666)
    log = Log(lab)
    call = 'runner.run("node2", Script("note", f"echo {n} >>/srv/calls; sleep 0.1")).code'
    assert command.value(f"set(on_each(map(str, range(12)), lambda n: {call}).values())") == "{0}"
    assert command.value("runner.read(sys.argv[1], NOTHING).code") == "0"
    assert (sorted(map(int, sh(lab, "node2", "cat /srv/calls").split())), log.logins) == (list(range(12)), 1)


def test_a_silent_node_is_noticed_soon_and_reached_again(lab: NewMachines, command: Command) -> None:
    assert command.error() == ""
    sh(lab, "node2", "iptables -A INPUT -p tcp --dport 22 -j DROP")
    assert "Connection timed out" in command.error()
    sh(lab, "node2", "iptables -F")
    wait_until(lambda: not command.error(), LIMIT_S, "the command logs in again", 0.1)


def test_the_first_change_after_a_power_cut_runs_once(lab: NewMachines, command: Command) -> None:
    assert command.error() == ""
    sh(lab, "node2", f"ip link set {lab.network.world.interface} down")
    lab["node2"].boot()
    lab["node2"].await_up()
    assert command.value('runner.run("node2", Script("note", "echo once >>/srv/once")).code') == "0"
    assert sh(lab, "node2", "cat /srv/once") == "once"


@pytest.mark.gate
def test_a_killed_command_leaves_nothing(lab: NewMachines, command: Command) -> None:
    assert command.error() == ""
    assert sh(lab, "node1", "stat -c %U:%a /tmp/hashell-ssh.*") == "ops:700"
    command.value(f"os.kill(os.getpid(), {signal.SIGKILL.value})")
    await_nothing_left(lab)


def test_each_line_of_a_script_ends_its_connection(lab: NewMachines) -> None:
    lines = "cluster run true node2\ncluster run 'ls /tmp' node1\n"
    assert "hashell-ssh" not in typed(lab, f"sudo hashell -f - <<END\n{lines}END").ok().out


def test_a_connection_that_the_user_shares_is_used_and_stays(lab: NewMachines) -> None:
    typed(lab, "printf 'ControlMaster auto\\nControlPath ~/.ssh/%%h\\nControlPersist 1h\\n' >.ssh/config").ok()
    typed(lab, "chmod 600 .ssh/config; hashell cluster run true node2 && ! ssh -O check node2 && ssh node2 true").ok()
    log = Log(lab)
    typed(lab, "hashell cluster run true node2 && ssh -O exit node2").ok()
    assert log.logins == 0


@pytest.mark.gate
def test_a_program_in_usr_local_is_found_with_the_secure_path_of_red_hat(lab: NewMachines) -> None:
    lab["node2"].write("/etc/sudoers.d/zz", "Defaults secure_path = /sbin:/bin:/usr/sbin:/usr/bin\n", 0o440)
    assert "hashell 0." in typed(lab, f"{RUN} 'hashell --version' node2").ok().out
