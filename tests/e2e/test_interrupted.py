"""A shell that is interrupted leaves no service stopped or pinned."""

from __future__ import annotations

import signal
from collections.abc import Iterator

import pytest

from tests.e2e.interrupted import LIMIT_S, Site
from tests.e2e.released.releases import LAST_RELEASE, unpack
from tests.labs.loopback import ROOT, LoopbackCluster
from tests.labs.waiting import wait_until
from tests.shell.api.host.laptop import Laptop


pytestmark = pytest.mark.release

RESTART = ("hashell", "resource", "restart", "web")
MOVE = ("hashell", "resource", "move", "web", "node2")


@pytest.fixture(scope="module")
def shared_site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with LoopbackCluster(tmp_path_factory.mktemp("site"), ("node1", "node2")) as cluster:
        yield Site(cluster)


@pytest.fixture
def site(shared_site: Site) -> Site:
    """web runs on node1. An earlier move may have left it on node2, even if it was interrupted."""
    cluster = shared_site.cluster
    if cluster.places("web", "node1") == ["node2"]:
        cluster["node1"].shell("resource", "move", "web", "node1").ok()
    return shared_site


@pytest.mark.parametrize(
    "words",
    [
        pytest.param(RESTART, marks=pytest.mark.gate),
        MOVE,
        ("hashell", "pcs", "resource", "restart", "web"),
        ("hashell.compat", "clusvcadm", "-R", "web"),
        ("hashell.compat.pacemaker", "{socket}", "crm_resource", "--restart", "-r", "web"),
    ],
    ids=" ".join,
)
def test_a_command_cleans_up_when_its_terminal_hangs_up(site, words):
    with site.shell(*(word.format(socket=site.cluster["node1"].socket) for word in words)) as shell:
        site.await_stop()
        shell.terminal.close()
        assert shell.end() == -signal.SIGHUP
        assert site.has_taken_back()
    site.await_return()


@pytest.mark.parametrize("words", [RESTART, pytest.param(MOVE, marks=pytest.mark.gate)], ids=" ".join)
def test_further_signals_do_not_end_the_cleanup(site, words):
    with site.shell(*words) as shell:
        site.await_stop()
        wait_until(lambda: shell.process.terminate() or shell.process.poll(), LIMIT_S, "the shell ends", 0.002)
        assert shell.end() == -signal.SIGTERM
        assert site.has_taken_back()
    site.await_return()


@pytest.mark.parametrize("number", [signal.SIGHUP, signal.SIGTERM])
@pytest.mark.parametrize(("words", "ready", "key"), [((), "hashell(", ""), (("mon",), "Started", ":")])
def test_the_prompt_and_mon_clean_up_and_end(site, words, ready, key, number):
    with site.shell("hashell", *words) as shell:
        shell.await_text(ready)
        shell.terminal.write(f"{key}resource restart web\r".encode())
        site.await_stop()
        if number == signal.SIGHUP:
            shell.terminal.close()
        else:
            shell.process.terminate()
        assert shell.end() == -number
        assert site.has_taken_back()
    site.await_return()


def test_ctrl_c_ends_only_the_command_and_sigterm_ends_an_idle_prompt(site):
    with site.shell("hashell") as shell:
        shell.await_text("hashell(")
        shell.terminal.write(b"resource restart web\r")
        site.await_stop()
        shell.terminal.write(b"\x03")
        shell.await_text("Interrupted.")
        assert site.has_taken_back()
        shell.terminal.write(b"configure show\r")
        shell.await_text("timeout")
        shell.process.terminate()
        assert shell.end() == -signal.SIGTERM
    site.await_return()


def test_a_script_does_not_go_on_after_a_command_that_ends_at_ctrl_c(site, tmp_path):
    (tmp_path / "script").write_text("status --watch\nresource stop web\n")
    with site.shell("hashell", "-f", str(tmp_path / "script")) as shell:
        shell.await_text("Started")
        shell.process.terminate()
        assert shell.end() == -signal.SIGTERM
    assert site.is_as_at_first()


def test_under_nohup_a_command_outlasts_its_terminal(site, tmp_path):
    with site.shell(*RESTART, through=("env", f"--chdir={tmp_path}", "nohup")) as shell:
        site.await_stop()
        shell.terminal.close()
        site.release()
        assert shell.end() == 0
    assert "web was restarted" in (tmp_path / "nohup.out").read_text()


@pytest.mark.parametrize("number", [signal.SIGHUP, signal.SIGKILL])
def test_a_command_on_another_host_cleans_up_when_its_caller_ends(site, tmp_path, number):
    laptop = Laptop(tmp_path)
    laptop.add_host("far", site.cluster["node1"].socket)
    through = ("env", "--unset=HASHELL_SOCKET", f"PATH={laptop.path}")
    with site.shell("hashell", "--host", "far", *RESTART[1:], through=through) as shell:
        site.await_stop()
        shell.process.send_signal(number)
        assert shell.end() == -number
        wait_until(site.has_taken_back, LIMIT_S, "the host's side cleans up")
    site.await_return()


def test_a_restart_ends_after_its_shell_is_killed(site):
    with site.shell(*RESTART):
        site.await_stop()
    site.await_return()


def test_status_shows_the_constraint_of_a_killed_move(site):
    with site.shell(*MOVE):
        site.await_stop()
    site.cluster.await_place("web", "node2")
    assert "resource clear web" in site.cluster["node1"].shell("status").out
    site.cluster["node1"].shell("resource", "clear", "web", "--wait").ok()


def test_a_stop_by_the_shell_of_the_last_release_stays(site, tmp_path):
    released, node = unpack(LAST_RELEASE, tmp_path), site.cluster["node2"]
    with site.shell(*RESTART) as shell:
        site.await_stop()
        node.shell("resource", "stop", "web", root=released).ok()
        site.release()
        assert shell.end() == 1
        assert "web stays stopped" in shell.text()
    assert site.calls() == ["stop"]
    node.shell("resource", "meta", "web", "delete", "target-role", "--force").ok()
    site.await_return()


def test_a_restart_ends_after_the_dc_has_died_with_the_shell(tmp_path):
    with LoopbackCluster(tmp_path, first_address=11) as cluster:
        site = Site(cluster)
        dc = cluster["node1"].status()["status"]["dc"]
        with site.shell(*RESTART, on=dc):
            site.await_stop()
            cluster[dc].end(signal.SIGKILL)
        site.await_return(min(cluster.daemons.keys() - {dc}))


def test_a_dc_of_the_last_release_restarts_and_its_successor_ends_a_stop(tmp_path):
    with LoopbackCluster(tmp_path, ("node1",), first_address=21) as cluster:
        node = cluster["node1"]
        node.root = unpack(LAST_RELEASE, tmp_path)
        site = Site(cluster)
        node.shell(*RESTART[1:]).ok()
        assert site.calls() == ["start", "stop", "start"]
        with site.shell(*RESTART):
            site.await_stop()
        node.end(signal.SIGTERM)
        node.root = ROOT
        cluster.start()
        site.await_return()
