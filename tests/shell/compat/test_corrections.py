"""A refused line comes back corrected. Only what reads, and is no guess, runs by itself."""

from __future__ import annotations

from contextlib import suppress

import pytest

from hashell.api.cli.scripts import run_typed
from hashell.api.host.needs import parsed
from hashell.compat.corrections import explain
from hashell.errors import Failed, HashellError
from hashell.grammar.bind import Call, call_of
from hashell.grammar.mistake import BadLine
from hashell.grammar.words import join
from hashell.main import main
from hashell.session.intent import is_change
from hashell.terminal.mon.lines import result_of
from tests.shell.compat.pcs.walk import listed
from tests.shell.memory import WEB, Shell


OFFERED = {
    "resource param web port=81": "resource update web port=81",
    "rsc param web page='a b' port= --wait": "resource update web page='a b' port= --wait",
    "resource meta web priority=5": "resource update web meta priority=5",
    "node attribute node1 rack=a": "node attribute node1 set rack a",
    "resource disable web cache": "resource stop web cache",
    "resource enable web --wait=30": "resource start web --wait=30",
    "resource rm web": "resource delete web",
    "resource new x Dummy --group apps": "resource create x Dummy --group apps",
    "resource cleanup --all": "resource cleanup",
    "node create node4": "cluster add node4",
    "add node node4": "cluster add node4",
    "node update node1 rack=a": "node attribute node1 set rack a",
    "constraint create order web cache": "constraint order web then cache",
    "constraint add location web prefers node2": "constraint location web prefers node2",
    "constraint colocation create web with cache": "constraint colocation add web with cache",
    "constraint update web-prefers-node1": "configure edit web-prefers-node1",
    "rm web": "resource delete web",
    "delete web-prefers-node1": "constraint delete web-prefers-node1",
    "kubectl delete node node3": "node delete node3",
    "update web port=81": "resource update web port=81",
    "edit": "configure edit",
    "revert": "undo",
    "git revert": "undo",
    "failover web": "resource move web",
    "failover web node2": "resource move web node2",
    "sudo systemctl restart web.service": "resource restart web",
    "systemctl enable --now web": "resource start web",
    "systemctl disable --now web": "resource stop web",
    "group add site web": "configure group site web",
    "group remove apps queue": "configure modgroup apps remove queue",
    "group site web": "configure group site web",
    "order list": "constraint order list",
    "kubectl rollout restart deployment/web": "resource restart web",
    "kubectl delete node/node3": "node delete node3",
    "resource relocate run web": "failback web",
    "node unstandby node1": "node online node1",
    "cluster standby node1": "node standby node1",
    "cluster unstandby --all": "node online --all",
    "drain node1": "node standby node1",
    "restart web": "resource restart web",
    "sudo stop web": "resource stop web",
    "stop node1": "cluster stop node1",
    "property set stonith-enabled=true": "configure property stonith-enabled=true",
    "property unset stonith-enabled": "configure property -stonith-enabled",
    "property set stonith-enabled=": "configure property -stonith-enabled",
    "primitive x Dummy params a='b c'": "configure primitive x Dummy params a='b c'",
    "resource group remove apps queue": "configure modgroup apps remove queue",
    "resource ungroup apps": "configure ungroup apps",
    "constraint colocation web with cache": "constraint colocation add web with cache",
    "constraint order web cache": "constraint order web then cache",
    "constraint location web node2": "constraint location web prefers node2",
    "constraint order o Mandatory: web cache": "configure order o Mandatory: web cache",
    "location web prefers node2": "constraint location web prefers node2",
    "location l web 5: node2": "configure location l web 5: node2",
    "constraint location web prefers node2 50": "constraint location web prefers node2=50",
    "resource sto web": "resource stop web",
    # Guesses do not run, even if they only read.
    "stauts": "status",
    "resource status wbe": "resource status web",
    "resouce disable wbe": "resource stop web",
    "resource why wbe nod2 --jsno": "resource why web node2 --json",
    "resource param web sett port 81": "resource param web set port 81",
    "resource stop wbe --yes --force": "resource stop web",
}
RUN = {
    "quorum status": "cluster quorum",
    "simulate node1 down": "simulate --node-down node1",
    "simulate fail node1": "simulate --node-fail node1",
    "status -o json": "status --json",
    "resource status --output=json": "resource status --json",
    "status --full": "status full",
    "resource config web": "configure show web",
    "resource describe Web": "ra info Web",
    "resource param web": "resource param web show",
    "resource relocate show": "failback --dry-run",
    "show web": "configure show web",
    "constraint web": "constraint list web",
    "is-active web": "resource locate web --nodes",
    "kubectl get nodes": "status nodes",
    "get pods": "resource status",
    "get node node1": "node show node1",
    "node config": "node show",
    "logs node1": "history node node1",
    "git log -n 5": "log --limit 5",
    "git diff": "configure diff",
    "git status": "status",
    "kubectl get all": "status",
    "kubectl get events": "events",
}


def refusal(line: str, level: str = "") -> HashellError:
    shell = Shell()
    shell.enter(level)
    with pytest.raises(HashellError) as caught:
        run_typed(shell.session, line)
    assert not any(map(is_change, shell.client.asked))
    return caught.value


@pytest.mark.parametrize("line", OFFERED)
def test_a_change_or_a_guess_is_only_offered(line: str):
    error = refusal(line)
    assert (error.correction, error.exit_code) == (OFFERED[line], 2)
    assert str(error).endswith(f"\nTry: {OFFERED[line]}")
    assert isinstance(call_of(error.correction, Shell().session), Call)


@pytest.mark.parametrize("line", RUN)
def test_what_only_reads_runs_and_says_as_what(line: str, capsys):
    assert run_typed(Shell().session, line) == run_typed(Shell().session, RUN[line])
    assert capsys.readouterr().err == ("" if "--json" in RUN[line] else f"note: in hashell, this is: {RUN[line]}\n")


@pytest.mark.parametrize(
    "line",
    ["stop", "restart", "enable", "resource move", "resource status nothing",
     "cluster rename web", "node standby nothing", "frobnicate web", "resource stop web 'open",
     "node standby node4", "node fence ndoe2 --yes", "configure delete wbe", "stonith delete web",
     "constraint delete apps", "stonith update web port=1", "stonith on", "off", "reboot node1",
     "get nodes -o wide", "get nothing", "resource disable nothing", "disable --all", "drain nothing", "drain web",
     "edit nothing", "rm wbe", "logs -f node1", "resource standby node1", "stonith stop web", "node start",
     "pccs status", "revert web", "off web", "config node2",
     "git rm web", "kubectl create deployment web", "tag create t web", "history node node1 --tail"],
)  # fmt: skip
def test_nothing_is_offered_if_it_cannot_be_told(line: str):
    assert refusal(line).correction == ""


@pytest.mark.parametrize(
    "line",
    ["group create site web", "group delete apps", "group show apps", "tag add web prod", "role list", "clone web",
     "primitive list", "resource add web apps", "resource op add web monitor interval=5s", "systemctl reload web",
     "systemctl disable web", "systemctl enable web", "cordon node2", "git revert HEAD~1", "diff web"],
)  # fmt: skip
def test_nothing_is_offered_that_does_another_job(line: str):
    assert refusal(line).correction == ""


@pytest.mark.parametrize(
    ("line", "hint"),
    [
        ("stonith off", "see: stonith disable, stonith fence"),
        ("stonith on", "see: help stonith"),
        ("resource new", "did you mean 'resource create'?"),
        ("rm d4", "resource delete"),
        ("git stash", "history log"),
        ("git log -p", "history log"),
        ("log web -1", "--limit"),
        ("systemctl status web --no-pager", "status"),
        ("kubectl scale web --replicas=2", "resource update"),
        ("is-active --quiet web", "resource locate --nodes"),
        ("cordon node2", "node standby"),
        ("maintenance web", "see: help maintenance"),
        ("resource op add web monitor interval=5s", "Instead: configure monitor"),
        ("resource disable nothing", "Instead: resource stop ID"),
        ("resource move web node2 --master", "Instead: resource move ID NODE"),
    ],
)
def test_without_an_offer_the_hint_stays_with_the_subject(line: str, hint: str):
    assert hint in str(refusal(line)).splitlines()[-1]


@pytest.mark.parametrize("line", ["constraint --full", "property list", "status cluster", "stonith history show"])
def test_a_line_of_pcs_that_only_reads_runs_and_does_not_teach_pcs(line: str, capsys):
    assert run_typed(Shell().session, line) == run_typed(Shell().session, f"pcs {line}")
    assert capsys.readouterr().err == ""


@pytest.mark.parametrize("line", ["logs -f web", "journalctl -fu web", "journalctl -u web.service -f"])
def test_the_log_of_a_service_is_followed(line: str):
    session = Shell().session
    try:
        call = call_of(line, session)
    except BadLine as error:
        explain(error, line, "", session)
        call = call_of(error.correction, session)
    assert isinstance(call, Call)
    assert (call.command.path, call.arguments, call.options) == ("resource logs", ("web",), {"follow": True})


@pytest.mark.parametrize("line", ["history resource -f web", "log web -f", "stonith list -x", "cib new -x"])
def test_a_short_option_is_not_taken_for_a_name(line: str):
    assert "has no option -" in str(refusal(line))


def test_wait_is_not_ignored_silently_by_a_command_that_only_reads(run):
    code, _out, err = run("configure", "show", "--wait")
    assert (code, err) == (0, "warning: configure show changes nothing, so --wait has no effect\n")


def test_pcs_has_nothing_to_clear_after_a_relocation(run):
    assert run("pcs", "resource", "relocate", "clear") == (0, "", "")


def test_a_value_may_look_like_an_option():
    shell = Shell()
    shell.run("resource param web set page -x")
    shell.run("constraint colocation add web with cache -INFINITY")


@pytest.mark.parametrize(("stopped", "asked"), [("web", "web"), ("queue", "apps")])
def test_is_active_fails_for_a_service_that_was_stopped(stopped: str, asked: str):
    shell = Shell()
    shell.run(f"resource stop {stopped}")
    with pytest.raises(Failed, match=f"{stopped} is not running"):
        run_typed(shell.session, f"systemctl is-active {asked}")


@pytest.mark.parametrize("word", ["alert", "tag", "acl"])
def test_a_script_stops_at_a_statement_without_its_words(word: str, run, tmp_path):
    (tmp_path / "script").write_text(f"configure\n{word}\n")
    assert run("-f", str(tmp_path / "script"))[0] == 1


@pytest.mark.parametrize("level", ["node", "constraint", "stonith"])
@pytest.mark.parametrize("verb", ["delete", "rm"])
def test_the_level_of_the_prompt_keeps_its_subject(level: str, verb: str):
    assert refusal(f"{verb} web", level).correction == ""


def test_a_command_without_a_counterpart_says_what_to_do_instead():
    assert "Instead: cluster token" in str(refusal("host auth node1"))


@pytest.mark.parametrize(
    ("level", "line", "correction"),
    [
        ("resource", "disable web", "resource stop web"),
        ("resource", "new x Dummy", "resource create x Dummy"),
        ("resource", "stpo web", "stop web"),
        ("node", "unstandby node1", "node online node1"),
        ("configure", "resource disable web", "resource stop web"),
    ],
)
def test_a_correction_fits_the_level(level: str, line: str, correction: str):
    assert refusal(line, level).correction == correction


def test_no_line_of_pcs_changes_anything_by_its_correction():
    corrected = 0
    for line in listed("lines.txt"):
        typed = join([word for word in line.rpartition("; ")[2].rpartition(": ")[2].split() if word[0] != "["])
        shell = Shell(f"{WEB}primitive alone ocf:test:Dummy\n")
        with suppress(BadLine):
            call_of(typed, shell.session)
            continue
        corrected += 1
        with suppress(HashellError):
            run_typed(shell.session, typed)
        assert not any(map(is_change, shell.client.asked)), typed
        assert not shell.programs.ran, typed
    assert corrected > 100


def test_a_password_is_not_in_the_error_but_in_the_line_for_the_prompt():
    error = refusal("resource param web password=sesame77")
    assert "sesame77" not in str(error)
    assert error.correction == "resource update web password=sesame77"


def test_a_line_that_runs_as_another_prints_no_password_even_in_a_pipe(run):
    run("resource", "param", "web", "set", "password", "sesame77", "--force")
    assert "sesame77" in run("configure", "show", "web")[1]
    for line in ("cat web", "resource config web", "resource show web --full", "cluster cib"):
        assert "sesame77" not in "".join(run(*line.split())[1:])


def test_without_a_cluster_a_line_is_still_corrected(tmp_path, capsys):
    assert main(["--socket", str(tmp_path / "none"), "resource", "disable", "web"]) == 2
    assert "Try: resource stop web" in capsys.readouterr().err


def test_mon_names_the_correction():
    assert result_of(Shell().session, "resource disable web").error.endswith("Try: resource stop web")


def test_a_line_for_another_host_is_corrected_without_a_cluster():
    with pytest.raises(HashellError, match="Try: resource stop web"):
        parsed(["resource", "disable", "web"])


def test_one_command_and_a_script_get_the_correction(run, tmp_path):
    code, _out, err = run("resource", "disable", "web")
    assert (code, err.splitlines()[-1]) == (2, "Try: resource stop web")
    (tmp_path / "script").write_text("resource config web\nresource disable web\nresource stop db\n")
    code, out, err = run("-f", str(tmp_path / "script"))
    assert (code, out.split()[:2]) == (1, ["primitive", "web"])
    assert "Stopped" not in (tmp_path / "cib.crm").read_text()
