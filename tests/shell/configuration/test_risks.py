"""A change that brings in a dangerous setting needs --force, and one that is stored hinders nothing."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

import pytest

from hashell.client.shadow import FileShadows
from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.compat.pacemaker.run import answered
from hashell.errors import HashellError
from hashell.outcomes import Message
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.risks import RISKS, risks
from hashelld.model.agents.metadata import Metadata, Parameter
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent
from hashelld.wire.client import Committed
from tests.build import configuration
from tests.shell.memory import WEB, MemoryClient, TestAgents, TestPrograms
from tests.shell.patience import Hasty
from tests.sim.checks.witness import SimClient
from tests.sim.scenarios.promotable.role_steps import say
from tests.sim.scenarios.steps import settled


PVE = "primitive it stonith:fence_pve params ip=host"
BOX = "primitive it ocf:heartbeat:docker params image=a"
VMWARE = "primitive it stonith:fence_vmware_rest params ip=host"
DB = "primitive it ocf:heartbeat:pgsqlms\nclone its it meta promotable=true"
RISKY = {
    DB: "hold-lost-primary=true",
    "primitive it ocf:heartbeat:pgsql\ngroup g it\nms its g": "hold-lost-primary=false accepts",
    f"{PVE} method=Cycle": "method=cycle",
    "rsc_template t stonith:fence_pve params method=cycle\nprimitive it @t": "method=cycle",
    f"{PVE} params rule #uname eq node1 method=cycle": "method=cycle",
    **{f"primitive it stonith:fence_{one} params method=cycle": "onoff" for one in ("ilo4_ssh", "docker", "idrac")},
    **{f"primitive it stonith:fence_{one}": "ssl_secure" for one in ("vmware_soap", "rhevm", "cisco_ucs", "skalar")},
    VMWARE: "unencrypted",
    f"{VMWARE} ssl=y": "unencrypted",
    f"{VMWARE} params rule #uname eq node1 ssl=1": "unencrypted",
    "primitive it stonith:fence_xenapi params session_url=http://host": "https",
    f"{PVE} ssl_insecure=0": "leave ssl_insecure out",
    f"{BOX} run_opts=--restart=always": "--restart=always",
    f'{BOX} run_opts="-p 80:80 --restart  unless-stopped -v /a:/a"': "--restart=unless-stopped",
    "primitive it ocf:heartbeat:podman params run_opts=\"--restart='on-failure:3'\"": "--restart=on-failure:3",
    "node a\nnode b\nproperty stonith-enabled=false\nprimitive it ocf:heartbeat:VirtualDomain": "stonith-enabled=true",
    "primitive san stonith:fence_scsi\nprimitive it IPaddr2 params ip=192.0.2.9 meta fencing-device=san": "storage",
    "primitive it ocf:heartbeat:exportfs params options=rw,async": "use sync",
}
HARMLESS = (
    f"{DB} hold-lost-primary=true",
    f"{DB} hold-lost-primary=false",
    f"{DB}\nrsc_defaults hold-lost-primary=true",
    f"{DB} promoted-max=2",
    "primitive it ocf:heartbeat:pgsql",
    f"{PVE} method=onoff ssl_insecure=1",
    "rsc_template t stonith:fence_pve params method=cycle\nprimitive it @t params method=onoff",
    "primitive it stonith:fence_sbd params method=cycle",
    "primitive it stonith:fence_vmware",
    *(f"{VMWARE} {one}" for one in ("ssl=on", "ssl_secure=True", "ssl-secure=1", "ssl_insecure=yes")),
    f'{BOX} run_opts="--restart=always --restart no"',
    f'{BOX} run_opts="-e FLAGS=--restart=always"',
    "primitive it systemd:docker params run_opts=--restart=always",
)


class Agents(TestAgents):
    """With the agent for containers."""

    def metadata(self, agent: Agent | str) -> Metadata | None:
        parameters = (Parameter(name="image"), Parameter(name="run_opts"))
        return super().metadata(agent) or Metadata(agent="docker", parameters=parameters)


def session_on(client: MemoryClient, shadows: FileShadows | None = None) -> Session:
    return Session(client, Options(yes=True), agents=Agents(), programs=TestPrograms(), shadows=shadows)


def objections(before: Cib, text: str) -> list[str]:
    found = risks(before, configuration(text), is_pacemaker=False)
    return [f"{one.message} {one.hint}" for one in found if one.is_objection]


@pytest.mark.parametrize("text", RISKY)
def test_it_is_named_when_it_is_new_but_not_under_a_new_id(text: str) -> None:
    (found,) = objections(Cib(), text)
    assert RISKY[text] in found
    assert not objections(configuration(text), text.replace(" it", " renamed"))


def test_every_row_has_an_example() -> None:
    twice = "primitive a systemd:app\nprimitive b systemd:app"
    found = " ".join(one for text in (*RISKY, twice) for one in objections(Cib(), text))
    assert not [row.harm for row in RISKS if row.harm not in found]


@pytest.mark.parametrize("text", HARMLESS)
def test_these_pass(text: str) -> None:
    assert not objections(Cib(), text)


def test_a_stored_one_excuses_neither_a_second_nor_another_value() -> None:
    text = f"{BOX} run_opts=--restart=on-failure"
    assert objections(configuration(text), f"{text}\n{text.replace(' it ', ' second ')}")
    assert objections(configuration(text), text.replace("on-failure", "always"))


@pytest.mark.parametrize(
    "line",
    [
        "resource param it set image b",
        'resource param it set run_opts "-p 80:80 --restart always"',
        "resource stop it",
        "configure rename it other",
        "configure primitive more ocf:test:Dummy",
        "pcs resource update it image=b",
        "configure verify",
    ],
)
def test_a_stored_one_hinders_nothing(line: str) -> None:
    said = run_line(session_on(MemoryClient(f"{WEB}{BOX} run_opts=--restart=always")), line).outcome
    assert isinstance(said, Message)
    assert any("--restart" in one for one in said.warnings) == (line == "configure verify")


@pytest.mark.parametrize(
    "lines",
    [
        "configure primitive new ocf:heartbeat:docker params run_opts=--restart=always",
        "resource param it set run_opts '-d --restart=always'",
        "configure set it.params.run_opts '-d --restart=always'",
        "configure load update {tmp}/risky.crm",
        "apply {tmp}/risky.crm",
        "cib new a\nconfigure load update {tmp}/risky.crm --force\ncib commit a",
        "pcs resource update it run_opts=--restart=always",
    ],
)
def test_every_way_to_commit_objects_unless_forced(lines: str, tmp_path: Path) -> None:
    (tmp_path / "risky.crm").write_text(f"{BOX} run_opts=--restart=always")
    client = MemoryClient(WEB + BOX)
    session = session_on(client, FileShadows(tmp_path))
    *first, last = lines.format(tmp=tmp_path).splitlines()
    for line in first:
        run_line(session, line)
    with pytest.raises(HashellError, match=r"(?s)--restart=always.*--force"):
        run_line(session, last)
    assert client.serial == 1
    run_line(session, f"{last} --force")
    assert client.serial == 2


def test_the_tools_of_pacemaker_object_too() -> None:
    world = settled(1, stonith=False)
    session = Session(SimClient(world, NodeId("n1")), Options(yes=True), agents=Agents(), patience=Hasty())
    run_line(session, f"configure {BOX} meta target-role=Stopped")
    words = ("-r", "it", "--set-parameter", "run_opts", "--parameter-value=--restart=always")
    xml = '<primitive id="new" class="stonith" type="fence_rhevm"/>'
    before = session.applied().cib
    assert "--restart=always" in answered(LiveCluster(session), "crm_resource", words).err
    assert "unencrypted" in answered(LiveCluster(session), "cibadmin", ("-C", "-o", "resources", "-X", xml)).err
    assert session.live.cib == before
    for more in (f"{' '.join(words)} --force", "-r it -p image -v b"):
        assert isinstance(say(world, "n1", f"crm_resource {more}", ""), Committed)


def test_pacemaker_is_not_asked_for_what_it_ignores() -> None:
    assert not risks(Cib(), configuration(DB), is_pacemaker=True)
    assert risks(Cib(), configuration(VMWARE), is_pacemaker=True)


def test_only_the_option_async_counts() -> None:
    assert not objections(Cib(), "primitive it ocf:heartbeat:exportfs params options=rw,sync,mountpoint=/srv/async")


@pytest.mark.parametrize("mount", ["device=/dev/sr0 fstype=iso9660", "device=/dev/shm/a fstype=none options=bind"])
def test_a_mount_that_writes_no_disk_needs_no_fencing(mount: str) -> None:
    unfenced = "node a\nnode b\nproperty stonith-enabled=false"
    assert not objections(Cib(), f"{unfenced}\nprimitive it ocf:heartbeat:Filesystem params {mount}")


@pytest.mark.parametrize("line", ["configure rollback -2", "configure revert -1"])
def test_going_back_to_a_stored_one_only_warns(line: str) -> None:
    session = session_on(MemoryClient(WEB))
    run_line(session, f"configure {BOX} run_opts=--restart=always meta target-role=Stopped --force")
    run_line(session, "configure delete it")
    said = run_line(session, line).outcome
    assert isinstance(said, Message)
    assert any("--restart" in one for one in said.warnings)
    assert session.applied().cib.find("it")


@pytest.mark.parametrize("has_run", [True, False])
def test_what_has_run_on_pacemaker_is_loaded_with_a_warning(tmp_path: Path, *, has_run: bool) -> None:
    file = tmp_path / "old.crm"
    file.write_text(f"{BOX} run_opts=--restart=always\n" + ("property dc-version=2.1.5\n" if has_run else ""))
    session = session_on(MemoryClient(WEB))
    with suppress(HashellError):
        run_line(session, f"configure load update {file}")
    assert (session.applied().cib.find("it") is not None) is has_run
