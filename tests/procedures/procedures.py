"""The procedures, as the manual describes them. Each also checks that it has had its effect."""

from __future__ import annotations

import json
import signal
from collections.abc import Callable

from tests.labs.hosts.netns import KEY, NET
from tests.procedures.clusters import WATCHDOG, Cluster, init_words
from tests.procedures.site import DISKS, HERE, Site


NEW = "node3"
TOML = "/etc/hashell/hashelld.toml"
BACKUP = "/srv/shop.backup"


def init(site: Site, cluster: Cluster) -> None:
    """The walk has interrupted the making of this cluster. The same command must not harm the finished one."""
    files = f"cat {KEY} {TOML}"
    before = [site.sh(name, files) for name in site.members]
    with site.undisturbed():
        site.give(*init_words(site, cluster)).ok()
    assert [site.sh(name, files) for name in site.members] == before


def add_and_remove(site: Site, _cluster: Cluster) -> None:
    with site.undisturbed():
        for name in site.daemons:
            site.carry_out(*_socket_of(site, name), "cluster", "add", site.named(NEW), on=name)
        _restart_in_maintenance(site)
        token = json.loads(site.give("--json", "cluster", "token").ok().out)["data"]["token"]
        site.carry_out("cluster", "join", token, on=NEW)
        advice = site.give("cluster", "join", token, on=NEW).ok().err
        (copy,) = (line.split()[1:] for line in advice.splitlines() if "hashell cluster copy" in line)
        site.carry_out(*copy)
        site.carry_out("cluster", "start", on=NEW)
        site.give("configure", "node", NEW).ok()
        site.members.append(NEW)
        site.await_whole()
    _use_and_remove(site)


def add_by_ssh_and_remove(site: Site, _cluster: Cluster) -> None:
    with site.undisturbed():
        site.carry_out("cluster", "add", site.named(NEW), "--ssh", is_shown=True)
        site.members.append(NEW)
    assert NEW in site.status(HERE).quorum.voters
    _use_and_remove(site)


def add_and_remove_remote(site: Site, _cluster: Cluster) -> None:
    with site.undisturbed():
        site.carry_out("cluster", "add", "--remote", site.named(NEW), is_shown=True)
        site.members.append(NEW)
    assert NEW in site.status(HERE).quorum.remotes
    _use_and_remove(site)


def replace(site: Site, _cluster: Cluster) -> None:
    site.wiped["node2"] += 1
    site.cut_power("node2")
    site.await_service(*site.members)
    site.wipe("node2")
    with site.undisturbed():
        site.carry_out("cluster", "replace", "node2", is_shown=True)
    assert site.sh("node2", f"systemctl is-enabled hashelld; cat {KEY}") == f"enabled\n{site.sh(HERE, f'cat {KEY}')}"
    site.move_service("node2")


def rolling(site: Site, _cluster: Cluster) -> None:
    patch = f"uname -n >>{site.shared}/patched && test ! -e /run/single.pid"
    site.carry_out("cluster", "rolling", patch, is_shown=True, once_done=("cluster", "rolling", "--continue"))
    assert sorted(site.lines("patched")) == sorted(site.members)


def reconfigure(site: Site, _cluster: Cluster) -> None:
    site.sh(HERE, f"sed 's/^timers = .*/&\\ndeadtime = \"7s\"/' {TOML} >/srv/new.toml")
    with site.undisturbed():
        site.carry_out("cluster", "reconfigure", "/srv/new.toml", is_shown=True)
    assert {site.status(name).setup.timers.deadtime_ms for name in site.members} == {7000}


def change_arbiter(site: Site, _cluster: Cluster) -> None:
    old, site.arbiter = site.arbiter, NEW
    with site.undisturbed():
        site.carry_out("cluster", "quorum", "set", "arbiter", site.named(NEW), is_shown=True)
    assert {(told.quorum.arbiter, told.quorum.total) for told in map(site.status, site.members)} == {(NEW, 3)}
    assert not old or not _unit_of(site, old), "the old arbiter still runs"


def renumber(site: Site, _cluster: Cluster) -> None:
    """A node that was fenced boots with another address, so its daemon cannot start."""
    site.move_service(HERE)
    site.await_whole()
    site.wiped["node2"] += 1
    site.cut_power("node2")
    site.await_fenced("node2")
    site.await_service(HERE)
    site["node2"].address = f"{NET}.152"
    site.sh(HERE, f"sed -i 's/^.* node2$/{NET}.152 node2/' /etc/hosts")
    site.boot("node2", with_daemon=False)
    with site.undisturbed():
        site.carry_out("cluster", "reconfigure", "--address", site.named("node2"), is_shown=True)
    site.move_service("node2")


def rotate_key(site: Site, _cluster: Cluster) -> None:
    """After each interruption, every key file accepts what the others send with, so a daemon could restart."""
    old = site.sh(HERE, f"grep -v '^#' {KEY}").strip()

    def compare(_step: str) -> None:
        files = [site.sh(name, "grep -v '^#' /etc/hashell/*cluster.key").split() for name in site.daemons]
        assert all(one[0] in other for one in files for other in files)
        site.await_whole()

    with site.undisturbed():
        site.carry_out("cluster", "reconfigure", "--new-key", is_shown=True, after=compare)
        assert not any(one["kind"] == "key" for one in site.findings())
        _restart_in_maintenance(site)
    (new,) = {site.sh(name, "cat /etc/hashell/*cluster.key") for name in site.daemons}
    assert len(new.split()) == 1
    for name in site.daemons:
        found = site.run(name, "grep", "-rlsFf", "-", "/etc/hashell", "/var/backups", "/var/lib/hashell", text=old)
        assert found.out == ""
    assert not any(key in site.transcript.read_text() + site.logs(100_000) for key in (old, new.strip()))


def set_sbd_up(site: Site, cluster: Cluster) -> None:
    def start_only_here(step: str) -> None:
        """The signal can come before the other node has started its daemon. In `init`, that is left to chance."""
        if step.startswith("service.sh") and "_change < start" in step and site.interruption is signal.SIGKILL:
            site.stop(*site.members)
            site.start(HERE)

    with site.undisturbed():
        words = ("cluster", "sbd", "setup", *DISKS, *WATCHDOG)
        site.carry_out(*words, is_shown=cluster is not Cluster.SBD, after=start_only_here)
    site.give("cluster", "sbd").ok()


def back_up_and_restore(site: Site, cluster: Cluster) -> None:
    with site.undisturbed():
        site.carry_out("cluster", "backup", BACKUP, "--force")
        site.give("node", "attribute", HERE, "set", "after-the-backup", "1").ok()
        site.end_slow_start()
        site.give("maintenance", "on").ok()
        site.is_held = True
        site.await_whole()
        site.give("cluster", "stop", *site.daemons).ok()
        if cluster is Cluster.TICKET:
            site.carry_out("cluster", "restore", BACKUP)
            held = site.give("cluster", "restore", BACKUP, "--end-maintenance")
            assert (held.code, "lacks the ticket site" in held.err) == (1, True), held
            site.give("cluster", "ticket", "grant", "site").ok()
            site.give("maintenance", "off").ok()
        else:
            site.carry_out("cluster", "restore", BACKUP, "--end-maintenance", is_shown=True)
    assert "after-the-backup" not in site.give("configure", "show").ok().out


PROCEDURES: dict[str, Callable[[Site, Cluster], None]] = {
    "init": init,
    "add-remove": add_and_remove,
    "add-ssh": add_by_ssh_and_remove,
    "remote": add_and_remove_remote,
    "replace": replace,
    "rolling": rolling,
    "reconfigure": reconfigure,
    "address": renumber,
    "arbiter": change_arbiter,
    "key": rotate_key,
    "sbd": set_sbd_up,
    "backup-restore": back_up_and_restore,
}
WITH_NEW_MACHINE = ("add-remove", "add-ssh", "remote", "arbiter")


def _use_and_remove(site: Site) -> None:
    site.move_service(NEW)
    site.carry_out("cluster", "stop", NEW)
    site.members.remove(NEW)
    site.await_service(*site.members)
    with site.undisturbed():
        site.carry_out("cluster", "remove", NEW)
    quorum = site.status(HERE).quorum
    assert NEW not in (*quorum.voters, *quorum.remotes)
    if quorum.total == 2 and not quorum.two_node:
        site.give("cluster", "quorum", "set", "two_node", "on").ok()


def _restart_in_maintenance(site: Site) -> None:
    site.end_slow_start()
    site.give("maintenance", "on").ok()
    site.give("cluster", "restart", *site.daemons).ok()
    site.await_whole()
    site.give("maintenance", "off").ok()


def _unit_of(site: Site, name: str) -> str:
    """`hashelld` or `hashelld@shop`; empty if no daemon runs."""
    return site.sh(name, "systemctl list-units --plain --no-legend --state=running 'hashelld*'").partition(".")[0]


def _socket_of(site: Site, name: str) -> tuple[str, ...]:
    return ("--socket", f"/run/hashell/{unit}.sock") if "@" in (unit := _unit_of(site, name)) else ()
