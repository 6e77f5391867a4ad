"""The program that finds and stops a primary of PostgreSQL on a held node. It has the exit codes of an agent.

The agents cannot do that. On a primary without standbys, the monitor of pgsql turns synchronous replication off, so
that commits to the old data would succeed. PAF fails on a server that has crashed, and waits for one that recovers.
The program is text, and no file: an update of the package must not change it under a running daemon.
"""

from __future__ import annotations

import sys
from typing import Final

from hashelld.agents.kinds import BASE_ENVIRONMENT, Invocation
from hashelld.model.action import Action
from hashelld.model.agents.databases import PAF, PGDATA, PGPORT
from hashelld.model.history import OCF_NOT_RUNNING, OCF_RUNNING_PROMOTED


_PROGRAM: Final = f"""# hashell: finds or stops a former primary of PostgreSQL
import os, sys
operation, data, port, patience_s = sys.argv[1:]

def text(path):
    with open(os.open(path, os.O_RDONLY | os.O_NONBLOCK), errors="replace") as file:
        return file.read(4096)

# After a boot, postmaster.pid may name any process. A server in single-user mode writes a negative number.
# The owner of the data writes that file, so only a process that the owner may look into counts. For that, Linux also
# asks for the group of the process, which need not be that of the data.
def primary():
    user, group, owner = os.geteuid(), os.getegid(), os.stat(data)
    def become(its_group):
        if user == 0:
            os.seteuid(0)
            os.setegid(its_group)
            os.seteuid(owner.st_uid)
    try:
        become(owner.st_gid)
        pid, _, _, its_port, *_ = text(data + "/postmaster.pid").splitlines()
        is_server = pid.isdecimal() and text(f"/proc/{{pid}}/comm").strip() in ("postgres", "postmaster")
        follows = {{"standby.signal", "recovery.signal", "recovery.conf"}} & set(os.listdir(data))
        become(os.stat(f"/proc/{{pid}}").st_gid if is_server else owner.st_gid)
        is_it = is_server and its_port.strip() == port and os.path.samefile(f"/proc/{{pid}}/cwd", data)
        return int(pid) if is_it and not follows else 0
    except (OSError, ValueError):
        return 0
    finally:
        os.seteuid(user)
        os.setegid(group)

# systemd would restart the server of a unit with Restart=always. Another unit may only be the one that has started it.
def stop_unit(pid):
    import subprocess
    def systemctl(*words):
        return subprocess.run(["timeout", "10", "systemctl", *words], capture_output=True, text=True).stdout.strip()
    for unit in set(text(f"/proc/{{pid}}/cgroup").replace("/", " ").split()):
        if unit.endswith(".service") and systemctl("show", "--value", "-p", "MainPID", "--", unit) == str(pid):
            systemctl("stop", "--no-block", "--", unit)

# These are the signals of pg_ctl's modes "fast" and "immediate". Neither loses a commit.
def stop(pid):
    import signal, time
    stop_unit(pid)
    for number in (signal.SIGINT, signal.SIGQUIT):
        if primary() == pid:
            os.kill(pid, number)
        until = time.monotonic() + float(patience_s)
        while primary() == pid and time.monotonic() < until:
            time.sleep(0.1)

pid = os.path.isdir(data) and primary()
if operation == "monitor":
    sys.exit({OCF_RUNNING_PROMOTED} if pid else {OCF_NOT_RUNNING})
if pid:
    stop(pid)
    sys.exit(primary() == pid)
"""


def invocation(action: Action) -> Invocation:
    """Stand in for an operation of pgsql or PAF. A server on another port is not the service, and is ignored."""
    get = {name: value for name, value in action.parameters.items() if value}.get
    data = get("pgdata", PGDATA)
    if action.agent is not None and action.agent.type == PAF:
        data = get("datadir", data)
    words = (action.operation, data, get("pgport", PGPORT), str(action.timeout_ms / 2_000))
    argv = (sys.executable, "-I", "-S", "-c", _PROGRAM, *words)
    return Invocation(argv=argv, environment=dict(BASE_ENVIRONMENT), timeout_ms=action.timeout_ms)
