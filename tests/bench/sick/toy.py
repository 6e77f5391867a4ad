"""A small web server and its OCF agent, which a fault can make misbehave as real ones do.

The agent has the habits of those in resource-agents: it starts the server through `su`, and trusts its pid file. Before
each action it runs the file that `misbehave` has written for it. A reboot removes these files.
"""

from __future__ import annotations

from msgspec.structs import replace

from tests.bench.sick.services import ADDRESS, DEFAULTS, Service, get_page


PROGRAM, AGENT, FOLDER = "/usr/local/bin/toy", "/usr/lib/ocf/resource.d/local/toy", "/run/toy"
PORT = 8080
SLOW_START_S = 20
STARTS_SLOWLY = f"touch {FOLDER}/starts-slowly"
"""After this script, a new server needs `SLOW_START_S` until it writes its pid file, as in a crash recovery."""
ENDS_SLOWLY = f"touch {FOLDER}/ends-slowly"
"""After this script, SIGTERM makes the server remove its pid file and serve on."""

_SERVER = rf"""#!/usr/bin/python3 -IS
import contextlib, os, signal, socket, sys, time

def end(*_):
    os.remove(sys.argv[1])
    if not os.path.exists("{FOLDER}/ends-slowly"):
        os._exit(0)

if os.fork():
    os._exit(0)
os.setsid()
if os.path.exists("{FOLDER}/starts-slowly"):
    time.sleep({SLOW_START_S})
server = socket.create_server(("", {PORT}))
signal.signal(signal.SIGTERM, end)
with open(sys.argv[1], "w") as file:
    print(os.getpid(), file=file)
while True:
    with contextlib.suppress(OSError), server.accept()[0] as client:
        client.recv(4096)
        client.sendall(b"HTTP/1.0 200 OK\r\n\r\nserved\n")
"""
_AGENT = f"""\
#!/bin/sh
if [ "$1" = meta-data ]; then
    echo '<resource-agent name="toy"><version>1.0</version><parameters/><actions>'
    printf '<action name="%s" timeout="20s"/>' start stop monitor meta-data
    echo '</actions></resource-agent>'
    exit
fi
name=${{OCF_RESOURCE_INSTANCE%:*}}
file={FOLDER}/$name.pid hook={FOLDER}/$name.$1
[ ! -e "$hook" ] || . "$hook"
[ -x {PROGRAM} ] || exit 5
runs() {{ [ -s "$file" ] && kill -0 "$(cat "$file")" 2>/dev/null; }}
case $name:$1 in
base:start) touch "$file" ;;
base:stop) rm -f "$file" ;;
base:monitor) [ -e "$file" ] || exit 7 ;;
*:start)
    runs || su nobody -s /bin/sh -c "exec env -i {PROGRAM} $file" </dev/null >/dev/null 2>&1
    until runs; do sleep 0.1; done ;;
*:stop)
    runs || {{ rm -f "$file"; exit; }}
    pid=$(cat "$file")
    kill "$pid"
    for _ in $(seq 30); do kill -0 "$pid" 2>/dev/null || exit 0; sleep 0.1; done
    exit 1 ;;
*:monitor) runs || exit 7 ;;
*) exit 3 ;;
esac
"""
"""The resource `base` has no process, like a file system."""
_INSTALL = f"""\
install /dev/stdin {PROGRAM} <<'END'
{_SERVER}END
install -D /dev/stdin {AGENT} <<'END'
{_AGENT}END
echo 'd {FOLDER} 777' >/etc/tmpfiles.d/toy.conf
systemd-tmpfiles --create toy.conf
"""


def misbehave(resource: str, action: str, script: str, *, once: bool = False) -> str:
    """Return a script after which the agent begins this action with another script."""
    if once:
        script = f'rm "$hook"; {script}'
    return f"""echo '{script}' >{FOLDER}/{resource}.{action}"""


def by_hand(action: str) -> str:
    """Return a script that starts or stops the server behind the cluster's back."""
    return f"OCF_RESOURCE_INSTANCE=server {AGENT} {action}"


def _primitive(name: str) -> str:
    return (
        f"primitive {name} ocf:local:toy op start timeout=8s op stop timeout=8s "
        "op monitor interval=0 timeout=8s op monitor interval=5s timeout=20s"
    )


_COMMON = f"{_primitive('server')}\n{ADDRESS}\n{DEFAULTS}\n"
_TITLE = f"/usr/bin/python3\0-IS\0{PROGRAM}\0"
TOY = Service(
    configuration=f"{_COMMON}group service server address\nlocation home service 50: $SICK",
    install=_INSTALL,
    port=PORT,
    use=get_page,
    processes=_TITLE,
    active=_TITLE,
    needs=("heartbeat:IPaddr2",),
)
TOY_CLONE = replace(
    TOY,
    configuration=f"""\
{_COMMON}clone servers server
colocation with-a-server inf: address servers
order address-first Mandatory: address servers
location home address 50: $SICK""",
    active="",
)
"""Each node has a server, as with a load balancer. The address is with one of them."""


def on_a_base(meta: str = "") -> Service:
    """Return a group that begins with `base`, and that only two nodes may run."""
    configuration = f"""\
{_COMMON}{_primitive("base")}
group service base server address {meta}
location home service 50: $SICK
location not-there service -inf: $THIRD"""
    return replace(TOY, configuration=configuration)
