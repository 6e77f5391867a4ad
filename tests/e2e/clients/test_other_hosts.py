"""--host from a laptop, through real ssh, to three servers in namespaces."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until
from tests.shell.data.manual import check_printed, programs
from tests.shell.terminal.screen import Terminal


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs)]

SHOP = "primitive shop ocf:hashell:Dummy meta target-role=Stopped\n"
CONFIG = "Host shop1\n  HostName node1\nHost shop2\n  HostName node2\n  ProxyJump node3\n"


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HashelldLab]:
    with HashelldLab(tmp_path_factory.mktemp("lab"), Setup(deadtime_s=30)) as made:
        made.configure(SHOP)
        made.laptop.write("/root/.ssh/config", CONFIG)
        yield made


@pytest.mark.gate
def test_a_command_and_files_of_the_laptop(lab: HashelldLab):
    laptop = lab.laptop
    laptop.write("/root/site/db.crm", SHOP.replace("shop", "db"))
    laptop.write("/root/bad.crm", "# a mistake\nprimitive\n")
    laptop.shell("--host", "shop2", "apply", "/root/site").ok()
    assert "primitive db" in lab.shell("node2", "configure", "show").ok().out
    refused = laptop.shell("--host", "shop1", "apply", "/root/bad.crm")
    assert (refused.code, refused.out, "/root/bad.crm:2" in refused.err) == (1, "", True)
    laptop.shell("--host", "shop1", "configure", "save", "/root/all.crm").ok()
    assert laptop.path("/root/all.crm").stat().st_mode & 0o777 == 0o600
    assert not lab["node1"].path("/root/all.crm").exists()


def test_a_backup_lands_on_the_laptop(lab: HashelldLab):
    laptop, file = lab.laptop, "/root/shop.backup"
    laptop.shell("--host", "shop1", "cluster", "backup", file).ok()
    assert laptop.path(file).stat().st_mode & 0o777 == 0o600
    assert not lab["node1"].path(file).exists()
    assert "already exists" in laptop.shell("--host", "shop1", "cluster", "backup", file).err
    assert f"{file} is whole" in laptop.shell("--host", "shop1", "cluster", "restore", file, "--check").ok().out


def test_ctrl_c_reaches_the_command_through_a_jump_host(lab: HashelldLab, tmp_path: Path):
    with closing(Terminal(None, (100, 30), "xterm")) as terminal:
        inside = lab.laptop.inside("env", "--default-signal=INT", "hashell", "--host", "shop2", "configure", "erase")
        terminal.run(["env", "--ignore-signal=INT", *inside], tmp_path)  # Else nsenter would end, and hang up.
        terminal.await_text("[y/N]")
        terminal.send("\x03")
        assert terminal.end() == 130, terminal.text()


def test_the_prompt_completes_and_follows_the_cluster(lab: HashelldLab, tmp_path: Path):
    with closing(Terminal(None, (100, 30), "xterm")) as terminal:
        terminal.run(lab.laptop.inside("env", "TERM=xterm", "hashell", "--host", "shop2"), tmp_path)
        terminal.await_text("hashell(web/node2")
        terminal.send("resource locate sh")
        terminal.await_text("locate sh", "stopped: ocf:hashell:Dummy")
        terminal.send("\t")
        terminal.await_text("resource locate shop")
        terminal.await_text("1 running")
        lab.shell("node3", "resource", "start", "shop").ok()
        terminal.await_text("2 running")
        terminal.send("\x03")
        terminal.await_text("hashell(web/node2)#\n")
        terminal.send("\x04")
        assert terminal.end() == 0


def test_tab_in_the_shell_of_the_laptop(lab: HashelldLab):
    def offered(line: str) -> str:
        return lab.laptop.shell("--tab", "fish", line).ok().out

    assert offered("hashell --host shop1,sh") == "shop1,shop2\tnode2\n"
    wait_until(lambda: offered("hashell --host shop1 resource start sh").startswith("shop\t"), LIMIT_S, "the name")


def test_the_python_programs_of_the_manual(lab: HashelldLab):
    first, second = (one.replace("connect()", 'connect(host=["shop2", "shop1"])') for one in programs())
    ran = [lab.laptop.run(sys.executable, "-c", one, limit_s=LIMIT_S) for one in (first, second)]
    assert [one.ok().err for one in ran] == ["", ""]
    check_printed(*(one.out for one in ran))


def test_the_next_host_answers_when_the_first_is_down(lab: HashelldLab):
    lab.stop("node1")
    ran = lab.laptop.shell("--host", "node1,node2", "configure", "show", "shop").ok()
    assert ("primitive shop" in ran.out, "warning: node1: No hashelld answers" in ran.err) == (True, True)
    lab.cut_power("node1")
    ran = lab.laptop.shell("--host", "node1,node2", "node", "attribute", "node2", "set", "rack", "7").ok()
    assert "warning: node1: ssh: connect to host node1" in ran.err
    assert "7" in lab.shell("node2", "node", "attribute", "node2", "show", "rack").ok().out
