"""With url=, the address leaves a web server that hangs."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import pytest

from tests.labs.hosts.netns import FLOATING, Host
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import Setup
from tests.services.address import await_address
from tests.services.haproxy import CONFIG, SETTINGS, await_answer


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, "curl", "nginx", "haproxy")]
NGINX = "pid /run/nginx.pid; events {{}} http {{ server {{ listen 80; return 200 {node}; }} }}\n"


def prepare(host: Host) -> None:
    host.write(CONFIG, SETTINGS.format(node=host.name))
    host.write("/etc/nginx/nginx.conf", NGINX.format(node=host.name))


@pytest.mark.parametrize(("program", "recipe"), [("nginx", "service id=web unit=nginx"), ("haproxy", "haproxy")])
def test_the_address_leaves_a_hung_server(tmp_path: Path, program: str, recipe: str) -> None:
    with HashelldLab(tmp_path, Setup(names=("node1", "node2"), prepare=prepare)) as lab:
        lab.shell("node1", "--wait", "script", "run", *recipe.split(), f"ip={FLOATING}", f"url=http://{FLOATING}/").ok()
        first = await_address(lab)
        await_answer(lab, FLOATING, first)
        for pid in lab[first].pids_of(program):
            os.kill(pid, signal.SIGSTOP)
        await_answer(lab, FLOATING, await_address(lab, not_on=first))
        assert "the request has failed" in lab.shell("node1", "status").out
        assert lab.shell("node1", "check").code == 1
        assert lab.fenced == []
