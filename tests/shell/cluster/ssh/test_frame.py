"""The frame and the reading of its answer, with real shells."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

import pytest

from hashell.cluster.ssh.frame import PROGRAMS_FOLDER, Rights, framed, standalone
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused
from tests.shell.cluster.ssh.logins import FISH, TCSH, ZSH, Login


ODD = "a 'b' \"c\" $(touch x) `d` \\n ! * \n} é\n\n"
ALL_BYTES = bytes(range(256))
GREETING = "printf 'Authorized use only'; printf 'You have mail' >&2"
SHELLS = ["sh", "bash", ZSH, FISH, TCSH]
WHO = Script("who", "id -u")


@pytest.mark.parametrize("shell", SHELLS)
def test_the_answer_is_that_of_the_script_whatever_the_login_is_and_prints(shell: str, tmp_path: Path) -> None:
    login = Login(tmp_path, shell=str(shutil.which(shell)), before=GREETING, after=GREETING)
    answer = login.sh('printf a; say odd "$odd"; printf b; printf c >&2; exit 3', odd=ODD)
    assert (answer.code, answer.out, answer.err.partition(";")[0], answer.text("odd")) == (3, "ab", "c", ODD)


@pytest.mark.parametrize("shell", SHELLS)
def test_an_attachment_arrives_whole(shell: str, tmp_path: Path) -> None:
    login = Login(tmp_path, shell=str(shutil.which(shell)), before=GREETING)
    login.become_ops(has_sudo=True)
    (tmp_path / "a b").write_bytes(ALL_BYTES * 1000)
    script = Script("test", "cat; attached | say_input got").given(odd=ODD)
    answer = login.runner.send("node2", script, ("cat", str(tmp_path / "a b")))
    assert (answer.code, answer.out, answer.data("got")) == (0, "", ALL_BYTES * 1000)


def test_values_arrive_as_they_are_and_in_no_argument(tmp_path: Path) -> None:
    login = Login(tmp_path)
    text = 'decoded "$data" | say_input data; say flags "$on" "$off" "$n"; eval "set -- $items"; say items "$@"'
    script = Script("test", f"{text}; say_input words </proc/$$/cmdline")
    answer = login.runner.run("node2", script.given(data=ALL_BYTES, on=True, off=False, n=7, items=[ODD, "", "s3cret"]))
    assert answer.data("data") == ALL_BYTES
    assert answer.rows("flags") == [(b"yes", b"", b"7")]
    assert answer.rows("items") == [(ODD.encode(), b"", b"s3cret")]
    assert (answer.number("flags"), answer.number("items"), answer.has("other")) == (7, None, False)
    assert "s3cret" not in f"{login.calls()} {answer.text('words')}"


def test_a_text_that_sh_would_change_is_refused(tmp_path: Path) -> None:
    with pytest.raises(Refused, match="NUL"):
        Login(tmp_path).sh(":", text="a\0b")


def test_joined_scripts_share_functions_and_have_their_own_values(tmp_path: Path) -> None:
    step = Script("step", 'tell "$n"')
    script = Script("functions", 'tell() { say n "$1"; }') + step.given(n=1) + step.given(n=2)
    assert Login(tmp_path).runner.run(None, script).texts("n") == ["1", "2"]


def test_a_standalone_script_has_the_functions(tmp_path: Path) -> None:
    assert Login(tmp_path).run(("sh", "-c", standalone(Script("test", "fail no")))).err == "no\n"


def test_a_command_cannot_read_the_rest_of_the_script(tmp_path: Path) -> None:
    assert Login(tmp_path).sh(f"cat\n{'#' * 20_000}\necho after").out == "after\n"


@pytest.mark.gate
@pytest.mark.parametrize("has_attachment", [False, True])
def test_a_script_that_is_cut_short_does_nothing(has_attachment: bool, tmp_path: Path) -> None:
    login = Login(tmp_path)
    words, text = framed(Script("test", 'touch "$HOME/ran"\n:\n:'), Rights.LOGIN, has_attachment=has_attachment)
    for end in range(text.index('touch "$HOME'), text.rindex("}"), 61):
        login.run(words, text=text[:end])
    assert not (tmp_path / "ran").exists()
    login.run(words, text=text)
    assert (tmp_path / "ran").exists()


@pytest.mark.parametrize("code", [0, 1, 142])
def test_a_login_that_does_not_run_the_script_is_an_error(code: int, tmp_path: Path) -> None:
    answer = Login(tmp_path, before=f"echo 'Please login as the user ubuntu.'; echo; exit {code}").sh(":")
    assert (answer.code, answer.has_run) == (None, False)
    assert answer.error == "the login does not run commands: Please login as the user ubuntu."


def test_a_failure_of_ssh_is_told_without_the_banner(tmp_path: Path) -> None:
    said = "Keep out\nchannel 0: open failed: connect failed\nConnection closed"
    answer = Login(tmp_path, before=f"echo '{said}' >&2; exit 255").sh(":")
    assert (answer.code, answer.err) == (255, "channel 0: open failed: connect failed; Connection closed")


def test_a_script_whose_end_is_not_seen_has_not_succeeded(tmp_path: Path) -> None:
    answer = Login(tmp_path, before=GREETING, after="code=0").runner.run(
        "node2", Script("test", 'kill -9 "$PPID"'), rights=Rights.LOGIN
    )
    assert (answer.code, answer.error) == (None, "the connection ended before the script did")


def test_scripts_find_the_programs_of_the_environment_and_have_one_locale(tmp_path: Path) -> None:
    login = Login(tmp_path)
    path, locale, *own = login.sh('echo "$PATH" "$LC_ALL"; restore_environment; echo "$PATH" "$LC_ALL"').out.split()
    assert {PROGRAMS_FOLDER, "/usr/local/bin", "/usr/sbin"} <= set(path.split(os.pathsep))
    assert (locale, own) == ("C", [login.environment["PATH"], "C.UTF-8"])


@pytest.mark.parametrize("way", ["node1", "node2"])
@pytest.mark.parametrize(("rights", "user"), [(Rights.ROOT, "0"), (Rights.HIGHEST, "0"), (Rights.LOGIN, "1000")])
def test_a_login_gets_root_by_sudo(way: str, rights: Rights, user: str, tmp_path: Path) -> None:
    login = Login(tmp_path)
    login.become_ops(has_sudo=True)
    answer = login.runner.run(way, WHO, rights=rights)
    assert (answer.out, answer.err) == (f"{user}\n", "")


def test_without_sudo_a_script_runs_as_the_login_unless_it_needs_root(tmp_path: Path) -> None:
    login, why = Login(tmp_path), "ops is not root, and may not use sudo -n (sudo: a password is required)"
    login.become_ops(has_sudo=False)
    answer = login.runner.run("node2", WHO)
    assert (answer.code, answer.out, answer.err) == (0, "1000\n", "")
    assert login.sh("fail 'Access denied'").error == f"Access denied; {why}"
    answer = login.runner.run("node2", WHO, rights=Rights.ROOT)
    assert (answer.code, answer.out, answer.error) == (None, "", why)


def test_an_old_ssh_is_called_without_the_options_that_it_refuses(tmp_path: Path) -> None:
    refusal = "echo 'command-line: line 0: Bad configuration option: forkafterauthentication' >&2; exit 255"
    login = Login(tmp_path, before=f"case $given in *Fork*|*StdinNull*|*SessionType*) {refusal} ;; esac")
    assert login.sh("echo fine").out == "fine\n"
    assert "RemoteCommand=none" in login.calls()[1]


def test_the_first_way_that_runs_the_script_is_taken_even_if_that_fails(tmp_path: Path) -> None:
    login = Login(tmp_path, before='case $2 in down*) echo "ssh: $2 is away" >&2; exit 255 ;; esac')
    way, answer = login.runner.read_first(("down", "up", "other"), Script("test", "exit 255"))
    assert (way, answer.has_run, len(login.calls())) == ("up", True, 2)
    way, answer = login.runner.read_first(("down", "down2"))
    assert (way, answer.error) == ("down", "ssh: down is away")
