"""What administrators and package updates do to a healthy node, and the services that must bear it."""

from __future__ import annotations

from typing import NamedTuple

from tests.labs.hosts.netns import FLOATING, KEY
from tests.labs.loopback import ROOT


UNIT = "/lib/systemd/system/app.service"
AGENT = "/usr/lib/ocf/resource.d/site/Database"
FUNCTIONS = "/usr/lib/ocf/lib/heartbeat/ocf-shellfuncs"
SECRET = "/etc/hashell/secrets/db"
TOML = "/etc/hashell/hashelld.toml"
SERVERS = ("app", "job", "db")
ALL = (*SERVERS, "ip")
CONFIGURATION = f"""\
primitive app systemd:app op monitor interval=1s
primitive job ocf:hashell:Process params command="/srv/serve job" user=job directory=/srv/work logfile=/srv/work/log \
    op monitor interval=1s
primitive db ocf:site:Database params password=secret:db program=/srv/bin/db port=1 op monitor interval=1s
primitive ip ocf:hashell:Address params ip={FLOATING} op monitor interval=1s
colocation together inf: ( app job db ) ip
rsc_defaults resource-stickiness=100
op_defaults timeout=60s
"""
APP = """\
[Unit]
Requires=backend.service
After=backend.service
[Service]
ExecStart=/srv/serve app
ExecReload=/bin/sleep 1
ExecStop=/bin/sleep 1
Restart=always
"""
BACKEND = "[Unit]\nIgnoreOnIsolate=yes\n[Service]\nExecStart=/bin/sleep 100000\n"
DB = f"""\
#!/bin/sh
# Like many agents, it checks its parameters before every operation, and calls the cluster's commands.
. {FUNCTIONS}
[ "$1" != meta-data ] || exec echo '<resource-agent name="Database"><parameters><parameter name="password"/>
<parameter name="program"/><parameter name="port"/></parameters></resource-agent>'
check_binary "$OCF_RESKEY_program"
ocf_is_decimal "$OCF_RESKEY_port" || {{ ocf_exit_reason "port is no number"; exit $OCF_ERR_CONFIGURED; }}
case $1 in
start)
    touch "$HA_RSCTMP/db" || exit $OCF_ERR_GENERIC
    setsid /srv/serve db >/dev/null 2>&1 &
    until pidof -q db; do sleep 0.1; done ;;
stop)
    while pid=$(pidof db); do kill $pid; sleep 0.1; done
    crm_attribute -l reboot -n db -v stopped || exit $OCF_ERR_GENERIC ;;
monitor) pidof -q db || exit $OCF_NOT_RUNNING ;;
esac
"""
RELOAD = "systemctl daemon-reload"
SIGNAL = "systemctl kill --kill-whom=main hashelld --signal"
CLEAN = "rm -rf /run/resource-agents/*"


class Event(NamedTuple):
    """Scripts for the node that runs the services. All monitors run between the two."""

    do: str
    undo: str = ""
    restarts: tuple[str, ...] = ()
    """The resources that the event itself interrupts."""
    then_moves: bool = False
    """Before the undo, all resources are moved to the other node."""


def away(path: str, then: str = ":", *, then_moves: bool = False) -> Event:
    return Event(f"mv {path} {path}.old; {then}", f"mv {path}.old {path}; {then}", then_moves=then_moves)


def edited(path: str, text: str, then: str = ":", *, then_moves: bool = False) -> Event:
    do = f"cp -p {path} /srv/saved; printf '{text}' >{path}; {then}"
    return Event(do, f"cp -p /srv/saved {path}; {then}", then_moves=then_moves)


def hidden(folder: str) -> Event:
    """A mount hides it only from this host, even if all share the folder."""
    return Event(f"mount -t tmpfs none {folder}", f"umount -l {folder}")


def full(folder: str) -> Event:
    do = f"mount -o remount,size=32m {folder}; ! head -c 33m /dev/zero >{folder}/big"
    return Event(do, f"rm {folder}/big; mount -o remount,size=512m {folder}", then_moves=True)


def typo(name: str, wrong: str, right: str) -> Event:
    command = f"hashell --force resource param db set {name}"
    return Event(f"{command} {wrong}", f"{command} {right}", ALL)


EVENTS = {
    "unit masked": Event("systemctl mask app", "systemctl unmask app", then_moves=True),
    "unit removed": away(UNIT, RELOAD, then_moves=True),
    "unit edited with a mistake": edited(UNIT, r"[Service]\nExecStrat=/srv/serve app\n", RELOAD, then_moves=True),
    "unit reloaded": Event("systemctl reload app"),
    "unit reverted": Event("systemctl revert app"),
    "unit restarted": Event("systemctl restart app"),
    "required unit restarted": Event("systemctl restart backend"),
    "unit stopped": Event("systemctl stop app || :", restarts=("app",)),
    "target isolated": Event("systemctl isolate multi-user.target"),
    "dbus restarted": Event("systemctl restart dbus"),
    "dbus stopped": Event("systemctl stop dbus.socket dbus", "systemctl start dbus", then_moves=True),
    "journald restarted": Event("journalctl --rotate; systemctl restart systemd-journald"),
    "systemctl missing": away("/usr/bin/systemctl"),
    "programs replaced": Event("for one in app job db; do cp --remove-destination /bin/sleep /srv/bin/$one; done"),
    "program of a process removed": away("/srv/bin/job", then_moves=True),
    "directory of a process removed": away("/srv/work", then_moves=True),
    "user removed": Event("cp /etc/passwd /srv; sed -i /^job:/d /etc/passwd", "cp /srv/passwd /etc", then_moves=True),
    "state files removed": Event(CLEAN, then_moves=True),
    "state files removed and daemon killed": Event(f"{CLEAN}; {SIGNAL} KILL"),
    "state folder removed": Event("rm -r /run/resource-agents", "hashell resource restart db", ("db",)),
    "socket removed": Event("rm -r /run/hashell", then_moves=True),
    "commands for agents removed": Event("rm -r /var/lib/hashell/shims", then_moves=True),
    "tmp full": full("/tmp"),
    "run full": full("/run"),
    "address removed": Event(f"ip address del {FLOATING}/24 dev eth0"),
    "addresses flushed": Event(
        "ip -4 address save dev eth0 primary >/srv/saved; ip -4 address flush dev eth0",
        "ip address restore </srv/saved",
    ),
    "interface renamed": Event(
        "ip link set eth0 down; ip link set eth0 name lan0 up",
        "ip link set lan0 down; ip link set lan0 name eth0 up",
    ),
    "host renamed": Event(f"hostname other; {SIGNAL} KILL", "hostname -F /etc/hostname"),
    "hosts file emptied": edited("/etc/hosts", ""),
    "key readable for all": Event(f"chmod 644 {KEY}; {SIGNAL} USR1", f"chmod 600 {KEY}; {SIGNAL} USR1"),
    "key emptied": edited(KEY, "", "systemctl reload hashelld"),
    "toml edited with a mistake": edited(TOML, "[nod", "systemctl reload hashelld"),
    "secret emptied": edited(SECRET, ""),
    "agent emptied": edited(AGENT, ""),
    "agent not executable": Event(f"chmod -x {AGENT}", f"chmod +x {AGENT}"),
    "shell functions missing": away(FUNCTIONS),
    "program of an agent missing": away("/srv/bin/db"),
    "typo in a path": typo("program", "/srv/bin/bd", "/srv/bin/db"),
    "typo in a number": typo("port", "l", "1"),
    "new resource with a typo": Event(
        "hashell --force configure primitive new ocf:site:Database params program=/srv/bin/db port=l",
        "hashell --force configure delete new",
    ),
    "files of hashell missing": hidden(f"{ROOT}/hashelld"),
    "store backed up": Event("tar cf /srv/backup.tar /var/lib/hashell /etc/hashell || :"),
    "second daemon started": Event("! hashelld run"),
    "daemon gets USR2": Event(f"{SIGNAL} USR2"),
    "daemon restarted": Event("systemctl restart hashelld", restarts=ALL),
    "node rebooted": Event("systemctl --no-block reboot", restarts=ALL),
}
