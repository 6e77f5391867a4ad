"""The lines of hashell-automation(7), taken from the page, on a real daemon: with Ansible, and otherwise with sh."""

from __future__ import annotations

import json
import re
import sys
import textwrap
from collections.abc import Iterator

import pytest

from tests.e2e.agents.scripts import Machine
from tests.labs.loopback import LoopbackCluster
from tests.needs import EXTRA_PROGRAMS
from tests.tidy.sources import ROOT


pytestmark = pytest.mark.slow

PAGE = (ROOT / "man/hashell-automation.7.md").read_text(encoding="utf-8").partition("## ANSIBLE")[2]
TIMERS = {"warntime": "10s", "deadtime": "20s", "initdead": "30s", "restart_grace": "30s"}
TEMPLATE = """\
primitive db ocf:hashell:Dummy params state={{ folder }}/db-{{ port }}
primitive web ocf:hashell:Dummy params {{ parameter | default('state') }}={{ folder }}/web-{{ port }}
"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LoopbackCluster]:
    with LoopbackCluster(tmp_path_factory.mktemp("apply"), ("node1",), timers=TIMERS) as made:
        made.start()
        yield made


@pytest.fixture(scope="module")
def machine(cluster: LoopbackCluster) -> Machine:
    return Machine(cluster)


def play(machine: Machine, *options: str, **variables: object) -> dict:
    """The result of the page's task."""
    task = re.findall(r"```yaml\n(.*?)```", PAGE, flags=re.DOTALL)[0]
    playbook = f"- hosts: all\n  gather_facts: false\n  tasks:\n{textwrap.indent(task, '    ')}"
    (machine.folder / "site.yml").write_text(playbook)
    (machine.folder / "cluster.crm").write_text(TEMPLATE)
    ran = machine.sh(
        '"$PROGRAM" --inventory localhost, --connection local --extra-vars "$VARIABLES" $OPTIONS site.yml',
        PROGRAM=str(EXTRA_PROGRAMS / "ansible-playbook"),
        OPTIONS=" ".join(options),
        VARIABLES=json.dumps(
            {"ansible_python_interpreter": sys.executable, "folder": str(machine.folder), **variables}
        ),
        ANSIBLE_STDOUT_CALLBACK="ansible.posix.json",
        ANSIBLE_PIPELINING="true",
    )
    assert ran.out, ran.err
    result = json.loads(ran.out)["plays"][0]["tasks"][0]["hosts"]["localhost"]
    assert bool(ran.code) == bool(result.get("failed")), result
    return result


def verdict(result: dict) -> str:
    return "failed" if result.get("failed") else "changed" if result["changed"] else "ok"


def running(cluster: LoopbackCluster) -> list[str]:
    return [name for name in ("db", "web") if cluster.places(name, "node1")]


@pytest.mark.needs("ansible-playbook")
def test_the_task_of_the_manual(cluster: LoopbackCluster, machine: Machine):
    machine.begin_with("property stonith-enabled=false\n")
    machine.sh("pcs status wait 120").ok()
    empty = machine.stored()
    assert verdict(play(machine, "--check", port=80)) == "changed"
    assert machine.stored() == empty
    assert verdict(play(machine, port=80)) == "changed"
    assert running(cluster) == ["db", "web"]

    machine.sh("hashell resource stop db --wait").ok()
    log = machine.sh("hashell history log").ok().out
    assert verdict(play(machine, port=80)) == "ok"
    assert verdict(play(machine, "--check", port=80)) == "ok"
    assert machine.sh("hashell history log").ok().out == log

    changed = play(machine, port=81)
    assert verdict(changed) == "changed"
    assert {"kept db: target-role=Stopped", "This costs an outage of web."} <= set(changed["stdout_lines"])
    assert re.findall(r"/(db|web)-81", machine.stored()) == ["db", "web"]
    assert running(cluster) == ["web"]

    for options in ((), ("--check",)):
        failed = play(machine, *options, port=82, parameter="satte")
        assert verdict(failed) == "failed"
        assert failed["stderr_lines"][0].startswith("error: standard input:2:40: [unknown-parameter] ")
    assert "/web-82" not in machine.stored()


def test_the_lines_for_puppet_salt_and_cron(machine: Machine):
    machine.begin_with("property stonith-enabled=false\n")
    (machine.folder / "conf.d").mkdir()
    page = PAGE.replace("/etc/hashell/conf.d", "conf.d")
    (cron,) = re.findall(r"^17 \* \* \* \* (.*)", page, flags=re.MULTILINE)
    (puppet,) = re.findall(r"exec \{ '(.*?)':.*?unless +=> '(.*?)'", page, flags=re.DOTALL)
    (salt,) = re.findall(r"- name: (hashell .*)\n +- unless: (.*)", page)
    for value, (command, unless) in enumerate((puppet, salt)):
        text = f"property stonith-enabled=false\nprimitive web ocf:hashell:Dummy meta priority=7{value}\n"
        (machine.folder / "conf.d/web.crm").write_text(text)
        assert f"priority=7{value}" in machine.sh(cron).ok().out
        assert machine.sh(unless).code == 5
        machine.sh(command).ok()
        assert (machine.sh(unless).code, machine.sh(cron).ok().out) == (0, "")


@pytest.mark.parametrize("command", ["apply", "configure apply"])
def test_a_dry_run_is_refused_as_the_daemon_refuses(command: str, machine: Machine):
    line, text = f"hashell {command} -", "property stonith-watchdog-timeout=10s\n"
    tried, real = machine.sh(f"{line} --dry-run", text), machine.sh(line, text)
    assert (tried.code, tried.err) == (real.code, real.err)
    assert "no [watchdog]" in real.err
