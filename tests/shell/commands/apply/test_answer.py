"""The answer of `apply`, its dry run, its exit code and `--if-version`."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.errors import Refused, Usage
from hashell.main import main
from hashell.run import run_line
from hashelld.wire import client as wire
from tests.shell.commands.apply.steps import CLUSTER, applied, said, stored, written
from tests.shell.conftest import Run
from tests.shell.memory import Shell
from tests.tidy.sources import ROOT


OTHER_PORT = CLUSTER.replace("port=80", "port=81")
FIELDS = {"changed", "dry_run", "version", "objects", "kept", "diff", "actions", "interrupted", "outage"}


@pytest.mark.parametrize(
    ("text", "actions", "cost"),
    [
        (OTHER_PORT, ["restart web on node1"], "This costs an outage of web."),
        (f"{CLUSTER}primitive new ocf:test:Dummy\n", ["start new on node3"], "This costs no outage."),
        (CLUSTER.replace("rack=1", "rack=2"), [], "This costs no outage."),
    ],
)
def test_a_dry_run_has_the_answer_of_the_real_run(text: str, actions: list[str], cost: str, tmp_path: Path) -> None:
    shell, file = Shell(CLUSTER), written(tmp_path, text)
    tried = said(shell, file, "--dry-run")
    assert shell.client.entries == []
    real = said(shell, file)
    assert tried.data == {**real.data, "dry_run": True, "version": "3.node1:1"}
    assert (real.data["version"], real.data["actions"], set(real.data)) == ("3.node1:2", actions, FIELDS)
    assert real.data["outage"] is ("an outage" in cost)
    assert tried.text.endswith(f"{cost}\nversion 3.node1:1\nwould change")
    assert real.text.endswith(f"{cost}\nversion 3.node1:2\nchanged")
    assert real.text.startswith(str(real.data["diff"]))
    assert tried.warnings == real.warnings
    for way in ("", "--dry-run"):
        again = applied(shell, file, way)
        assert (set(again), again["changed"], again["diff"], again["version"]) == (FIELDS, False, "", "3.node1:2")


def test_a_terminal_is_asked_before_a_service_runs_nowhere(tmp_path: Path) -> None:
    shell, file = Shell(CLUSTER, answers=False), written(tmp_path, "location never web rule -inf: defined #uname\n")
    assert said(shell, file, "--dry-run").effect == "The cluster would: stop web on node1. web would run nowhere."
    with pytest.raises(Refused, match="Nothing was done"):
        said(shell, file)
    assert (shell.questions, shell.client.entries) == (["web would run nowhere. Do it anyway?"], [])
    assert applied(shell, file, "--yes")["nowhere"] == ["web"]


def test_a_warning_is_given_once(tmp_path: Path) -> None:
    shell, file = Shell(CLUSTER), written(tmp_path, "primitive x ocf:test:Web params port=1 prot=2\n")
    (warning,) = said(shell, file, "--dry-run --force").warnings
    assert said(shell, file, "--force").warnings == (warning,)


def test_an_outage_is_not_denied_if_the_plan_is_hidden(tmp_path: Path) -> None:
    shell = Shell(CLUSTER)
    shell.client.status = replace(shell.client.status, quorum=wire.HIDDEN_QUORUM)
    told = said(shell, written(tmp_path, OTHER_PORT), "--dry-run")
    assert told.data["outage"] is None
    assert "Whether this costs an outage is not known." in told.text


@pytest.mark.parametrize("command", ["apply", "configure apply"])
@pytest.mark.parametrize(
    ("text", "status", "reason"),
    [
        ("primitive x ocf:test:Web", {}, "port"),
        ("primitive x ocf:test:Nosuch", {}, "Nosuch"),
        (OTHER_PORT, {"dc": None}, "no DC"),
        (OTHER_PORT, {"may_change": False}, "not permitted"),
        ("property stonith-watchdog-timeout=10s", {"watchdog": wire.WatchdogStatus()}, r"no \[watchdog\]"),
        (
            "property stonith-watchdog-timeout=9s",
            {"watchdog": wire.WatchdogStatus(mode="device", timeout_ms=5000)},
            "below twice",
        ),
    ],
)
def test_a_dry_run_refuses_what_the_cluster_would(
    command: str, text: str, status: dict[str, object], reason: str, tmp_path: Path
) -> None:
    shell = Shell(CLUSTER)
    shell.client.status = replace(shell.client.status, **status)
    with pytest.raises(Refused, match=reason):
        shell.run(f"{command} {written(tmp_path, text)} --dry-run")


@pytest.mark.parametrize("command", [("apply",), ("configure", "apply")])
@pytest.mark.parametrize(("name", "content"), [("nowhere/cib.crm", None), ("cib.crm", "location l nosuch 5: node1\n")])
def test_a_dry_run_refuses_what_a_file_would(
    command: tuple[str, ...], name: str, content: str | None, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    if content is not None:
        written(tmp_path, content, name)
    words = ["--cib", str(tmp_path / name), *command, str(written(tmp_path, "property batch-limit=1\n"))]
    tried = main([*words, "--dry-run"]), capsys.readouterr()
    assert tried == (main(words), capsys.readouterr())
    assert tried[0] == 1


@pytest.mark.parametrize("options", ["", "--json", "--dry-run", "--dry-run --json"])
def test_secrets_are_masked_also_in_a_pipe(options: str, run: Run, tmp_path: Path) -> None:
    text = "primitive web ocf:hashell:Dummy params password={0} state='login {0}'\n"
    first = ("apply", str(written(tmp_path, text.format("old-Secret-1"))))
    code, _, err = run(*first, *options.split())
    assert (code, "login ******" in err, "-Secret-" in err) == (1, True, False)
    assert run("--force", *first)[0] == 0
    words = ("--force", "apply", str(written(tmp_path, text.format("new-Secret-2"))))
    assert "new-Secret-2" in run(*words, "--dry-run", "--show-secrets")[1]
    code, out, err = run(*words, *options.split())
    assert (code, "login ******" in out, "-Secret-" in out + err) == (0, True, False)


@pytest.mark.parametrize("command", [("apply",), ("configure", "apply")])
def test_the_exit_code_tells_a_change(command: tuple[str, ...], run: Run, tmp_path: Path) -> None:
    words = (*command, str(written(tmp_path, "primitive web ocf:hashell:Dummy params state=1\n")), "--exit-code")
    assert [run(*words, *more)[0] for more in (("--dry-run",), (), (), ("--dry-run",))] == [5, 5, 0, 0]
    written(tmp_path, "primitiv web\n")
    assert run(*words)[0] == 1


SPELLINGS = """\
# The nodes.
node node1 attributes rack=1 utilization cpu=2
property stonith-enabled=false no-quorum-policy=ignore
op_defaults timeout=30
# A comment.
primitive a Dummy op monitor interval=10 meta priority=1 params state=x op start timeout=20
primitive b ocf:hashell:Dummy meta $id=own priority=2
primitive c ocf:hashell:Stateful
monitor b 10s:20s
group g a b description="two words"
ms m c meta master-max=1
location l g INFINITY: node1
location r g rule -inf: not_defined ping or ping lte 0
colocation with inf: g m:Master
order after inf: m:promote g:start
order sets Optional: ( a b ) m
tag t a b
""".replace("a Dummy", "a ocf:hashell:Dummy")


@pytest.mark.gate
@pytest.mark.parametrize("prune", [(), ("--prune",)])
@pytest.mark.parametrize("name", ["cib.xml", "cib.crm"])
@pytest.mark.parametrize(
    "source", ["", "tests/cases/xml/date-rule.xml", "tests/cases/import/heartbeat/version-2/cib.xml"]
)
def test_a_second_run_does_not_write_a_file(
    source: str, name: str, prune: tuple[str, ...], tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    path = ROOT / source if source else written(tmp_path, SPELLINGS)
    words = ["--cib", str(tmp_path / name), "--force", "apply", str(path), *prune, "--json"]
    assert main(words) == 0
    first = json.loads(capsys.readouterr().out)["data"]
    assert (first["changed"], first["actions"], first["outage"]) == (True, [], False)
    assert main(words) == 0
    second = json.loads(capsys.readouterr().out)["data"]
    assert (second["diff"], second["changed"], second["version"]) == ("", False, first["version"])


def test_what_was_reviewed_is_what_is_applied(tmp_path: Path) -> None:
    shell, file = Shell(CLUSTER), written(tmp_path, OTHER_PORT)
    seen = f"--if-version {applied(shell, file, '--prune --dry-run')['version']}"
    shell.run("configure primitive late ocf:test:Dummy")
    for way in ("", "--dry-run"):
        with pytest.raises(Refused, match="late was changed after version") as refusal:
            applied(shell, file, "--prune", seen, way)
        assert [(one.code, one.object) for one in refusal.value.problems] == [("conflict", "late")]
    assert applied(shell, file, seen)["changed"], "other objects do not count"
    assert not applied(shell, file, seen)["changed"]


@pytest.mark.parametrize(
    ("version", "error"), [("3.node1:9", Refused), ("2.node2:1", Refused), ("17", Usage), ("''", Usage)]
)
def test_an_unknown_version_changes_nothing(version: str, error: type[Exception], tmp_path: Path) -> None:
    shell = Shell(CLUSTER)
    with pytest.raises(error, match="version"):
        applied(shell, written(tmp_path, OTHER_PORT), f"--if-version {version}")
    assert shell.client.entries == []


def test_at_the_level_configure_only_the_draft_changes(tmp_path: Path) -> None:
    shell, file = Shell(CLUSTER), written(tmp_path, OTHER_PORT)
    shell.run("resource stop web")
    shell.enter("configure")
    assert run_line(shell.session, f"apply {file} --keep --exit-code --dry-run").exit_code == 5
    assert not shell.session.is_dirty
    assert applied(shell, file, "--keep")["kept"] == ["web: target-role=Stopped"]
    assert "port=80" in stored(shell, "web")
    with pytest.raises(Usage, match="--if-version needs a commit"):
        applied(shell, file, "--if-version 3.node1:2")
    shell.run("commit")
    assert "port=81 meta target-role=Stopped" in stored(shell, "web")
