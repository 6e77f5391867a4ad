"""The warnings about units. tests/e2e/systemd/test_relatives.py has the facts of a real systemd, and the remedies."""

from __future__ import annotations

import re
from pathlib import Path

import msgspec
import pytest

from hashell.client.agents import InstalledAgents, Places
from hashell.client.units import units_in
from hashell.cluster.deep_check.messages import NodeReport
from hashell.cluster.deep_check.verdict import judge
from hashell.configuration.units.flaws import flaws_of
from hashell.configuration.units.resources import UnitResources
from hashell.errors import Refused
from hashell.outcomes.deep_check import DeepEffect
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.model.ids import NodeId
from tests.build import configuration
from tests.shell.cluster.deep_check.nodes import requests_of
from tests.shell.memory import MemoryClient, TestPrograms


NODES = "node node1\nnode node2\nnode node3\nproperty stonith-enabled=false\n"
APP = "primitive app systemd:app op monitor interval=20s"
TARGET = "primitive app systemd:app.target op monitor interval=20s"
TIMER = "primitive app systemd:app.timer op monitor interval=20s"
URL = "primitive url ocf:hashell:Url params url=http://localhost/ op monitor interval=10s"
CHECK = "primitive up ocf:hashell:Check params command=true op monitor interval=10s\nclone ups up"
MOUNT = "app.service Requires=srv.mount\nsrv.mount Where=/srv"
SOCKET = "app.service Requires=app.socket TriggeredBy=app.socket\napp.socket Triggers=app.service"
ONESHOT = "Type=oneshot RemainAfterExit=yes ExecStop=down"
UMBRELLA = "app.service Type=oneshot RemainAfterExit=yes ExecStart={~path=/bin/true~;~} Wants=app@1.service"
CALENDAR = "Persistent=yes TimersCalendar=daily"
BOOT = "WantedBy=multi-user.target"


def shown(units: str) -> str:
    """The output of systemctl for a line for each unit. In a value, ~ is a space."""
    blocks = []
    for name, *words in map(str.split, units.split("\n")):
        given = dict(word.replace("~", " ").split("=", 1) for word in words)
        properties = {"Id": name, "LoadState": "loaded", "FragmentPath": f"/lib/{name}"} | given
        blocks.append("".join(f"{key}={value}\n" for key, value in properties.items()))
    return "\n".join(blocks)


class Machine:
    """A shell on a cluster in memory. Its systemctl is a script, which prints all units whichever it is asked for."""

    def __init__(self, folder: Path, units: str, text: str = "", script: str = "cat shown") -> None:
        self.systemctl, self._log = folder / "systemctl", folder / "asked"
        (folder / "shown").write_text(shown(units))
        (folder / "app.service").touch()
        self._log.touch()
        self.systemctl.write_text(f'#!/bin/sh\ncd {folder}\nshift 4\nprintf "%s\\n" "$@" >>asked\n{script}\n')
        self.systemctl.chmod(0o755)
        places = Places(ocf_root=folder, systemctl=self.systemctl, unit_folders=(folder,), config="")
        self.client, self.agents = MemoryClient(NODES + text), InstalledAgents(places)
        self._session = Session(self.client, agents=self.agents, programs=TestPrograms())

    def warned(self, line: str) -> list[str]:
        return [one for one in getattr(run_line(self._session, line).outcome, "warnings", ()) if "[unit-" in one]

    def refusal(self, line: str) -> str:
        try:
            run_line(self._session, line)
        except Refused as refused:
            return str(refused)
        return ""

    def asked(self) -> list[str]:
        return self._log.read_text().split()


def kinds(warnings: list[str]) -> str:
    return " ".join(re.findall(r"\[unit-([a-z-]+)\]", "".join(warnings)))


# fmt: off
CASES = {
    "a mount": (MOUNT, APP, "left-behind"),
    "a socket": (SOCKET, APP, "left-behind"),
    "a swap": ("app.service Wants=a.swap\na.swap", APP, "left-behind"),
    "an upheld service": ("app.service Upholds=a.service\na.service", APP, "left-behind"),
    "a bound service": ("app.service BindsTo=a.service\na.service", APP, "left-behind"),
    "below a target and a job": (
        "app.service Wants=a.target\na.target Wants=b.service\nb.service Type=oneshot Wants=c.path\nc.path",
        APP, "left-behind"),
    "below a part": ("app.service Wants=a.service\na.service PartOf=app.service Wants=b.service\nb.service",
                     APP, "left-behind"),
    "below the job of a timer": ("app.timer Triggers=app.service\n" + MOUNT, TIMER, "left-behind"),
    "the service of a socket that is a part": (
        "app.service Wants=a.socket\na.socket PartOf=app.service Triggers=a.service\na.service", APP, "left-behind"),
    "needed by what stays": (
        "app.service Wants=a.target\na.target Wants=b.service\nb.service StopWhenUnneeded=yes", APP, "left-behind"),
    "enabled only for the unit": (
        f"app.service Wants=a.service {BOOT}\na.service WantedBy=app.service",
        APP, "left-behind"),
    "an alias": ("real.service Names=real.service~app.service Wants=a.service\na.service", APP, "left-behind"),
    "the class service": (MOUNT, "primitive app service:app", "left-behind"),
    "a template": (MOUNT, "rsc_template unit systemd:app\nprimitive app @unit", "left-behind"),
    "a clone of one": (MOUNT, f"{APP}\nclone apps app meta clone-max=1", "left-behind"),
    "a circle": ("app.service Wants=a.service\na.service Wants=b.service\nb.service Wants=a.service~app.service",
                 APP, "left-behind"),
    "a target": ("app.target Wants=a.service\na.service", TARGET, "left-behind unwatched"),
    "a target with a part": ("app.target Wants=a.service\na.service PartOf=app.target", TARGET, "unwatched"),
    "an umbrella": (f"{UMBRELLA}\napp@1.service PartOf=app.service", APP, "unwatched"),
    "an empty umbrella": (UMBRELLA, APP, "unwatched"),
    "a oneshot": (f"app.service {ONESHOT}", APP, "unwatched"),
    "a cloned oneshot": (f"app.service {ONESHOT}", f"{APP}\nclone apps app", "unwatched"),
    "a oneshot bound to its engine": (f"app.service {ONESHOT} BindsTo=a.service\na.service {BOOT}", APP, "unwatched"),
    "a URL of something else": (f"app.service {ONESHOT}", f"{APP}\n{URL}", "unwatched"),
    "a check without a rule": (f"app.service {ONESHOT}", f"{APP}\n{CHECK}", "unwatched"),
    "a persistent timer": (f"app.timer {CALENDAR}", TIMER, "repeats"),
    "a persistent part": (f"app.target Wants=a.timer\na.timer {CALENDAR} PartOf=app.target", TARGET, "repeats"),
    "an enabled socket": (f"{SOCKET} {BOOT}", APP, ""),
    "an enabled part": (f"app.service Wants=a.service\na.service PartOf=app.service {BOOT}", APP, ""),
    "a resource elsewhere": (MOUNT, f"{APP}\nprimitive data systemd:srv.mount", "apart"),

    "the system": ("app.service Requires=sysinit.target~system.slice~-.mount~dbus.socket~systemd-journald@a.socket "
                   "Wants=tmp.mount~network-online.target~proc-fs-nfsd.mount\n-.mount\ndbus.socket\ntmp.mount\n"
                   "systemd-journald@a.socket\nproc-fs-nfsd.mount\nnetwork-online.target Wants=a.service\na.service",
                   APP, ""),
    "mounted at boot": (f"{MOUNT} RequiredBy=local-fs.target", APP, ""),
    "mounted on demand": (f"{MOUNT} TriggeredBy=srv.automount\nsrv.automount RequiredBy=remote-fs.target", APP, ""),
    "mounted by another program": (f"{MOUNT} FragmentPath=", APP, ""),
    "needed by an enabled service": (f"{MOUNT} RequiredBy=a.service\na.service {BOOT}", APP, ""),
    "missing or masked": ("app.service Wants=a.service~b.service\na.service LoadState=masked", APP, ""),
    "a part": (f"{MOUNT} PartOf=app.service", APP, ""),
    "parts of parts": (
        "app.service Wants=b.service~a.service\nb.service PartOf=a.service\na.service BindsTo=app.service", APP, ""),
    "unneeded": (f"{MOUNT} StopWhenUnneeded=yes", APP, ""),
    "a preparation": ("app.service Wants=a.service\na.service Type=oneshot RemainAfterExit=yes", APP, ""),
    "a member": (MOUNT, f"{APP}\nprimitive data systemd:srv.mount\ngroup all data app", ""),
    "a member by its alias": ("app.service Wants=a.service\na.service Names=a.service~b.service",
                              f"{APP}\nprimitive b systemd:b\ncolocation c inf: app b", ""),
    "a Filesystem": (
        MOUNT, f"{APP}\nprimitive data ocf:heartbeat:Filesystem params directory=/srv/\ngroup all data app", ""),
    "a cloned relative": (MOUNT, f"{APP}\nprimitive data systemd:srv.mount\nclone all data", ""),
    "a clone": (MOUNT, f"{APP}\nclone apps app", ""),
    "a socket as the resource": (SOCKET, "primitive app systemd:app.socket", ""),
    "a plain timer": ("app.timer TimersCalendar=daily Triggers=app.service\napp.service", TIMER, ""),
    "a timer without a calendar": ("app.timer Persistent=yes", TIMER, ""),
    "a URL": (f"app.service {ONESHOT}", f"{APP}\n{URL}\ngroup all app url", ""),
    "a check": (f"app.service {ONESHOT}", f"{APP}\n{CHECK}\nlocation l app rule -inf: check-up eq 0", ""),
    "a bound target": ("app.target BindsTo=a.service\na.service PartOf=app.target", TARGET, ""),
    "an init script": ("app.service RemainAfterExit=yes SourcePath=/etc/init.d/app", "primitive app service:app", ""),
    "accepted": (MOUNT, f"{APP} op validate-all enabled=false", ""),
}
# fmt: on


@pytest.mark.parametrize("case", CASES)
def test_a_unit_is_judged(case: str, tmp_path):
    units, text, expected = CASES[case]
    (tmp_path / "a.crm").write_text(text)
    shell = Machine(tmp_path, units)
    told = kinds(shell.warned(f"configure load update {tmp_path}/a.crm --force"))
    assert sorted(told.split()) == expected.replace("apart", "").split()
    resources, facts = UnitResources(shell.client.cib), tuple(units_in(shown(units)))
    assert " ".join(one.kind.value.removeprefix("unit-") for one in flaws_of("app", resources, facts)) == expected


@pytest.mark.parametrize(
    "line",
    [
        f"configure {APP}",
        f"configure {APP} --dry-run",
        "script run service id=app unit=app ip=192.0.2.9",
        "pcs resource create app systemd:app",
        "apply FILE --yes",
    ],
)
def test_every_way_to_add_a_unit_warns_once(line: str, tmp_path):
    (tmp_path / "a.crm").write_text(NODES + APP)
    shell = Machine(tmp_path, MOUNT)
    (warning,) = shell.warned(line.replace("FILE", f"{tmp_path}/a.crm") + " --force")
    assert "app.service also starts srv.mount, which stays active on the old node after a move" in warning
    assert "put systemd:srv.mount before app" in warning


@pytest.mark.parametrize(
    ("case", "refused"),
    [
        ("a socket", ""),
        ("a oneshot", ""),
        ("an empty umbrella", ""),
        ("a member", ""),
        ("a mount", "left-behind"),
        ("an umbrella", "unwatched"),
        ("a persistent timer", "repeats"),
    ],
)
def test_a_new_unit_is_refused_if_its_harm_is_certain(case: str, refused: str, tmp_path):
    units, text, _ = CASES[case]
    (tmp_path / "a.crm").write_text(text)
    shell = Machine(tmp_path, units)
    for name in ("app.timer", "srv.mount"):
        (tmp_path / name).touch()
    assert kinds([shell.refusal(f"configure load update {tmp_path}/a.crm")]) == refused
    assert (shell.client.cib.find("app") is None) == bool(refused)


def test_a_stored_unit_hinders_no_change(tmp_path):
    shell = Machine(tmp_path, MOUNT, f"{APP}\nprimitive data systemd:srv.mount meta target-role=Stopped")
    for line in ("configure delete data --yes", "configure rename app shop --yes", "configure verify"):
        assert shell.refusal(line) == ""


@pytest.mark.parametrize(
    "line",
    ["resource stop app", "configure set app.meta.priority 5", "configure node node4"],
)
def test_other_changes_do_not_ask_systemd(line: str, tmp_path):
    shell = Machine(tmp_path, MOUNT, APP)
    assert (shell.warned(line), shell.asked()) == ([], [])


def test_a_change_warns_only_if_it_takes_a_remedy_away(tmp_path):
    members = "primitive data systemd:srv.mount\nprimitive more systemd:nginx\ngroup all data more app url"
    shell = Machine(tmp_path, f"app.service {ONESHOT} Requires=srv.mount\nsrv.mount", f"{APP}\n{URL}\n{members}")
    deleted = [kinds(shell.warned(f"configure delete {name} --force --yes")) for name in ("data", "url", "more")]
    assert deleted == ["left-behind", "unwatched", ""]


def test_verify_looks_at_all_units(tmp_path):
    shell = Machine(tmp_path, MOUNT, APP)
    assert kinds(shell.warned("configure verify")) == "left-behind"


@pytest.mark.parametrize(
    ("script", "expected"),
    [
        ("echo System has not been booted with systemd >&2; exit 1", ""),
        (r"""printf 'Id\n\n"\377\n\nId=app.service\nWants="\nTasksCurrent=\302\262'""", ""),
        ("cat shown; exit 1", "unchecked"),
    ],
)
def test_the_change_is_made_whatever_systemctl_does(script: str, expected: str, tmp_path):
    shell = Machine(tmp_path, MOUNT, script=script)
    assert kinds(shell.warned(f"configure {APP}")) == expected
    assert shell.client.cib.find("app")


def test_a_systemctl_that_hangs_is_told_from_one_that_is_missing(tmp_path):
    shell = Machine(tmp_path, MOUNT, script="exec sleep 600")
    assert shell.agents.unit_facts(["app.service"], 0.1) is None
    shell.systemctl.unlink()
    assert shell.agents.unit_facts(["app.service"], 0.1) == ()


def test_systemctl_gets_no_name_at_which_it_would_give_up(tmp_path):
    shell = Machine(tmp_path, "other.service")
    shell.agents.unit_facts(("a@.service", "*.service", "a@1.service", r"my\x2ddata.mount"), 60)
    assert shell.asked() == ["a@1.service", r"my\x2ddata.mount"]


def deep(*units: str | None) -> list[tuple[DeepEffect, str]]:
    """The findings for a pair. With None, a node answers as one that does not look at units."""
    requests, reports = requests_of(APP), dict[NodeId, NodeReport]()
    for node, own in zip(requests, units, strict=True):
        answer: dict[str, object] = {"results": {"app": {"validation": "passed"}}, "files": {}}
        if own is not None:
            answer["units"] = tuple(units_in(shown(own)))
        reports[node] = msgspec.json.decode(msgspec.json.encode(answer), type=NodeReport)
    return [(one.effect, one.text[:32]) for one in judge(requests, reports, cib=configuration(APP)).findings]


def test_the_deep_check_names_each_flaw_once_and_its_node_if_they_differ():
    assert deep(MOUNT, MOUNT) == [(DeepEffect.UNKNOWN, "app.service also starts srv.moun")]
    assert deep("app.service", MOUNT) == [(DeepEffect.UNKNOWN, "on node2, app.service also start")]
    assert deep("app.service", None) == [(DeepEffect.NOT_CHECKED, "what the units start on node2: s")]
