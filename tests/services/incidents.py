"""Everyday incidents with real services, each with what the status has to say of it."""

from __future__ import annotations

from typing import NamedTuple

from tests.databases.postgresql.postgresql import VERSION
from tests.labs.hosts.netns import FLOATING, NET


class Incident(NamedTuple):
    """`cause` and `step` are patterns. The services begin on node1, and the shell runs on node3."""

    before: str
    """The commands that set the services up. In commands, BMC is the address of the power controller of node1."""
    cause: str
    step: str
    script: str = ""
    """What goes wrong, as a script for each host. That of node1 runs last."""
    typed: str = ""
    """The commands that follow."""
    lost: tuple[str, ...] = ()
    """The hosts that lose their power in the end."""
    second: str = ""
    """The cause of an independent fault."""
    further: str = ""
    """A finding that has to be there, but not in the first five lines."""


INSTALL = """\
mkdir -p /srv/www /srv/data /etc/nginx/conf.d /etc/hashell/secrets
echo served >/srv/www/index.html
echo 'pid /run/nginx.pid; events {} http { include /etc/nginx/conf.d/*.conf; }' >/etc/nginx/nginx.conf
echo 'server { listen 80; root /srv/www; }' >/etc/nginx/conf.d/shop.conf
printf 'frontend name\\n mode http\\n timeout client 10s\\n bind :8080\\n' >/etc/haproxy/haproxy.cfg
echo '{"port": 8000}' >/srv/app.json
cat >/srv/app <<END
#!/usr/bin/python3 -u
import http.server, json
print("reading the settings")
port = json.load(open("/srv/app.json"))["port"]
http.server.HTTPServer(("", port), http.server.BaseHTTPRequestHandler).serve_forever()
END
chmod +x /srv/app
printf '[Service]\\nExecStart=/srv/app\\n' >/etc/systemd/system/app.service
(umask 077; echo swordfish >/etc/hashell/secrets/token)
systemctl daemon-reload
"""


def _service(name: str, unit: str, more: str = f"ip={FLOATING}") -> str:
    return f"script run service id={name} unit={unit} {more}\nresource move {name} node1\nresource clear {name}\n"


def _kill(unit: str) -> str:
    return f"\nsystemctl daemon-reload; systemctl kill --signal=KILL {unit} || true\n"


SHOP = _service("shop", "nginx", f"ip={FLOATING} url=http://localhost/")
PROXY, APP = _service("proxy", "haproxy"), _service("api", "app")
CACHE = _service("cache", "redis-server", f"ip={NET}.101")
TYPO = "sed -i s/server/servr/ /etc/nginx/conf.d/shop.conf"
TYPO_TOLD = r'unknown directive "servr" in /etc/nginx/conf.d/shop.conf:1'
BAD_SETTING = "echo 'maxmemroy 1gb' >>/etc/redis/redis.conf" + _kill("redis-server")
WRONG_PASSWORD = (
    "configure primitive ipmi1 stonith:fence_ipmilan params ip=BMC username=USER password=wrong lanplus=1 cipher=3"
    " pcmk_host_list=node1 op monitor interval=60s meta target-role=Stopped\n"
    "configure location apart ipmi1 -inf: node1\nresource start ipmi1\n"
)
LOGIN_TOLD = "the board refuses the user or password"
FULL_DISK = f"""\
mount -t tmpfs -o size=60m data /srv/data
pg_createcluster {VERSION} orders -d /srv/data/orders --locale=C --start-conf=manual -o ssl=off -- --no-sync
cat /dev/zero >/srv/data/dump || true
"""

INCIDENTS = {
    "typo": Incident(SHOP, TYPO_TOLD, "resource cleanup shop", TYPO + _kill("nginx")),
    "typo-on-one-node": Incident(
        SHOP,
        f"node1.*{TYPO_TOLD}",
        "resource cleanup shop",
        f'[ "$(hostname)" = node1 ] || exit 0; {TYPO}{_kill("nginx")}',
    ),
    "typo-under-an-ocf-agent": Incident(
        "",
        TYPO_TOLD,
        "resource cleanup web",
        TYPO,
        "configure primitive web ocf:heartbeat:nginx op monitor interval=10s",
    ),
    "port-in-use": Incident(
        SHOP + "resource stop shop",
        "80.*Address already in use",
        "resource cleanup shop",
        "systemd-run python3 -m http.server 80; curl -s --retry 9 --retry-connrefused localhost",
        "resource start shop",
    ),
    "missing-certificate": Incident(
        PROXY,
        "/etc/ssl/shop.pem",
        "resource cleanup proxy",
        "echo ' bind :443 ssl crt /etc/ssl/shop.pem' >>/etc/haproxy/haproxy.cfg" + _kill("haproxy"),
    ),
    "full-disk": Incident(
        "",
        "No space left on device",
        "resource cleanup db",
        FULL_DISK,
        f"configure primitive db systemd:postgresql@{VERSION}-orders op monitor interval=10s",
    ),
    "forbidden-page": Incident(SHOP, "403", "resource cleanup shop", "rm /srv/www/index.html"),
    "bad-setting": Incident(CACHE, "maxmemroy", "resource cleanup cache", BAD_SETTING),
    "two-faults": Incident(
        SHOP + CACHE, TYPO_TOLD, "resource cleanup shop", TYPO + _kill("nginx") + BAD_SETTING, second="maxmemroy"
    ),
    "exception": Incident(APP, "KeyError: 'port'", "resource cleanup api", "echo {} >/srv/app.json" + _kill("app")),
    "deleted-program": Incident(APP, "/srv/app: No such file", "resource cleanup api", "rm /srv/app" + _kill("app")),
    "masked-unit": Incident(SHOP, "masked", "systemctl unmask nginx", "systemctl mask nginx" + _kill("nginx")),
    "missing-device": Incident(
        APP,
        "/dev/sdz1",
        "resource cleanup fs",
        typed="configure primitive fs Filesystem params device=/dev/sdz1 directory=/srv/data fstype=ext4\n"
        "configure order first Mandatory: fs api",
    ),
    "address-in-no-network": Incident(
        SHOP,
        "interface.*203.0.113.9",
        "ip address|resource cleanup shop",
        typed="resource param shop-ip set ip 203.0.113.9",
    ),
    "readable-secret": Incident(
        "configure primitive job ocf:heartbeat:Dummy params state=secret:token op monitor interval=2s",
        "token",
        "chmod|0600",
        "chmod 644 /etc/hashell/secrets/token",
    ),
    "forgotten-ban": Incident(
        SHOP,
        "cli-ban.*standby|standby.*cli-ban",
        "resource clear shop|node online",
        typed="resource ban shop node3\nnode standby node1 node2",
    ),
    "wrong-fencing-password": Incident(
        SHOP, f"ipmi1.*{LOGIN_TOLD}", "resource cleanup ipmi1|health --fencing", typed=WRONG_PASSWORD
    ),
    "power-cut": Incident(SHOP, "LOST +node1", "cluster start node1", lost=("node1",)),
    "power-cut-and-wrong-password": Incident(
        SHOP,
        f"node1.*fencing.*ipmi1: {LOGIN_TOLD}",
        "node fence node1 --confirm",
        typed=WRONG_PASSWORD + "configure fencing_topology node1: ipmi1",
        lost=("node1",),
        second=LOGIN_TOLD,
        further="(DOWN|FAILED) +ipmi1",
    ),
    "two-power-cuts": Incident(
        SHOP, "no quorum.*node1 and node2", "cluster start node1 node2", lost=("node1", "node2")
    ),
}
