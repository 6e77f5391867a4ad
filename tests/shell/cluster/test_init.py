"""`cluster init`, `token` and `join` for one node: the files that they write."""

from __future__ import annotations

import tomllib
from base64 import b64decode
from pathlib import Path

import pytest

from hashell.cluster import config_files
from hashell.errors import Refused, Usage
from hashell.outcomes import Message
from hashelld.config.file import load
from hashelld.io.peers import keys
from tests.labs.worlds import SMALL
from tests.shell.memory import Shell


THREE = "node1=127.0.0.1 node2=127.0.0.2,10.0.0.2 node3=::1"


def said(shell: Shell, line: str) -> Message:
    outcome = shell.run(line)
    assert isinstance(outcome, Message)
    return outcome


@pytest.mark.world(SMALL)
def test_init_writes_a_configuration_that_the_daemon_reads(tmp_path: Path) -> None:
    """The shells of other users read it, too."""
    folder = tmp_path / "new"
    said(Shell(), f"cluster init {THREE} --name 'my \"web\"' --own node2 --dir {folder} --port 6000")
    config = load(str(folder / "hashelld.toml"))
    assert (config.node, config.cluster_name) == ("node2", 'my "web"')
    assert [(n.name, n.addresses, n.port) for n in config.nodes] == [
        ("node1", ("127.0.0.1",), 6000),
        ("node2", ("127.0.0.2", "10.0.0.2"), 6000),
        ("node3", ("::1",), 6000),
    ]
    assert not config.founding.two_node
    assert len(keys.load(config.keys)) == 1
    modes = [(folder / name).stat().st_mode & 0o777 for name in ("", "hashelld.toml", "cluster.key")]
    assert modes == [0o755, 0o644, 0o600]
    (tmp_path / "own").touch()
    assert (tmp_path / "own").stat().st_mode & 0o777 == 0o600, "the umask holds again"


def test_a_new_cluster_gets_a_deadtime_of_three_seconds_and_is_told_what_that_means(tmp_path: Path) -> None:
    made = said(Shell(), f"cluster init {THREE} --own node1 --dir {tmp_path}")
    file = tmp_path / "hashelld.toml"
    file.write_text(f'{file.read_text()}[watchdog]\nmode = "device"\n')
    config = load(str(file))
    assert (config.deadtime_ms, config.initdead_ms, config.watchdog.timeout_ms) == (3_000, 30_000, 6_000)
    assert "tolerated for 2.6 s.\nA failover takes 3 s" in made.text
    assert "Quicker timers: fast (0.12 s), lan (0.6 s). Slower timers: vm (6 s), cloud (35 s)." in made.text


@pytest.mark.parametrize(("option", "name"), [("", "standard"), ("--timers vm", "vm"), ("--timers default", "lan")])
def test_init_names_its_timers(tmp_path: Path, option: str, name: str) -> None:
    assert f"the timers '{name}'" in said(Shell(), f"cluster init {THREE} --own node1 --dir {tmp_path} {option}").text


def test_the_timers_named_default_are_not_offered() -> None:
    with pytest.raises(Usage, match="expected fast, lan, standard, vm, cloud"):
        Shell().run("cluster reconfigure --timers other")


def test_init_keeps_the_file_of_an_earlier_release_without_timers(tmp_path: Path) -> None:
    line, file = f"cluster init {THREE} --own node1 --dir {tmp_path}", tmp_path / "hashelld.toml"
    said(Shell(), f"{line} --timers lan")
    file.write_text(file.read_text().replace('timers = "lan"\n', ""))
    assert "tolerated for 0.4 s" in said(Shell(), line).text
    assert load(str(file)).deadtime_ms == 600


def test_init_gives_its_timers_to_the_nodes_that_join(tmp_path: Path) -> None:
    made = said(Shell(), f"cluster init {THREE} --own node1 --dir {tmp_path}/1 --timers fast")
    said(Shell(), f"cluster join {made.data['token']} --own node2 --dir {tmp_path}/2")
    assert [load(f"{tmp_path}/{node}/hashelld.toml").deadtime_ms for node in (1, 2)] == [120, 120]


def test_init_with_two_nodes_sets_two_node(tmp_path: Path) -> None:
    said(Shell(), f"cluster init node1=127.0.0.1 node2=127.0.0.2 --own node1 --dir {tmp_path}")
    assert load(str(tmp_path / "hashelld.toml")).founding.two_node


def test_init_with_two_nodes_and_an_arbiter_does_not_set_two_node(tmp_path: Path) -> None:
    here, there = tmp_path / "here", tmp_path / "there"
    made = said(Shell(), f"cluster init {THREE} --arbiter node3 --own node1 --dir {here}")
    assert "(on node3: hashelld arbiter)" in made.text
    founded = load(str(here / "hashelld.toml")).founding
    assert (founded.network_arbiter, founded.two_node) == ("node3", False)
    joined = said(Shell(), f"cluster join {made.data['token']} --own node3 --dir {there}")
    assert "hashelld arbiter --config" in joined.text
    assert load(str(there / "hashelld.toml")).own.is_arbiter


def test_join_with_a_token_writes_the_same_cluster(tmp_path: Path) -> None:
    first, second = tmp_path / "first", tmp_path / "second"
    token = said(Shell(), f"cluster init {THREE} --own node1 --dir {first}").data["token"]
    said(Shell(), f"cluster join {token} --own node3 --dir {second}")
    one, other = load(str(first / "hashelld.toml")), load(str(second / "hashelld.toml"))
    assert other.node == "node3"
    assert (one.nodes, one.founding, one.cluster_name) == (other.nodes, other.founding, other.cluster_name)
    assert (first / "cluster.key").read_text() == (second / "cluster.key").read_text()
    assert other.keys == (str(second / "cluster.key"),)


def test_in_a_folder_of_its_own_a_daemon_has_its_state_and_socket(tmp_path: Path) -> None:
    here, there = tmp_path / "a", tmp_path / "b"
    made = said(Shell(), f"cluster init {THREE} --own node1 --dir {here}")
    joined = said(Shell(), f"cluster join {made.data['token']} --own node2 --dir {there}")
    for folder, told in ((here, made.text), (there, joined.text)):
        config = load(str(folder / "hashelld.toml"))
        assert (config.state, config.socket) == (f"{folder}/state", f"{folder}/hashelld.sock")
        assert f"hashell --socket {folder}/hashelld.sock status" in told
    usual = config_files.node_part("node1", Path(config_files.DEFAULT_DIR))
    assert "state" not in usual
    assert "socket" not in usual


def test_the_path_of_a_socket_has_a_limit(tmp_path: Path) -> None:
    folder = tmp_path / ("long" * 30)
    said(Shell(), f"cluster init {THREE} --own node1 --dir {folder}")
    assert load(str(folder / "hashelld.toml")).socket == "/run/hashell/hashelld.sock"


def test_the_token_can_be_printed_again_and_read_from_a_file(tmp_path: Path) -> None:
    token = said(Shell(), f"cluster init {THREE} --own node1 --dir {tmp_path / 'a'}").data["token"]
    again = said(Shell(), f"cluster token --dir {tmp_path / 'a'}")
    assert again.data["token"] == token
    (tmp_path / "token").write_text(again.text + "\n")
    said(Shell(), f"cluster join --file {tmp_path / 'token'} --own node2 --dir {tmp_path / 'b'}")


def test_existing_files_are_replaced_only_with_force(tmp_path: Path) -> None:
    line = f"cluster init {THREE} --own node1 --dir {tmp_path}"
    said(Shell(), line)
    key = (tmp_path / "cluster.key").read_text()
    said(Shell(), line)
    with pytest.raises(Refused, match="--force"):
        Shell().run(f"{line} --name other")
    assert (tmp_path / "cluster.key").read_text() == key
    said(Shell(), f"{line} --force")
    assert (tmp_path / "cluster.key").read_text() != key
    assert sorted(p.name for p in tmp_path.iterdir()) == ["cluster.key", "hashelld.toml"]


@pytest.mark.parametrize(
    "words",
    [
        "",
        "node1",
        "node1=host.example",
        "node1=",
        ".node=127.0.0.1",
        "node1=127.0.0.1 node1=127.0.0.2",
        "a=127.0.0.1 --port 70000",
        "a=127.0.0.1 b=127.0.0.2 --arbiter c",
        "a=127.0.0.1 --arbiter a",
    ],
)
def test_init_with_invalid_arguments_writes_nothing(tmp_path: Path, words: str) -> None:
    with pytest.raises(Usage):
        Shell().run(f"cluster init {words} --dir {tmp_path}")
    assert list(tmp_path.iterdir()) == []


def test_an_own_name_that_is_not_a_node_is_refused(tmp_path: Path) -> None:
    with pytest.raises(Refused, match="node9"):
        Shell().run(f"cluster init {THREE} --own node9 --dir {tmp_path}")
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("token", ["", "x", "hashell1-", "hashell1-!!!!", "hashell1-e30", "hashell1-" + "A" * 300_000])
def test_a_damaged_token_is_refused(token: str) -> None:
    with pytest.raises(Refused, match="token"):
        config_files.read_token(token)


def test_a_token_with_a_short_key_is_refused() -> None:
    with pytest.raises(Refused, match="key"):
        config_files.read_token(config_files.make_token("[node]\n", "c2hvcnQ=\n"))


@pytest.mark.parametrize("words", ["", "TOKEN --file x"])
def test_join_needs_one_token(words: str) -> None:
    with pytest.raises(Usage):
        Shell().run(f"cluster join {words}")


def test_a_new_key_is_32_bytes() -> None:
    assert len(b64decode(config_files.new_key())) == 32
    assert config_files.new_key() != config_files.new_key()


def test_the_node_section_is_removed_wherever_it_is() -> None:
    toml = '[cluster]\nname = "a"\n\n[node] # here\nname = "x"\nstate = "/y"\n\n[[nodes]]\nname = "x"\naddresses = []\n'
    rest = tomllib.loads(config_files.without_node_part(toml))
    assert "node" not in rest
    assert rest["cluster"] == {"name": "a"}
    assert config_files.names_in(toml) == ("x",)
