"""The daemon refuses control characters whatever way they come."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.loopback import Daemon, LoopbackCluster, Ran, run_program


pytestmark = [pytest.mark.release, pytest.mark.slow]
CALM = {"keepalive": "1s", "warntime": "15s", "deadtime": "30s", "initdead": "30s", "restart_grace": "30s"}
REFUSED = "the control character U+001B"
RED = "\x1b[31m"


def program(daemon: Daemon, *words: str) -> Ran:
    return run_program("hashell.compat.pacemaker", str(daemon.socket), *words)


def script(daemon: Daemon, *statements: str) -> Ran:
    return daemon.shell("--force", "-f", "-", text="\n".join(("configure", *statements, "commit\n")))


def test_no_way_brings_a_control_character_in(tmp_path: Path, released: Path) -> None:
    with LoopbackCluster(tmp_path, ("node1", "node2"), timers=CALM) as cluster:
        new, old = cluster["node1"], cluster["node2"]
        new.config.write_text(new.config.read_text().replace('name = "node1"\naddr', 'name = "node1"\nvotes = 2\naddr'))
        old.config.write_text(old.config.read_text().replace('name = "node1"\naddr', 'name = "node1"\nvotes = 2\naddr'))
        old.root = released
        new.start()
        cluster.await_online("node1")
        old.start()
        cluster.await_online("node1", "node2")
        xml = '<primitive id="x" class="ocf" provider="hashell" type="Dummy" description="&#155;31m"/>'
        assert "x: the description has the control character U+009B" in (
            program(new, "cibadmin", "-C", "-o", "resources", "-X", xml).err
        )
        tries = (
            script(new, r"primitive a ocf:hashell:Dummy meta owner=$'\x1b[31m'"),
            program(new, "crm_attribute", "-n", "colour", "-v", RED),
            program(new, "crm_attribute", "-N", "node1", "-n", "colour", "-v", RED),
            *(program(new, "attrd_updater", "-N", node, "-n", "colour", "-U", RED) for node in cluster.daemons),
        )
        assert [ran for ran in tries if ran.code == 0 or REFUSED not in ran.err or RED in ran.err] == []

        program(new, "attrd_updater", "-n", "lines", "-U", "a\tb\r\nc").ok()
        program(new, "crm_attribute", "-n", "lines", "-v", "a\tb\r\nc").ok()
        document = program(new, "cibadmin", "-Q").ok().out
        assert "colour" not in document
        assert "a&#9;b&#13;&#10;c" in document
