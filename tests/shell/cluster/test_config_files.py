"""The text of hashelld.toml: valid for any string, and edits keep what the user wrote."""

from __future__ import annotations

import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from hashell.cluster import config_files
from hashell.cluster.config_files import Member
from hashell.demo.nodes import DemoCluster
from hashell.errors import Refused
from hashell.migration.membership import Membership, Peer, toml_of
from tests.shell.memory import Shell


ODD = ['a"b', "a\\b", "grüße 語 😀", "a\tb\nc", "\x1b\x7f", "a'''b # c"]
PAIR = (Member("a", ("10.0.0.1",)), Member("b", ("10.0.0.2",)))
THIRD = Member("c", ("10.0.0.3",))
EDITED = """\
# Our cluster.
[node]
name = "a"

[cluster]
name = "web"  # as in the inventory
key = "/old/cluster.key"  # rolled over in May

[[nodes]]
name = "a"
addresses = ["10.0.0.1"]

[[nodes]]
name = "b"
addresses = [
  "10.0.0.2",  # eth1
]

# Who goes on.
[quorum]
two_node = true
wait_for_all = true

[agents.environment]
key = "of an agent"
two_node = "of an agent"
"""


@pytest.mark.parametrize("odd", ODD)
def test_any_string_is_read_as_it_was_given(odd):
    folder = Path("/srv") / odd
    settings = {"quorum": {"ping": {"groups": {odd: (odd,)}}}}
    text = config_files.config_text(
        cluster=odd, members=PAIR, port=1, folder=folder, own="a", settings=settings, imported_from=odd
    )
    read = tomllib.loads(config_files.moved_key(text, folder / odd))
    assert read["cluster"] == {"name": odd, "key": str(folder / odd / "cluster.key"), "port": 1}
    assert read["node"]["state"] == str(folder / "state")
    assert read["quorum"] == {"two_node": True, "ping": {"groups": {odd: [odd]}}}


def test_a_path_that_is_not_utf_8_is_refused():
    with pytest.raises(Refused, match="cannot be written as TOML"):
        config_files.config_text(cluster="web", members=PAIR, port=1, folder=Path("/srv/\udcff"), own="a")


def test_the_demo_writes_any_folder():
    cluster = DemoCluster()
    with cluster:
        folder, cluster.folder = cluster.folder, Path('/a"b\\c')
        text = cluster._toml(cluster.nodes[0])
        cluster.folder = folder
    assert tomllib.loads(text)["cluster"]["key"] == '/a"b\\c/cluster.key'


def test_the_table_of_a_quorum_disk_can_be_pasted(tmp_path):
    disk = tmp_path / 'a"b\\c'
    text = Shell().run(f"cluster qdisk create '{disk}'").text
    assert tomllib.loads(text.partition("\n\n")[2])["quorum"]["disk"]["path"] == str(disk)


def test_two_imported_nodes_get_two_node_only_if_they_had_it():
    peers = [Peer(name=member.name, addresses=member.addresses) for member in PAIR]
    assert "quorum" not in tomllib.loads(toml_of(Membership(source="corosync.conf", peers=peers), "a"))


def test_a_new_node_changes_nothing_else_but_two_node():
    added = '\n[[nodes]]\nname = "c"\naddresses = ["10.0.0.3"]\n'
    after = config_files.with_member(EDITED, THIRD)
    assert after == EDITED.replace("two_node = true\n", "").replace("\n# Who", f"{added}\n# Who")
    again = config_files.with_member(after, Member("d", ("10.0.0.4",)))
    assert config_files.names_in(again) == ("a", "b", "c", "d")
    assert all(line in again for line in after.splitlines())
    assert "# Who goes on.\n[quorum]" in again


@pytest.mark.parametrize(
    "quorum",
    [
        "quorum.two_node = true\nquorum.wait_for_all = true",
        "quorum = { two_node = true, wait_for_all = true }",
        "quorum = { wait_for_all = true, two_node = true }",
        '[quorum]\n"two_node" = true\nwait_for_all = true',
    ],
)
def test_two_node_is_removed_however_it_is_written(quorum):
    toml = f'{quorum}\n[[nodes]]\nname = "a"\n[[nodes]]\nname = "b"\n'
    assert tomllib.loads(config_files.with_member(toml, THIRD))["quorum"] == {"wait_for_all": True}


@pytest.mark.parametrize("end", ["", "\n", "\n# votes = 2", "\n\n\n", "\r\n", "\n[quorum]\n[[nodes]]\nname = 'b'"])
def test_a_node_is_added_however_the_file_ends(end):
    after = config_files.with_member(f'[[nodes]]\nname = "a"{end}', THIRD)
    assert config_files.addresses_in(after)["c"] == ("10.0.0.3",)


def test_only_the_key_of_the_cluster_moves():
    assert config_files.moved_key(EDITED, Path("/new")) == EDITED.replace("/old/", "/new/")


def test_a_node_that_joins_gets_the_comments_and_its_own_name():
    token = config_files.read_token(config_files.make_token(EDITED, config_files.new_key()))
    text = config_files.joined_config(token, "b", Path(config_files.DEFAULT_DIR))
    assert tomllib.loads(text)["node"] == {"name": "b"}
    assert all(f"#{line.partition('#')[2]}" in text for line in EDITED.splitlines())


def test_reading_the_file_does_not_load_tomlkit():
    code = (
        "import sys, hashell.commands.cluster.init, hashell.commands.cluster.qdisk, hashell.commands.cluster.imports\n"
        "hashell.cluster.config_files.addresses_in('')\n"
        "sys.exit('tomlkit' in sys.modules)"
    )
    assert subprocess.run([sys.executable, "-c", code], check=False, timeout=60).returncode == 0
