"""A shadow or a file never looks like the cluster."""

from __future__ import annotations

import json
import os
import subprocess
import sys

import pytest

from hashell.client.offline import OfflineClient
from hashell.errors import HashellError
from hashell.run import run_line
from hashell.views.render import show
from tests.shell.lines import LINES
from tests.shell.memory import WEB
from tests.shell.terminal.screen import Terminal


UNRELATED = (
    "ra ",
    "options ",
    "tools ",
    "cib ",
    "script list",
    "script show",
    "schema",
    "completion",
    "version",
    "pcs",
    "up",
    "cd",
    "ls",
    "quit",
    "help",
)


def printed(session, line, capsys):
    capsys.readouterr()
    session.options.names_source = True
    if (outcome := run_line(session, line).outcome) is not None:
        show(outcome, sys.stdout)
    return capsys.readouterr()


@pytest.mark.gate
@pytest.mark.parametrize("source", ["shadow test", "file web.crm"])
@pytest.mark.parametrize("path", [path for path in LINES if not path.startswith(UNRELATED)])
def test_every_command_names_its_source_or_is_refused(path, source, furnished, tmp_path, capsys):
    session = furnished.session
    if source == "shadow test":
        furnished.run("cib new test")
    else:
        (tmp_path / "web.crm").write_text(WEB)
        session.talk_to(OfflineClient(str(tmp_path / "web.crm")))
    try:
        *_, (out, err) = [printed(session, line.replace("{tmp}", str(tmp_path)), capsys) for line in LINES[path]]
    except HashellError:
        pass
    else:
        assert out.startswith((f"In the {source}: ", f"{source}, not the cluster")) != (f"on the {source}, not" in err)
    assert furnished.client.entries == []


def test_cib_use_live_returns_to_the_cluster(furnished, capsys):
    for line in ("cib new test", "resource stop web", "cib commit", "cib use live"):
        furnished.run(line)
    assert printed(furnished.session, "node standby node3", capsys).out == "node3 is in standby.\n"


def test_a_change_and_the_status_name_the_shadow(run):
    run("cib", "new", "test", "--force")
    assert run("-c", "test", "node", "standby", "node2") == (0, "In the shadow test: node2 is in standby.\n", "")
    assert run("-c", "test", "status")[1].startswith("shadow test, not the cluster")
    waited = run("-c", "test", "--wait", "resource", "stop", "web")
    assert waited[2] == "warning: this works on the shadow test, not on the cluster.\n"


def test_an_error_names_the_shadow(run):
    run("cib", "new", "test", "--force")
    assert "on the shadow test" in run("-c", "test", "resource", "stop", "nothing")[2]
    assert json.loads(run("-c", "test", "resource", "stop", "nothing", "--json")[2])


@pytest.mark.gate
@pytest.mark.parametrize(
    ("line", "times"),
    [("hashell configure show", 1), ("hashell.compat crm resource stop web", 1), ("hashell.compat crm node server", 0)],
)
def test_the_file_of_a_variable_is_named_once_but_not_beside_the_data_of_crm(line, times, run, tmp_path):
    run("configure", "save", path := str(tmp_path / "cib.xml"))
    command, environment = [sys.executable, "-m", *line.split()], {**os.environ, "CIB_file": path}
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=True, timeout=60)
    assert done.stderr.count("cib.xml") == times


def test_scripts_get_their_data_as_it_is(run):
    assert run("configure", "show", "db")[1] == "primitive db ocf:hashell:Dummy\n"
    _code, out, err = run("--json", "resource", "stop", "web")
    assert (json.loads(out)["text"], json.loads(out)["data"]["source"], err) == ("Stopping web.", "file cib.crm", "")
    assert json.loads(run("--json", "status")[1])["source"] == "file cib.crm"


@pytest.mark.slow
def test_the_prompt_names_a_shadow_and_is_ascii_in_the_locale_c(tmp_path):
    (tmp_path / "live.crm").write_text("node a\nprimitive web ocf:hashell:Dummy\n")
    terminal = Terminal(None, (80, 60), "xterm")
    terminal.start(tmp_path, "--cib", "live.crm", LC_ALL="C")
    try:
        terminal.await_text("hashell(file:live.crm)#")
        terminal.send("cib new test; help resource locate; status\r")
        terminal.await_text("hashell(shadow:test)#", "back: cib use live", "Resources")
        assert terminal.text().isascii()
    finally:
        terminal.close()


@pytest.mark.parametrize("line", ["configure show", "resource status", "status noheaders", "-c test configure show"])
def test_a_source_that_the_user_has_named_gets_no_note(line, run):
    run("cib", "new", "test", "--force")
    code, out, err = run(*line.split())
    assert (code, "web" in out, err) == (0, True, "")


def test_another_source_than_the_named_one_gets_a_note(run, tmp_path):
    (tmp_path / "script").write_text("cib new test --force\nconfigure show\n")
    assert "on the shadow test" in run("-f", str(tmp_path / "script"))[2]
