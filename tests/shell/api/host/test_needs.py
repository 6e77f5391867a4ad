"""What --host decides before it calls ssh: which machine, whose files, and what the host may ask for."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from contextlib import chdir
from pathlib import Path

import pytest

from hashell.api.host.command import hosts_for
from hashell.api.host.frames import AskFile
from hashell.api.host.link import names_of
from hashell.api.host.needs import Needs, add_call, add_script, needs_no_cluster, parsed
from hashell.api.host.own_files import answer
from hashell.errors import Refused, Usage
from hashell.grammar.kinds import Use
from hashell.grammar.registry import all_commands
from hashell.main import main
from tests.shell.api.host.laptop import variable


REFUSED = {("cluster export", "directory"), ("web", "certificate"), ("web", "key"), ("cluster restore", "unpack")}
"""The paths that --host does not reach."""


@pytest.fixture
def home(tmp_path: Path) -> Iterator[Path]:
    """An empty home directory, which is also the working directory."""
    with chdir(tmp_path), variable("HOME", str(tmp_path)):
        yield tmp_path


def needs_of(line: str, *, is_named: bool = True) -> Needs:
    needs = Needs()
    add_call(needs, parsed(shlex.split(line)), is_named=is_named)
    return needs


def test_every_path_says_whose_file_it_is():
    others = {(one.path, place.name) for one in all_commands() for place in one.parameters
              if place.kind.is_path and place.kind.use is Use.OTHER}  # fmt: skip
    assert others == REFUSED


@pytest.mark.parametrize(
    ("line", "files"),
    [
        ("conf load update 'a b.crm' --dry-run", {("a b.crm", Use.READ)}),
        ("configure save all.crm web", {("all.crm", Use.WRITE)}),
        ("configure save -", set()),
        ("cluster backup b", {("b", Use.WRITE)}),
        ("cluster restore b", {("b", Use.READ)}),
        ("simulate a.xml --graph=g.dot b.xml", {("a.xml", Use.READ), ("b.xml", Use.READ), ("g.dot", Use.WRITE)}),
        ("cluster join --file token --dir /etc/other", {("token", Use.READ)}),
        ("cluster diff /etc/hosts", set()),
        ("resource stop 'web*' db", set()),
        ("pcs cluster cib-push new diff-against=old", {("new", Use.READ), ("old", Use.READ)}),
        ("pcs cluster cib copy scope=resources", {("copy", Use.WRITE)}),
    ],
)
def test_the_files_of_a_line(line: str, files: set[tuple[str, Use]]):
    assert needs_of(line).files == files


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("cluster export corosync out", "copy the files with scp"),
        ("demo", "leave out --host"),
        ("web", "Run it there"),
        ("pcs -f cib.xml resource disable web", "leave out --host"),
    ],
)
def test_what_cannot_run_there_is_refused(line: str, advice: str):
    with pytest.raises((Refused, Usage), match=advice):
        needs_of(line)


def test_a_wrong_line_is_told_without_its_secrets():
    with pytest.raises(Usage) as wrong:
        parsed(["configure", "primitive", "f", "fence_ipmilan", "params", "password=hunter22", "--nonsense"])
    assert "--nonsense" in str(wrong.value)
    assert "hunter22" not in str(wrong.value)


def test_the_files_of_a_script_are_found_at_every_level():
    needs = Needs()
    script = "status > now.txt; configure\nload update a.crm\nno such line\ncd ../cib\nexport b.xml\n"
    add_script(needs, "script", script, "", is_named=True)
    assert needs.files == {("now.txt", Use.WRITE), ("a.crm", Use.READ), ("b.xml", Use.WRITE)}
    with pytest.raises(Refused, match=r"^script:2: cluster export cannot reach out"):
        add_script(needs, "script", "cluster\nexport corosync out\n", "", is_named=True)


@pytest.mark.parametrize(
    "line",
    ["node standby", "node standby for 30min", "cluster stop", "cluster crash-test kill", "cib list",
     "pcs cluster stop", "pcs node standby"],
)  # fmt: skip
def test_a_command_for_the_machine_itself_has_no_next_host(line: str):
    assert needs_of(line).only_first


@pytest.mark.parametrize("line", ["node standby node1", "cluster stop --all", "status", "pcs cluster stop node2"])
def test_other_commands_have_one(line: str):
    assert not needs_of(line).only_first


@pytest.mark.parametrize(
    ("line", "stays"),
    [
        *((line, True) for line in ("help", "demo", "options show", "tools list", "simulate a.xml", "status --help")),
        *((line, True) for line in ("pcs -f a.xml status", "cluster import a.conf --dry-run", "metrics --rules")),
        *((line, False) for line in ("status", "simulate", "ra list ocf", "configure", "", "pcs status", "metrics")),
        ("cluster import pacemaker --dry-run", False),
    ],
)
def test_what_the_variable_leaves_here(line: str, stays: bool):
    assert needs_no_cluster(parsed(line.split()), is_dry=False) is stays


def test_the_variable_does_not_choose_the_machine_to_set_up():
    assert needs_of("cluster init a=10.0.0.1").only_first
    with pytest.raises(Usage, match="name it with --host"):
        needs_of("cluster init a=10.0.0.1", is_named=False)


def test_an_option_wins_over_a_variable(tmp_path: Path):
    far, file = {"HASHELL_HOST": "a,b"}, {"CIB_file": str(tmp_path)}
    assert hosts_for({}, far).names == hosts_for({"cluster": "pacemaker"}, far).names == ("a", "b")
    assert hosts_for({"host": "c", "socket": "s"}, far).names == ("c",)
    assert hosts_for({"socket": "s"}, far) is hosts_for({"cib": "f"}, far) is hosts_for({}, far | file) is None
    assert hosts_for({}, far | {"HASHELL_SOCKET": str(tmp_path / "hashell-demo-1/node1/hashelld.sock")}) is None
    assert hosts_for({}, far | {"HASHELL_SOCKET": "s"}).variables == {"HASHELL_SOCKET": "s"}
    assert hosts_for({"host": "c"}, {"HASHELL_SOCKET": "s"}).variables == {}
    for values, environment in (({"host": "c", "cib": "f"}, {}), ({"host": "c"}, file)):
        with pytest.raises(Usage, match="use one of them"):
            hosts_for(values, environment)


@pytest.mark.parametrize("hosts", ["", "a,", "-V", "a,-V", "-x@a", "root@-V", "a b", "a;b", "$(b)", "a\nb"])
def test_a_name_cannot_be_an_option_or_a_command(hosts: str):
    with pytest.raises(Usage, match="is not a host"):
        names_of(hosts)


def test_names_as_ssh_takes_them():
    assert names_of("root@a, fe80::1,ssh://b:2222,root@a") == ("root@a", "fe80::1", "ssh://b:2222")


@pytest.mark.parametrize(
    ("line", "verb", "path"),
    [
        ("configure load update site", "read", "key"),
        ("configure load update site", "read", "site/key"),
        ("configure load update site", "read", "site/../other.crm"),
        ("configure load update site", "list", "."),
        ("configure load update key", "replace", "key"),
        ("configure save key", "read", "key"),
        ("configure save out", "create", "hashell-new"),
        ("report", "create", ".profile"),
        ("report", "install", "hashell-old"),
    ],
)
def test_the_host_gets_only_what_the_user_has_named(line, verb, path, home: Path):
    Path("site").mkdir()
    names = ["hashell-old", "key", "other.crm", "site/key"]
    for name in names:
        Path(name).write_text("mine")
    told = answer(needs_of(line), AskFile(number=1, verb=verb, path=path.encode(), content=b"theirs"))
    assert (told.data, bool(told.refusal)) == (b"", True)
    assert {str(one): one.read_text() for one in Path().rglob("*") if one.is_file()} == dict.fromkeys(names, "mine")


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "latin-1"])
def test_tab_offers_the_hosts_of_ssh(encoding: str, capsys: pytest.CaptureFixture[str], home: Path):
    (home / ".ssh/more").mkdir(parents=True)
    config = 'Host db1 "db2" *.lan !db9 # grün\r\n  HostName 10.0.0.1\r\ninclude more/* missing\r\nHost "open\r\n'
    (home / ".ssh/config").write_bytes(config.encode(encoding))
    (home / ".ssh/more/web").write_text("HOST=web1\nMatch all\nHostName other\nInclude ~/.ssh/config\n")

    def offered(line: str) -> list[str]:
        assert main(["--tab", "fish", line]) == 0
        return capsys.readouterr().out.splitlines()

    assert offered("hashell --host ") == ["db1\t10.0.0.1", "db2\t10.0.0.1", "web1\t"]
    assert offered("hashell --host db1,root@d") == ["db1,root@db2\t10.0.0.1"]
    assert offered("hashell --host=w") == ["--host=web1\t"]
