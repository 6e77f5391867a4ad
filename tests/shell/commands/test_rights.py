"""The shells of users with few rights, on a simulated cluster whose resources have passwords."""

from __future__ import annotations

from pathlib import Path

import msgspec
import pytest

from hashell.errors import Refused
from hashell.run import run_line
from hashelld.wire.client import GetCib
from tests.shell.commands.undo.site import MONITOR, Site, User


pytestmark = pytest.mark.gate

STOPS = "write xpath:\"//resources//meta_attributes/nvpair[@name='target-role']\""


def site_with(role: str) -> tuple[Site, User]:
    site = Site()
    root = User(site, "root")
    root.run(
        "configure set web.params.password hush-web --force",
        "configure set cache.params.password hush-cache --force",
        "configure set fencing.params.password hush-power --force",
        f"configure role r {role}",
        "configure acl_target anna r",
        "configure property enable-acl=true",
    )
    return site, root


def restricted(site: Site, name: str = "anna", node: str = "n1") -> User:
    """Her shell asks for the newest version by a number: the simulator compares the answers to all plain requests."""
    user = User(site, name, node)
    user.client.on_request = lambda request: GetCib(1 << 30) if request == GetCib() else request
    return user


def said(user: User, line: str) -> str:
    return msgspec.json.encode(run_line(user.session, line).outcome).decode()


@pytest.mark.parametrize("name", ["anna", MONITOR])
def test_a_reader_sees_the_cluster_as_root_does_but_no_password(name: str) -> None:
    site, root = site_with("read cib")
    reader = restricted(site, name, "n2")
    root = User(site, "root", "n2")
    for line in ("check", "cluster readiness", "stonith", "simulate", "resource why web"):
        assert said(reader, line) == said(root, line), line
    for line in ("configure show", "configure show xml"):
        assert "hush" not in said(reader, f"{line} --show-secrets"), line
    assert "hush-web" in said(root, "configure show --show-secrets")


def test_a_writer_previews_loads_and_rolls_back_beside_stars(tmp_path: Path) -> None:
    site, root = site_with(f'read cib write params:web:port {STOPS} write xpath:"//constraints"')
    root.run(f"configure save {tmp_path}/whole.crm", f"configure load replace {tmp_path}/whole.crm --force")
    anna, before, path = restricted(site, "anna", "n2"), site.state(), tmp_path / "saved.crm"
    for line in ("configure location new web 1: n2", "resource stop apps", "resource param web set port 81"):
        planned = [run_line(user.session, f"{line} --dry-run --force").outcome.changes for user in (anna, root)]
        assert planned[0] == planned[1], line
    assert planned[0], "a new port restarts web"
    anna.session.options.force = anna.session.lasting_options.force = True  # The agents know of no password.
    anna.run(f"configure save {path}", "resource param web set port 81", "resource stop cache")
    assert "hush" not in path.read_text()
    assert site.state()[0].count("hush") == 3
    anna.run("configure rollback -3")
    assert site.state()[0] == before[0]
    anna.run("resource param web set port 82", f"configure load replace {path} --yes")
    assert site.state()[0] == before[0]
    anna.run("resource param web set port 83", "undo --yes")
    assert site.state()[0] == before[0]


@pytest.mark.parametrize(
    ("name", "role"), [("anna", "read cib"), ("anna", "read cib write node"), (MONITOR, "write cib")]
)
@pytest.mark.parametrize("action", ["off", "on"])
def test_switching_a_node_needs_the_right_to_fence(name: str, role: str, action: str) -> None:
    user = restricted(site_with(role)[0], name)
    with pytest.raises(Refused, match="needs the right to fence"):
        user.run(f"node power n2 {action} fencing --yes")
    assert not user.programs.ran


def test_a_device_is_called_with_its_password_or_not_at_all() -> None:
    site, root = site_with("read cib write node write status")
    anna = restricted(site, "anna")
    with pytest.raises(Refused, match="may not read the password of fencing"):
        anna.run("node power n2 monitor fencing")
    with pytest.raises(Refused, match="devices are not asked"):
        anna.run("stonith test")
    root.run("configure update role r read cib write node write status write ref:fencing")
    anna.run("node power n2 on fencing --yes")
    assert len(anna.programs.ran) == 1


@pytest.mark.parametrize("deletion", ["configure delete spare --force", "pcs resource delete spare --force"])
def test_a_deny_outlasts_its_object(deletion: str) -> None:
    site, root = site_with("read cib")
    creation = "configure primitive spare ocf:test:Dummy"
    root.run(creation, "configure role guard deny ref:spare", "configure update acl_target anna r guard")
    root.run(deletion, creation)
    assert "primitive spare" not in said(restricted(site), "configure show")
    root.run("configure rename spare extra --force")
    assert "primitive extra" not in said(restricted(site), "configure show")
    assert "primitive extra" in said(root, "configure show")


def test_stonith_says_that_rights_hide_the_devices() -> None:
    told = said(restricted(site_with("read cib deny ref:fencing")[0]), "stonith")
    assert "visible with your access rights" in told
    assert "stonith create" not in told
