"""References to secrets in the shell: they are shown and checked, and never treated as the secret itself."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.client.port import AgentCall, Ended
from hashell.client.programs import LocalPrograms
from hashell.client.secret_files import keep_secret, read_secret, secret_flaw, secrets_dir
from hashell.errors import Refused
from hashell.outcomes import Listing, Message, Table
from hashell.session.options import Options
from hashelld.model.secrecy.references import Parameters, SecretRefused, told
from tests.labs.worlds import SMALL
from tests.shell.cluster.frames import values_in
from tests.shell.memory import WEB, Shell


SECRET = WEB + "primitive safe ocf:test:Web params port=1 password=secret:bmc\n"
PARAMETERS = Parameters(variables=frozenset({"p"}), lines=frozenset({"password"}))
MISSING = {"bmc": "/etc/hashell/secrets/bmc: No such file or directory"}


def test_a_reference_is_shown_where_secrets_are_stars() -> None:
    shell = Shell(SECRET + "primitive other ocf:test:Web params port=1 password=geheim\n")
    shell.session.options = Options(shows_secrets=False)
    shown = shell.run("configure show")
    assert isinstance(shown, Listing)
    assert 'password="secret:bmc"' in shown.text or "password=secret:bmc" in shown.text
    assert "geheim" not in shown.text
    values = shell.run("resource param safe show password")
    assert isinstance(values, Table)
    assert values.rows == (("password", "secret:bmc"),)


def test_the_log_has_references_but_no_secrets() -> None:
    shell = Shell(SECRET, options=Options(force=True))
    shell.run("resource param safe set password secret:other")
    shell.run("resource param safe delete password")
    shell.run("resource param safe set password geheim")
    commands = [entry.author.command for entry in shell.client.entries if entry.author is not None]
    assert commands[::2] == [f"resource param safe set password {value}" for value in ("secret:other", "******")]


def test_health_reports_a_missing_secret() -> None:
    shell = Shell(SECRET)
    shell.programs.flaws = MISSING
    found = shell.run("cluster health")
    assert isinstance(found, Table)
    (row,) = [row for row in found.rows if "secret" in row[1]]
    assert row[0] == "problem"
    assert "No such file" in row[1]
    assert "safe's password" in row[1]


def test_verify_and_commit_warn_of_a_missing_secret() -> None:
    shell = Shell(SECRET.replace("password", "page"))
    shell.programs.flaws = MISSING
    said = shell.run("configure verify")
    assert isinstance(said, Message)
    assert any("No such file" in warning for warning in said.warnings)
    said = shell.run("configure primitive safe2 ocf:test:Web params port=1 page=secret:bmc")
    assert isinstance(said, Message)
    assert any("safe2" in warning and "No such file" in warning for warning in said.warnings)
    assert not any("safe:" in warning for warning in said.warnings)


def test_an_alert_has_no_secrets() -> None:
    said = Shell(WEB).run("configure alert mail /bin/true attributes password=secret:mail")
    assert isinstance(said, Message)
    assert any("gets password=secret:mail as it is" in warning for warning in said.warnings)


def test_an_invalid_name_is_refused_unless_forced() -> None:
    with pytest.raises(Refused, match="is not valid"):
        Shell(SECRET).run("configure primitive safe2 ocf:test:Web params port=1 password=secret:../../etc/shadow")


def test_the_files_of_secrets_are_checked(tmp_path: Path) -> None:
    folder = tmp_path / "secrets"
    folder.mkdir()
    file = folder / "bmc"
    file.write_text("s3cret\n")
    file.chmod(0o600)
    assert read_secret("bmc", str(folder)) == "s3cret"
    assert secret_flaw("bmc", str(folder)) == ""
    assert "No such file" in secret_flaw("nosuch", str(folder))
    assert "is not valid" in secret_flaw("../bmc", str(folder))
    file.write_text("a\nb\n")
    assert "one line" in secret_flaw("bmc", str(folder))
    file.chmod(0o644)
    assert "chmod 0600" in secret_flaw("bmc", str(folder))


def test_the_folder_comes_from_the_daemons_configuration(tmp_path: Path) -> None:
    config = tmp_path / "hashelld.toml"
    assert secrets_dir(str(config)) == "/etc/hashell/secrets"
    config.write_text("[agents]\nsecrets = 'own'\n")
    assert secrets_dir(str(config)) == str(tmp_path / "own")
    config.write_text("not toml at all [")
    assert secrets_dir(str(config)) == "/etc/hashell/secrets"


def test_an_agent_without_its_secret_is_not_run() -> None:
    call = AgentCall(command=("/bin/echo",), environment={"p": "secret:no-such-secret-anywhere"}, parameters=PARAMETERS)
    ended = LocalPrograms().run_agent(call)
    assert ended.code is None
    assert "no-such-secret-anywhere" in ended.err


def test_secrets_are_removed_from_the_output_of_agents() -> None:
    meant = told(
        {"p": "secret:a"}, "action=off\npassword=secret:b\n", PARAMETERS, {"a": "alpha!", "b": "beta!"}.__getitem__
    )
    assert meant.environment == {"p": "alpha!"}
    assert meant.stdin == "action=off\npassword=beta!\n"
    assert meant.without_secrets("alpha! and beta!") == "****** and ******"
    with pytest.raises(SecretRefused):
        told({"p": "secret:a"}, "", PARAMETERS, lambda _name: (_ for _ in ()).throw(SecretRefused("no")))


def test_a_value_is_stashed_on_all_nodes_before_the_configuration_changes() -> None:
    shell = Shell(WEB, options=Options(yes=True))
    shell.programs.answers["node3:secret"] = Ended(code=1, err="no route to host")
    with pytest.raises(Refused, match="not changed:\nnode3: no route to host"):
        shell.run("resource secret web stash port")
    assert "port=80" in shell.run("configure show web").text  # type: ignore[union-attr]
    shell.programs.answers.clear()
    said = shell.run("resource secret web stash port")
    assert isinstance(said, Message)
    assert said.text == "port of web is secret:web-port."
    assert any("history still contain it" in warning for warning in said.warnings)
    assert shell.programs.kept == {"web-port": "80"}
    assert [(way, values_in(text)) for way, _, text in shell.programs.scripts][-2:] == [
        (node, {"path": "/secrets/web-port", "value": "80", "replaces": "yes"}) for node in ("node2", "node3")
    ]
    assert not any("80" in word for words in shell.programs.ran for word in words)
    with pytest.raises(Refused, match="already"):
        shell.run("resource secret web stash port")


def test_a_stashed_value_is_checked_and_put_back() -> None:
    shell = Shell(WEB, options=Options(yes=True))
    shell.run("resource secret web stash port")
    table = shell.run("resource secret web check")
    assert isinstance(table, Table)
    assert table.rows == (("port", "web-port", "fine"),)
    shell.programs.flaws = {"web-port": "chmod 0600 it"}
    with pytest.raises(Refused, match="chmod 0600"):
        shell.run("resource secret web check")
    shell.programs.flaws = {}
    shell.run("resource secret web unstash port")
    assert "port=80" in shell.run("configure show web").text  # type: ignore[union-attr]
    with pytest.raises(Refused, match="refers to no secret"):
        shell.run("resource secret web unstash port")
    with pytest.raises(Refused, match="no parameter 'nosuch'"):
        shell.run("resource secret web stash nosuch")


def test_stash_asks_first() -> None:
    shell = Shell()
    with pytest.raises(Refused, match="Write port of web into a file of this machine and of node2, node3"):
        shell.run("resource secret web stash port")
    assert shell.programs.kept == {}


@pytest.mark.world(SMALL)
def test_only_the_owner_can_read_a_secret(tmp_path: Path) -> None:
    folder = tmp_path / "made" / "secrets"
    assert keep_secret("bmc", "s3cret", str(folder)) == (str(folder / "bmc"), "")
    assert keep_secret("bmc", "s3cret2", str(folder))[1] == ""
    assert read_secret("bmc", str(folder)) == "s3cret2"
    assert [path.stat().st_mode & 0o777 for path in (folder.parent, folder, folder / "bmc")] == [0o755, 0o700, 0o600]
    assert [one.name for one in folder.iterdir()] == ["bmc"]
    assert "is not valid" in keep_secret("../bmc", "x", str(folder))[1]
    assert "one line" in keep_secret("two", "a\nb", str(folder))[1]
    (tmp_path / "file").touch()
    assert "file" in keep_secret("bmc", "x", str(tmp_path / "file"))[1]


STASHED = WEB + "primitive power stonith:fence_apc params ip=1 pcmk_host_list=node2 password=secret:bmc\n"


@pytest.mark.parametrize(
    "line",
    [
        "stonith update power password=geheim",
        "stonith update power passwd=geheim",
        "resource update power password=geheim",
        "resource param power set password geheim",
        "configure set power.password geheim",
        "configure update primitive power stonith:fence_apc params ip=1 password=geheim",
        "configure load update FILE",
        "apply FILE",
        "pcs stonith update power password=geheim",
    ],
)
def test_a_new_value_does_not_undo_a_stash(line: str, tmp_path: Path) -> None:
    shell, path = Shell(STASHED, options=Options(yes=True, force=True)), tmp_path / "new.crm"
    path.write_text("primitive power stonith:fence_apc params ip=1 pcmk_host_list=node2 password=geheim\n")
    with pytest.raises(Refused, match="resource secret power set password VALUE"):
        shell.run(line.replace("FILE", str(path)))
    assert "geheim" not in repr((shell.session.cib(), shell.session.recent_entries()))


@pytest.mark.parametrize(("name", "secret"), [("password", "bmc"), ("ip", "power-ip")])
def test_a_new_value_goes_into_the_file_on_all_nodes(name: str, secret: str) -> None:
    shell = Shell(STASHED, options=Options(yes=True, force=True))
    said = shell.run(f"resource secret power set {name} geheim")
    assert shell.programs.kept == {secret: "geheim"}
    assert [(way, values_in(text)["value"]) for way, _, text in shell.programs.scripts[-2:]] == [
        ("node2", "geheim"),
        ("node3", "geheim"),
    ]
    assert f"secret:{secret}" in repr(shell.session.cib())
    assert "geheim" not in repr((said, shell.session.cib(), shell.session.recent_entries()))


def test_a_node_that_did_not_get_the_new_value_is_named() -> None:
    shell = Shell(STASHED, options=Options(yes=True))
    shell.programs.answers["node3:secret"] = Ended(code=1, err="no route to host")
    with pytest.raises(Refused, match=r"This node has the new value, but not all others.*\nnode3: no route"):
        shell.run("resource secret power set password geheim")


@pytest.mark.parametrize("line", ["configure rollback -2", "configure revert -1"])
def test_a_stash_can_be_taken_back(line: str) -> None:
    shell = Shell(WEB, options=Options(yes=True))
    for step in ("resource param web set port 81", "resource secret web stash port", line):
        shell.run(step)
    assert "port=81" in shell.run("configure show web").text  # type: ignore[union-attr]
