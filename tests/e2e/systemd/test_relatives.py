"""The warnings about units, with a real systemd: the fault is real, and the remedy cures it and ends the warning."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator

import pytest

from tests.labs.hosts.netns import Host
from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.waiting import stays, wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs)]

SERVER = "[Service]\nExecStart=/bin/sleep infinity\n"
DATA = r"srv-my\x2ddata.mount"
ENGINE = """\
#!/bin/sh
# Like a container, the server runs outside the unit that asks for it.
case $1 in
up) systemd-run --collect --unit=box $2 /usr/bin/python3 -m http.server --bind 127.0.0.1 --directory /srv 8080 ;;
down) systemctl stop box || : ;;
esac
"""
FSTAB = """\
tmpfs /srv/my-data tmpfs noauto 0 0
tmpfs /srv/always tmpfs defaults 0 0
tmpfs /srv/optional tmpfs nofail 0 0
"""
FILES = {
    "mounting.service": f"[Unit]\nRequiresMountsFor=/srv/my-data/files\n{SERVER}",
    "listening.service": f"[Unit]\nRequires=listening.socket\nAfter=listening.socket\n{SERVER}",
    "listening.socket": "[Socket]\nListenStream=/run/listening\n[Install]\nWantedBy=sockets.target\n",
    "shop.target": "[Unit]\nWants=worker@1.service\n",
    "worker@.service": SERVER,
    "deep@.service": SERVER,
    "deep@.service.d/more.conf": "[Unit]\nWants=between.target\n",
    "between.target": "[Unit]\nUpholds=worker@2.service\n",
    "stack.service": "[Service]\nType=oneshot\nRemainAfterExit=yes\n"
    "ExecStart=/etc/engine up\nExecStop=/etc/engine down\n",
    "job.timer": "[Timer]\nAccuracySec=1ms\nPersistent=true\n",
    "job.service": "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'date +%%s >>/run/jobs'\n",
    "shared.service": f"[Unit]\nRequires=below.service\n{SERVER}",
    "below.service": SERVER,
    "multi-user.target.d/shared.conf": "[Unit]\nWants=shared.service\n",
    "unneeded.service": f"[Unit]\nStopWhenUnneeded=yes\n{SERVER}",
    "bound.service": f"[Unit]\nBindsTo=sound.service\n{SERVER}",
    "sound.service": "[Unit]\nRequiresMountsFor=/srv/always /srv/optional /var/lib\n"
    "Requires=dbus.socket below.service\n"
    "Wants=network-online.target time-sync.target shared.service unneeded.service bound.service missing.service\n"
    f"{SERVER}PrivateTmp=yes\nLogNamespace=sound\nSlice=sound.slice\nStateDirectory=sound\n",
}


def prepare(host: Host) -> None:
    for name, text in FILES.items():
        host.write(f"{UNITS}/{name}", text)


@pytest.fixture(scope="module")
def pair(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HashelldLab]:
    setup = Setup(names=("node1", "node2"), deadtime_s=30, prepare=prepare)
    with HashelldLab(tmp_path_factory.mktemp("lab"), setup) as made:
        for node in made.names:
            made.run(node, "install", "-m", "755", "/dev/stdin", "/etc/engine", text=ENGINE).ok()
            made.run(node, "tee", "/etc/fstab", text=FSTAB).ok()
        everywhere(made, f"rm {UNITS}-generators/systemd-fstab-generator && systemctl daemon-reload")
        made.shell("node1", "configure", "save", "/root/empty.crm").ok()
        yield made


@pytest.fixture
def lab(pair: HashelldLab) -> Iterator[HashelldLab]:
    yield pair
    clear(pair)
    everywhere(pair, f"rm -f {UNITS}/*.d/remedy.conf && systemctl daemon-reload")


def everywhere(lab: HashelldLab, script: str) -> None:
    for node in lab.names:
        lab.run(node, "sh", "-c", script).ok()


def clear(lab: HashelldLab) -> None:
    lab.shell("node1", "--yes", "--force", "--wait", "configure", "load", "replace", "/root/empty.crm").ok()
    lab.await_idle()
    everywhere(lab, f"systemctl stop '{DATA}' listening.socket listening between.target 'worker@*' 'box*'")


def drop_in(lab: HashelldLab, unit: str, text: str) -> None:
    for node in lab.names:
        lab.run(node, "install", "-D", "-m", "644", "/dev/stdin", f"{UNITS}/{unit}.d/remedy.conf", text=text).ok()
    everywhere(lab, "systemctl daemon-reload")


def add(lab: HashelldLab, unit: str, more: str = "") -> str:
    """Start the resource `app` on node1. Returns the warnings."""
    text = f"primitive app 'systemd:{unit}' op monitor interval=2s meta migration-threshold=1\n{more}\n"
    text += "location home app 100: node1\n"
    ran = lab.shell("node1", "--force", "configure", "load", "update", "-", text=text).ok()
    print(ran.out, ran.err)
    await_on(lab, "node1", unit)
    return ran.err


def kinds(warnings: str) -> list[str]:
    return re.findall(r"\[unit-([a-z-]+)\]", warnings)


def deep(lab: HashelldLab) -> list[str]:
    told = json.loads(lab.shell("node2", "--json", "cluster", "readiness", "--deep").out)
    found = [one["text"] for one in told["deep"]["findings"] if one["kind"] == "unit"]
    assert not (found and told["is_ready"])
    return found


def is_active(lab: HashelldLab, node: str, unit: str) -> bool:
    return lab.run(node, "systemctl", "is-active", unit).code == 0


def await_on(lab: HashelldLab, node: str, unit: str) -> None:
    wait_until(lambda: is_active(lab, node, unit), LIMIT_S, f"{unit} is active on {node}", LOOK_S)
    lab.await_idle()


def move(lab: HashelldLab, unit: str, node: str = "node2") -> None:
    lab.configure(f"location home app 1000: {node}\n")
    await_on(lab, node, unit)


@pytest.mark.parametrize(
    ("unit", "relative"),
    [("mounting.service", DATA), ("listening.service", "listening.socket"), ("shop.target", "worker@1.service")],
)
def test_both_remedies_take_a_relative_along(lab: HashelldLab, unit: str, relative: str):
    warnings = add(lab, unit)
    assert f"or give it PartOf={unit}" in warnings
    assert any(f"also starts {relative}, which stays" in one for one in deep(lab))
    move(lab, unit)
    assert is_active(lab, "node1", relative)

    clear(lab)
    agent = re.findall(r"put (\S+) before app in a group", warnings)[0]
    assert kinds(add(lab, unit, f"primitive first {agent} op monitor interval=2s\ngroup all first app")) == []
    assert deep(lab) == []
    move(lab, unit)
    assert [is_active(lab, node, relative) for node in lab.names] == [False, True]

    clear(lab)
    drop_in(lab, relative, f"[Unit]\nPartOf={unit}\n")
    assert "left-behind" not in kinds(add(lab, unit))
    move(lab, unit)
    assert [is_active(lab, node, relative) for node in lab.names] == [False, True]


def test_relatives_are_found_through_instances_drop_ins_and_aliases(lab: HashelldLab):
    everywhere(lab, f"ln -sf deep@.service {UNITS}/other@.service && systemctl daemon-reload")
    assert "deep@a.service also starts between.target and worker@2.service" in add(lab, "other@a")


def test_what_the_machine_starts_or_systemd_stops_is_no_flaw(lab: HashelldLab):
    assert (kinds(add(lab, "sound")), deep(lab)) == ([], [])
    move(lab, "sound")
    assert not any(is_active(lab, "node1", unit) for unit in ("unneeded", "bound"))


def kill(lab: HashelldLab, unit: str) -> None:
    lab.run("node1", "systemctl", "kill", "--signal=KILL", unit).ok()


def test_the_service_of_a_target_is_watched_as_a_resource(lab: HashelldLab):
    drop_in(lab, "worker@1.service", "[Unit]\nPartOf=shop.target\n")
    assert "use systemd:worker@1 instead" in add(lab, "shop.target")
    clear(lab)
    assert kinds(add(lab, "worker@1")) == []
    kill(lab, "worker@1")
    await_on(lab, "node2", "worker@1")


@pytest.mark.needs("curl")
def test_both_remedies_make_the_death_of_a_container_known(lab: HashelldLab):
    assert kinds(add(lab, "stack")) == ["unwatched"]
    kill(lab, "box")
    wait_until(lambda: not is_active(lab, "node1", "box"), LIMIT_S, "the server is dead", LOOK_S)
    stays(lambda: not any(is_active(lab, node, "box") for node in lab.names), 6, "nothing starts it again")

    clear(lab)
    url = "primitive url ocf:hashell:Url params url=http://127.0.0.1:8080/ op monitor interval=2s timeout=20s"
    assert (kinds(add(lab, "stack", f"{url}\ngroup all app url")), deep(lab)) == ([], [])
    kill(lab, "box")
    await_on(lab, "node2", "box")

    clear(lab)
    drop_in(
        lab, "stack.service", "[Service]\nType=exec\nRemainAfterExit=no\nExecStart=\nExecStart=/etc/engine up --wait"
    )
    assert (kinds(add(lab, "stack")), deep(lab)) == ([], [])
    kill(lab, "box")
    await_on(lab, "node2", "box")


@pytest.mark.parametrize("is_cured", [False, True])
def test_only_a_persistent_timer_repeats_its_job(lab: HashelldLab, is_cured: bool):
    """node2 had the timer two days ago, and node1 has run the job since."""
    everywhere(lab, "rm -f /run/jobs && mkdir -p /var/lib/systemd/timers")
    lab.run("node2", "touch", "-d", "2 days ago", "/var/lib/systemd/timers/stamp-job.timer").ok()
    hour = (int(lab.run("node1", "date", "+%H").out) + 12) % 24
    cure = "Persistent=false\n" if is_cured else ""
    drop_in(lab, "job.timer", f"[Timer]\nOnCalendar={hour}:00\n{cure}")
    assert kinds(add(lab, "job.timer")) == ([] if is_cured else ["repeats"])
    move(lab, "job.timer")
    if is_cured:
        assert lab.run("node2", "systemctl", "show", "--value", "-p", "SubState", "job.timer").out == "waiting\n"
        assert lab.run("node2", "test", "-e", "/run/jobs").code == 1
    else:
        wait_until(lambda: lab.run("node2", "test", "-e", "/run/jobs").code == 0, LIMIT_S, "the job has run", LOOK_S)


@pytest.mark.parametrize(
    "unit",
    [
        pytest.param("nginx", marks=pytest.mark.needs("nginx")),
        pytest.param("apache2", marks=pytest.mark.needs("apache2")),
        pytest.param("haproxy", marks=pytest.mark.needs("haproxy")),
        pytest.param("redis-server", marks=pytest.mark.needs("redis-server")),
        pytest.param("postgresql", marks=pytest.mark.needs("pg_createcluster")),
        pytest.param("postgresql@15-main", marks=pytest.mark.needs("pg_createcluster")),
    ],
)
def test_of_debians_servers_only_the_umbrella_gets_a_warning(pair: HashelldLab, unit: str):
    ran = pair.shell("node1", "configure", "primitive", "app", f"systemd:{unit}", "--dry-run", "--force").ok()
    assert kinds(ran.out + ran.err) == (["unwatched"] if unit == "postgresql" else [])
