"""`cluster readiness --deep` with ssh, systemd and real agents. The commands that it advises are really given."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.labs.hosts.netns import FLOATING
from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab, Lab, PacemakerLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until


AGENTS = ("heartbeat:IPaddr2", "heartbeat:Filesystem", "heartbeat:nginx")
pytestmark = [pytest.mark.slow, pytest.mark.needs(*PacemakerLab.needs, *AGENTS, "nginx")]
PAIR = Setup(names=("node1", "node2"), deadtime_s=30)
PASSWORD = "Tr0ub4dor-of-the-shop"
NGINX = "pid /run/nginx.pid;\nerror_log /run/web.log;\nevents {}\nhttp { access_log off; server {\nlisten 80;\n} }\n"
FILES = {
    "/etc/shop/nginx.conf": NGINX,
    "/etc/shop/app.env": "MODE=live\n",
    f"{UNITS}/app.service": "[Service]\nEnvironmentFile=/etc/shop/app.env\nExecStart=/bin/sleep infinity\n",
}
SHOP = f"""\
op_defaults timeout=120s
primitive disk ocf:heartbeat:Filesystem params device=none directory=/srv/data fstype=tmpfs
primitive address ocf:heartbeat:IPaddr2 params ip={FLOATING} cidr_netmask=24
primitive web ocf:heartbeat:nginx params configfile=/etc/shop/nginx.conf
primitive app systemd:app
primitive second ocf:hashell:Address params ip=192.0.2.9 cidr_netmask=32 nic=eth0
primitive worker ocf:hashell:Process params command="/bin/sleep infinity"
group shop disk address web app meta compare-files="/etc/shop /srv/data/*.conf" compare-files-except=/etc/shop/name
location home shop 100: node1
"""


def checked(lab: Lab, node: str = "node2") -> dict:
    ran = lab.shell(node, "--json", "cluster", "readiness", "--deep")
    print(ran.out, ran.err)  # pytest shows this if the test fails.
    assert PASSWORD not in ran.out + ran.err
    told = json.loads(ran.out)
    assert ran.code == (not told["is_ready"])
    return told


def problems(told: dict) -> set[tuple[str, str]]:
    found = (one for one in told["deep"]["findings"] if one["effect"] != "not-checked")
    return {(one["kind"], one["path"] or " ".join(one["resources"])) for one in found}


def follow_advice(lab: Lab, told: dict) -> None:
    for fix in (fix for one in told["deep"]["findings"] for fix in one["fixes"]):
        lab.run(fix["node"], "sh", "-c", fix["command"]).ok()


def put(lab: Lab, node: str, path: str, text: str, mode: str = "644") -> None:
    lab.run(node, "install", "-D", "-m", mode, "/dev/stdin", path, text=text).ok()


def await_app(lab: Lab, node: str) -> None:
    wait_until(lambda: lab.run(node, "systemctl", "is-active", "app").code == 0, LIMIT_S, f"app runs on {node}", 0.5)
    lab.await_idle(*lab.names)


@pytest.mark.option("meta compare-files", "meta compare-files-except")
def test_the_advice_makes_a_standby_fit_to_take_over(tmp_path: Path) -> None:
    with HashelldLab(tmp_path, PAIR) as lab:
        for name in lab.names:
            for path, text in {**FILES, "/etc/shop/name": name}.items():
                put(lab, name, path, text)
        lab.configure(SHOP)
        await_app(lab, "node1")
        put(lab, "node1", "/srv/data/more.conf", "")
        assert checked(lab)["is_ready"]

        put(lab, "node1", f"{UNITS}/app.service.d/nice.conf", "[Service]\nNice=5\n")
        put(lab, "node1", "/etc/shop/my keys/shop.key", "key", "640")
        lab.run("node1", "chown", "-R", "nobody:nogroup", "/etc/shop/my keys").ok()
        lab.run("node1", "chmod", "750", "/etc/shop/my keys").ok()
        lab.run("node1", "ln", "-s", "my keys/shop.key", "/etc/shop/current.key").ok()
        put(lab, "node2", "/etc/shop/nginx.conf", f"{NGINX}nonsense;\n")
        lab.run("node2", "rm", "/etc/shop/app.env").ok()
        told = checked(lab)
        missing = ("/etc/shop/app.env", "/etc/shop/current.key", "/etc/shop/my keys/shop.key")
        assert problems(told) == {
            ("validation", "web"),
            ("content", "/etc/shop/nginx.conf"),
            *(("missing", path) for path in (*missing, f"{UNITS}/app.service.d/nice.conf")),
        }
        assert told["summary"] == "the cluster would not survive the loss of node1"
        shown = lab.shell("node1", "cluster", "readiness", "--deep").out
        print(shown)
        assert "   on node1: hashell cluster copy /etc/shop/nginx.conf node2\n" in shown
        follow_advice(lab, told)
        assert checked(lab)["is_ready"]
        lab.shell("node1", "--yes", "node", "standby", "node1").ok()
        await_app(lab, "node2")
        assert lab.run("node2", "systemctl", "show", "-p", "Nice", "app").out == "Nice=5\n"

        put(lab, "node2", "/srv/data/more.conf", "")
        for name in lab.names:
            put(lab, name, "/etc/shop/nginx.conf", f"{NGINX}include /srv/data/more.conf;\n")
        told = checked(lab)
        assert problems(told) == set()
        assert "the validation on node1, which needs disk there" in json.dumps(told)


@pytest.mark.parametrize(
    ("kind", "reference", "file"),
    [
        (HashelldLab, "secret:app", "/etc/hashell/secrets/app"),
        (PacemakerLab, "lrm://", "/var/lib/pacemaker/lrm/secrets/app/fake"),
    ],
)
def test_a_secret_that_differs_and_a_node_without_ssh(kind: type[Lab], reference: str, file: str, tmp_path: Path):
    with kind(tmp_path, PAIR) as lab:
        for name in lab.names:
            put(lab, name, file, f"{PASSWORD}-{name}\n", "600")
            put(lab, name, f"{file}.sign", lab.run(name, "md5sum", text=f"{PASSWORD}-{name}").out[:32], "600")
        lab.configure(f"primitive app ocf:heartbeat:Dummy params fake={reference}\nlocation home app 100: node1\n")
        lab.await_idle(*lab.names)
        told = checked(lab)
        assert (problems(told), told["is_ready"]) == ({("content", file)}, False)
        follow_advice(lab, told)
        assert checked(lab)["is_ready"]
        lab.shell("node1", "--yes", "--wait", "resource", "move", "app", "node2").ok()
        assert "node2" in lab.shell("node1", "resource", "status", "app").out
        lab.run("node1", "systemctl", "stop", "ssh").ok()
        assert checked(lab)["summary"] == "node1 could not be checked"
