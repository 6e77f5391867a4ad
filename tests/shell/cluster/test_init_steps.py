"""`cluster init` on a terminal or with --ssh: questions, checks and steps, with programs that the test answers for."""

from __future__ import annotations

import tarfile
from pathlib import Path

import msgspec
import pytest

from hashell.client.port import Ended
from hashell.client.programs import LocalPrograms
from hashell.cluster import config_files
from hashell.cluster.config_files import config_text
from hashell.cluster.init.checks import Wanted, defects
from hashell.cluster.init.facts import Facts, facts_of, facts_script
from hashell.cluster.init.packages import INSTALL_ENVIRONMENT
from hashell.cluster.init.questions import first_address
from hashell.cluster.init.run import asked, carry_out
from hashell.cluster.init.steps import InitPlan
from hashell.cluster.ssh.answer import time_ms_in
from hashell.cluster.ssh.runner import read_here
from hashell.errors import Refused, Usage
from hashell.outcomes import Message
from hashelld.config.file import load
from tests.shell.cluster.frames import fact, values_in
from tests.shell.cluster.new_machines import FACTS, MEMBERS, NOW_MS, as_on_node2, plan_in, shell_with
from tests.shell.cluster.ssh.logins import Login
from tests.shell.memory import Shell


LISTENER = 'tcp LISTEN 0 100 0.0.0.0:5409 0.0.0.0:* users:(("nginx",pid=7,fd=3))'


def test_all_nodes_are_set_up_by_ssh(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    shell = shell_with(there=FACTS + fact("unknown", "node1"))
    said = carry_out(shell.session, plan_in(tmp_path), None)
    assert isinstance(said, Message)
    assert load(str(tmp_path / "hashelld.toml"), "node1").cluster_name == "web"
    assert "stonith create" in said.text
    assert "resource create vip Address ip=" in said.text
    assert "crash-test" in said.text
    assert " node2: added node1 to /etc/hosts\n" in capsys.readouterr().out
    lines = [" ".join(words) for words in shell.programs.ran]
    given = {(way, name): values_in(text) for way, name, text in shell.programs.scripts if name != "facts"}
    assert given["10.0.0.2", "join"] == {"token": said.data["token"], "node": "node2", "instance": ""}
    assert [given[way, "service"]["verbs"] for way in ("here", "10.0.0.2")] == ["enable --now"] * 2
    assert not any(str(said.data["token"]) in line for line in lines), "others can see arguments"


@pytest.mark.parametrize("has_python", [False, True])
def test_the_port_is_tried_later_on_a_machine_that_gets_python_with_hashell(tmp_path: Path, has_python: bool) -> None:
    checked = FACTS + fact("task") + fact("checked", 0)
    tried = fact("python") + fact("tried", "")
    shell = shell_with(here=checked + tried, there=checked + tried if has_python else checked)
    carry_out(shell.session, plan_in(tmp_path), None)
    names = [name for way, name, _ in shell.programs.scripts if way == "10.0.0.2"]
    if has_python:
        assert names == ["nothing", "facts", "join", "service"]
    else:
        assert names == ["nothing", "facts", "firewall", "join", "service"]


def test_a_second_run_keeps_the_key(tmp_path: Path) -> None:
    first = carry_out(shell_with().session, plan_in(tmp_path), None)
    config = (tmp_path / "hashelld.toml").read_text().replace('deadtime = "3s"', 'deadtime = "2s"')
    here, there = (FACTS + fact("config", text) for text in (config, as_on_node2(config)))
    second = carry_out(shell_with(here, there).session, plan_in(tmp_path), None)
    assert isinstance(first, Message)
    assert isinstance(second, Message)
    tokens = [config_files.read_token(str(one.data["token"])) for one in (first, second)]
    assert tokens[0].key == tokens[1].key
    assert 'deadtime = "2s"' in tokens[1].toml, "what was edited since then stays"


def test_a_node_that_ssh_cannot_reach_joins_with_the_token(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    said = carry_out(shell_with(code=255).session, plan_in(tmp_path), None)
    assert isinstance(said, Message)
    assert said.data["by_hand"] == ["node2"]
    printed = capsys.readouterr().out
    assert "Permission denied" in printed
    assert f"hashell cluster join {said.data['token']}" in printed


def test_the_user_can_set_up_the_other_nodes_by_hand(tmp_path: Path) -> None:
    shell = shell_with()
    questions: list[str] = []

    def ask(question: str, _default: str) -> str:
        questions.append(question)
        return "no"

    said = carry_out(shell.session, plan_in(tmp_path), ask, is_agreed_to=False)
    assert isinstance(said, Message)
    assert said.data["by_hand"] == ["node2"]
    assert questions == ["Set up node2 from here, by ssh? (yes or no)"]
    assert not [words for words in shell.programs.ran if words[0] == "ssh"]


def test_timers_are_written_for_a_new_cluster_and_refused_for_one_that_has_others(tmp_path: Path) -> None:
    fast = msgspec.structs.replace(plan_in(tmp_path), timers="fast")
    assert config_files.timers_in(fast.toml) == "fast"
    shell = shell_with(there=FACTS + fact("config", plan_in(tmp_path).toml))
    with pytest.raises(Refused, match=r"node2: .* has other timers"):
        carry_out(shell.session, fast, None)


def test_another_cluster_is_not_overwritten(tmp_path: Path) -> None:
    other = config_text(cluster="old", members=MEMBERS, port=5409, folder=tmp_path, own="node2")
    shell = shell_with(there=FACTS + fact("config", other))
    with pytest.raises(Refused, match=r"node2: .* another cluster"):
        carry_out(shell.session, plan_in(tmp_path), None)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize(
    ("facts", "problem", "mend", "is_blocking"),
    [
        ({"time_ms": NOW_MS - 5_000}, "clock differs by 5 s", "timedatectl set-ntp true", False),
        ({"listener": LISTENER}, "port 5409 is used by nginx", "--port", True),
        ({"user": "1000"}, "no root rights", "HASHELL_SSH_USER=root", True),
        ({"has_systemd": False}, "systemd is missing", "boot with it", True),
    ],
)
def test_each_problem_names_the_command_that_mends_it(
    facts: dict[str, object], problem: str, mend: str, is_blocking: bool
) -> None:
    wanted = Wanted(toml="", port=5409, addresses={"node1": "10.0.0.1"})
    fine = {"time_ms": NOW_MS, "user": "0", "has_systemd": True}
    assert not list(defects("node2", Facts(**fine), wanted, (NOW_MS - 500, NOW_MS + 500)))
    (one,) = defects("node2", Facts(**{**fine, **facts}), wanted, (NOW_MS, NOW_MS))
    assert problem in one.text
    assert mend in one.mend
    assert one.is_blocking is is_blocking


def test_the_questions(tmp_path: Path) -> None:
    answers = iter(["web", "10.0.0.1", "node2", "nowhere", "10.0.0.2", "node2", "", ""])
    shell = Shell()
    shell.programs.answers["ip"] = Ended(code=0, out="2: eth0    inet 10.0.0.1/24 brd 10.0.0.255 scope global eth0\n")
    begun = InitPlan(name="hashell", members=(), own="node1", port=5409, folder=tmp_path)
    assert asked(shell.session, lambda _question, _default: next(answers), begun) == plan_in(tmp_path)


def test_the_address_of_this_machine() -> None:
    assert first_address("2: eth0    inet6 fd00::1/64 scope global \n3: eth1    inet 10.0.0.1/24\n") == "fd00::1"
    assert first_address("") == ""


def test_the_probe_runs_here(tmp_path: Path) -> None:
    """The real command line, on this machine."""
    (tmp_path / "hashelld.toml").write_text("[cluster]\n")
    script = facts_script(("localhost", "no-such-host.invalid"), 1, tmp_path / "hashelld.toml")
    answer = read_here(LocalPrograms(), script)
    facts = facts_of(answer)
    assert answer.code == 0
    assert facts.time_ms > NOW_MS - 300_000_000_000
    assert facts.unknown == ("no-such-host.invalid",)
    assert facts.config == "[cluster]\n"


def test_ssh_needs_the_usual_folder(tmp_path: Path) -> None:
    with pytest.raises(Usage, match="--dir"):
        Shell().run(f"cluster init node1=127.0.0.1 --own node1 --ssh --dir {tmp_path}")


def test_the_environment_is_not_copied_to_a_machine_without_its_programs() -> None:
    answer = read_here(LocalPrograms(), INSTALL_ENVIRONMENT.given(programs=["/no/python3", "tar"]))
    assert answer.error == "/no/python3 is missing, so the virtual environment cannot be copied there"


def test_all_users_can_reach_the_environment_whatever_the_umask_of_the_login(tmp_path: Path) -> None:
    home, archive = tmp_path / "opt/hashell", str(tmp_path / "archive")
    with tarfile.open(archive, "w") as packed:
        packed.add(tmp_path, str(home), recursive=False)
    runner = Login(tmp_path, before="umask 077").runner
    assert runner.send("node2", INSTALL_ENVIRONMENT.given(programs=["tar"]), ("cat", archive)).code == 0
    assert home.parent.stat().st_mode & 0o777 == 0o755


@pytest.mark.parametrize(
    ("printed", "time_ms"), [("17.042000001\n", 17_042), ("17.42000001", 17_042), ("17.N", 17_000), ("17.", 17_000)]
)
def test_the_time_is_read_from_every_date(printed: str, time_ms: int) -> None:
    assert time_ms_in(printed) == time_ms
