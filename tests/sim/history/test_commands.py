"""`history log` has the commands that change no configuration, each once and without secrets."""

from __future__ import annotations

import pytest

from hashell.outcomes import Table
from hashell.run import run_line
from hashelld.wire.client import RecordCommand
from tests.shell.commands.undo.site import MONITOR, Site, User


pytestmark = pytest.mark.gate


def logged(user: User, words: str = "") -> list[str]:
    table = run_line(user.session, f"history log {words}").outcome
    assert isinstance(table, Table)
    return [row[-1] for row in table.told]


def test_work_on_machines_is_in_the_log_without_its_secrets() -> None:
    site = Site()
    root = User(site, "root")
    root.run("resource secret web stash port --yes")
    site.world.host("n2").power_cut()
    site.world.run(60_000)
    assert any(line.endswith("is back") for line in logged(root))
    root.run(
        "cluster run 'echo root:hunter2 | chpasswd' n2",
        "cluster run 'KEY=hunter2 ./rotate'",
        f"cluster copy {__file__} n3",
        "acknowledge",
        "resource secr web --yes set port hunter2",
        "resource cleanup web",
        "cluster run true --dry-run",
    )
    lines = logged(User(site, MONITOR))
    assert lines[-6:-1] == [
        "cluster run 'echo ...' n2",
        "cluster run ...",
        f"cluster copy {__file__} n3",
        "acknowledge",
        "resource secret web set port ******",
    ]
    assert lines[-1].startswith("cleaned up web")
    assert "hunter2" not in repr(site.world.host("n1").disk.content.entries)


def test_a_record_with_the_arguments_of_a_program_stays_hidden() -> None:
    """That is how 0.5.0 has stored it."""
    root = User(Site(), "root")
    root.session.client.ask(RecordCommand("cluster run 'echo root:hunter2 | chpasswd'", ":0123:0:p:0:"))
    assert "hunter2" not in str(logged(root))


def test_a_busy_script_neither_hides_a_change_nor_shifts_the_numbers_of_versions() -> None:
    site = Site()
    root = User(site, "root")
    root.run("resource param web set port 81")
    for _ in range(3):
        root.run("cluster run uptime", "cluster run df")
    assert logged(root, "--limit 3") == ["resource param web set port 81", "cluster run uptime", "cluster run df"]
    root.run("configure rollback -2 --yes")
    assert "port=80" in site.state()[0]


def test_the_arguments_of_a_command_without_quotes_are_not_logged_as_nodes() -> None:
    root = User(Site(), "root")
    root.run("cluster run set-password hunter2 n2")
    assert logged(root)[-1] == "cluster run set-password ... n2"
