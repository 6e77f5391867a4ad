"""The file of a backup: what is refused, what a restore would write, and the commands that need no node."""

from __future__ import annotations

import stat
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.cluster.backup.contents import Backup, backup_text, may_replace, read_backup
from hashell.cluster.backup.layout import layout_of
from hashell.errors import Refused, Usage
from hashell.files import Writing, write_file
from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from tests.shell.cluster.backups import (
    SAMPLE,
    edited,
    sample,
    sealed,
    toml_of,
    with_configuration,
    with_file,
    with_votes,
)
from tests.shell.memory import Shell


TOML, KEY = "/etc/hashell/hashelld.toml", "/etc/hashell/cluster.key"
THREE = {"node1": 1, "node2": 1, "node3": 1}


def test_the_sample_of_format_1_opens() -> None:
    backup = sample()
    assert backup.configuration == read_cib(SAMPLE.with_suffix(".crm").read_text())[0]
    assert backup.electorate.votes == {"node1": 2, "node2": 1, "node3": 1}
    assert backup.nodes["node2"].files["secrets/bmc"].content == b"made up for node2\n"
    assert read_backup(backup_text(backup).encode(), "a copy") == backup


def test_a_file_that_is_cut_anywhere_is_refused() -> None:
    data = SAMPLE.read_bytes()
    for length in range(len(data)):
        with pytest.raises(Refused, match="truncated"):
            read_backup(data[:length], "it")


@pytest.mark.gate
def test_a_file_with_any_byte_changed_missing_or_added_is_refused() -> None:
    data = SAMPLE.read_bytes()
    for at, byte in enumerate(data):
        others = {bytes([byte ^ 1 << bit]) for bit in (at % 8, 0, 7)} | {b"", bytes([byte, byte]), b"\0", b"\r"}
        for other in others:
            with pytest.raises(Refused, match=r"damaged|not a file of cluster backup"):
                read_backup(data[:at] + other + data[at + 1 :], "it")


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be"])
def test_a_file_that_came_through_windows_opens(encoding: str) -> None:
    assert read_backup(SAMPLE.read_text().replace("\n", "\r\n").encode(encoding), "it") == sample()


def test_files_that_a_node_had_in_utf16_come_back_in_utf8() -> None:
    backup = sample()
    nodes = {}
    for node, saved in backup.nodes.items():
        files = {name: replace(one, content=one.content.decode().encode("utf-16")) for name, one in saved.files.items()}
        nodes[node] = replace(saved, files=files)
    assert read_backup(backup_text(replace(backup, nodes=nodes)).encode(), "it") == backup


def test_a_newer_format_is_refused_as_such() -> None:
    with pytest.raises(Refused, match=r"has format 2.*newer hashell"):
        read_backup(sealed("hashell-backup 2\nanything\nat all\n"), "it")


def test_a_setting_of_a_later_release_is_not_dropped_in_silence() -> None:
    with pytest.raises(Refused, match="settings that this hashell does not know"):
        read_backup(edited(lambda content: content.update(digest="0" * 32)), "it")


@pytest.mark.parametrize(
    "name",
    ["/etc/passwd", "../x", "secrets/../../x", "secrets/..", "secrets/", "secrets/a/b", "keys/0", "x", "web.pem\n"],
)
def test_an_odd_name_of_a_file_is_refused(name: str) -> None:
    data = edited(lambda content: content["nodes"]["node2"]["files"].update({name: {"content": ""}}))
    with pytest.raises(Refused, match="is not a valid file name"):
        read_backup(data, "it")


@pytest.mark.parametrize(
    "change",
    [
        lambda content: content["electorate"]["votes"].update({"../x": 1}),
        lambda content: content["electorate"]["votes"].update({"-oOption": 1}),
        lambda content: content["nodes"].update({"../x": content["nodes"]["node1"]}),
        lambda content: content["nodes"].pop("node1"),
        lambda content: content["nodes"]["node2"]["files"].pop("hashelld.toml"),
        lambda content: content["nodes"]["node2"]["files"]["keys/1"].update(mode=0o4755),
        lambda content: content["nodes"]["node2"]["files"]["keys/1"].update(user="--from=x"),
        lambda content: content.update(folder="etc"),
        lambda content: content.update(made_ms=10**30),
        lambda content: content.pop("configuration"),
    ],
)
def test_a_right_checksum_does_not_excuse_a_wrong_content(change) -> None:
    with pytest.raises(Refused):
        read_backup(edited(change), "it")


def test_a_damaged_file_is_refused_before_any_program_runs(tmp_path: Path) -> None:
    (tmp_path / "cut").write_bytes(SAMPLE.read_bytes()[:-9])
    shell = Shell(answers=True)
    for options in ("", "--force --end-maintenance", "--dry-run", "--check", f"--unpack {tmp_path}/out"):
        with pytest.raises(Refused, match="truncated"):
            shell.run(f"cluster restore {tmp_path}/cut {options}")
    assert (shell.programs.ran, list(tmp_path.iterdir())) == ([], [tmp_path / "cut"])


def test_each_node_gets_its_own_keys_and_secrets_and_the_saved_votes() -> None:
    backup = sample()
    layout = layout_of(backup)
    assert properties(layout.configuration).is_in_maintenance
    for name in ("node1", "node2"):
        node, saved = layout.nodes[name], backup.nodes[name].files
        assert node.config.founding == backup.electorate
        assert node.files[KEY] == saved["keys/1"]
        assert node.files["/etc/hashell/secrets/bmc"] == saved["secrets/bmc"]
        assert node.files[TOML].content.startswith(b"# Our cluster.\n")


def test_a_ban_of_drbd_is_not_restored() -> None:
    cib = read_cib("primitive d ocf:x:A\nlocation drbd-fence-by-handler-r0-d d rule -inf: #uname ne node1")[0]
    assert not layout_of(replace(sample(), configuration=cib)).configuration.constraints


def test_a_missing_node_gets_no_secret_that_differs() -> None:
    layout = layout_of(sample())
    assert layout.nodes["node3"].config.node == "node3"
    assert set(layout.nodes["node3"].files) == {TOML, KEY, "/etc/hashell/secrets/db-token"}
    assert "without secrets/bmc" in layout.notes[-1]


def test_a_file_with_the_right_votes_stays_as_it_is() -> None:
    backup = with_votes(sample(), THREE)
    assert layout_of(backup).nodes["node2"].files[TOML] == backup.nodes["node2"].files["hashelld.toml"]


@pytest.mark.parametrize(
    "more",
    ["", "[quorum]\nwait_for_all = true\n", '[quorum.ping]\naddresses = ["192.0.2.9"]\n', '[quorum.disk]\npath = "/q"'],
)
@pytest.mark.parametrize(
    ("votes", "modes"),
    [
        ({"node1": 1, "node2": 1}, {"two_node": True}),
        ({"node1": 1, "node2": 0, "node3": 3}, {"tie_order": ("highest",), "last_man_standing_ms": 30_500}),
        (THREE, {"tie_order": ("node3", "node1")}),
        (THREE, {"network_arbiter": "node3"}),
    ],
)
def test_the_files_found_a_cluster_with_the_saved_votes(votes: dict[str, int], modes: dict, more: str) -> None:
    backup = with_votes(sample(), votes, **modes)
    for name in backup.nodes:
        backup = with_file(backup, name, "hashelld.toml", f"{toml_of(backup, name)}\n{more}")
    nodes = layout_of(backup).nodes
    assert nodes.keys() == votes.keys()
    assert [(one.config.founding, one.config.disk) for one in nodes.values()] == [(backup.electorate, None)] * len(
        votes
    )


def test_files_that_would_keep_the_nodes_apart_are_replaced() -> None:
    backup = sample()
    slower = toml_of(backup, "node2").replace("[cluster]", 'state = "/srv/state"\n[cluster]\ndeadtime = "2s"')
    other_key = with_file(backup, "node2", "keys/1", f"{'A' * 42}E=\n")
    for odd, state in (
        (with_file(backup, "node2", "hashelld.toml", slower), "/srv/state"),
        (other_key, "/var/lib/hashell"),
    ):
        layout = layout_of(odd)
        first, second = layout.nodes["node1"], layout.nodes["node2"]
        assert (second.config.deadtime_ms, second.files[KEY]) == (first.config.deadtime_ms, first.files[KEY])
        assert (second.config.node, second.config.state) == ("node2", state)
        assert second.files["/etc/hashell/secrets/bmc"].content == b"made up for node2\n"
        assert any("did not agree" in note for note in layout.notes)


def test_a_backup_from_which_no_cluster_would_come_is_refused() -> None:
    backup = sample()
    without_resources = Cib(tuple(one for one in backup.configuration.objects if one.id != "web"))
    with pytest.raises(Refused, match="would not take the configuration"):
        layout_of(with_configuration(backup, without_resources))
    with pytest.raises(Refused, match="does not name all nodes"):
        layout_of(with_votes(backup, {**THREE, "node4": 1}))
    with pytest.raises(Refused, match="key is damaged"):
        layout_of(with_file(backup, "node1", "keys/1", "short\n"))
    with pytest.raises(Refused, match="in the cluster web"):
        layout_of(replace(backup, cluster="other"))


def test_check_shows_what_is_there_and_what_is_missing_but_no_secret() -> None:
    said = Shell().run(f"cluster restore {SAMPLE} --check")
    assert "node1 2, node2 1, node3 1" in said.text
    assert "MISSING" in said.text
    assert "secrets of node3 are missing" in said.warnings[0]
    assert "made-up" not in repr(said)
    with pytest.raises(Usage, match="only one"):
        Shell().run(f"cluster restore {SAMPLE} --check --end-maintenance")


def test_unpacked_files_are_private_and_replace_nothing(tmp_path: Path) -> None:
    line = f"cluster restore {SAMPLE} --unpack {tmp_path}/out"
    Shell().run(line)
    assert (tmp_path / "out/configuration.crm").read_text() == format_cib(sample().configuration)
    assert (tmp_path / "out/nodes/node2/secrets/bmc").read_text() == "made up for node2\n"
    assert {stat.S_IMODE(path.stat().st_mode) for path in tmp_path.rglob("*") if path.is_file()} == {0o600}
    with pytest.raises(Refused, match="already exists"):
        Shell().run(line)


def test_a_published_file_replaces_another_only_if_it_is_to(tmp_path: Path) -> None:
    path, link = tmp_path / "file", tmp_path / "link"
    link.symlink_to(tmp_path / "elsewhere")
    assert write_file(path, "one", Writing.CREATE)
    assert not write_file(path, "two", Writing.CREATE)
    assert not write_file(link, "two", Writing.CREATE)
    assert path.read_text() == "one"
    path.chmod(0o644)
    assert write_file(path, "three", Writing.INSTALL_OVER_FILE)
    assert (path.read_text(), stat.S_IMODE(path.stat().st_mode)) == ("three", 0o600)
    assert sorted(tmp_path.iterdir()) == [path, link]
    with pytest.raises(Refused, match="not a plain file"):
        write_file(tmp_path, "four", Writing.INSTALL_OVER_FILE)


@pytest.mark.parametrize(
    ("old", "new", "has_quorum", "is_replaced"),
    [
        ("", "", True, True),
        ("node3", "", True, True),
        ("node3", "node3", True, True),
        ("", "node3", True, False),
        ("node2", "node3", True, False),
        ("", "", False, False),
    ],
)
def test_a_backup_replaces_none_that_has_more(
    tmp_path: Path, old: str, new: str, *, has_quorum: bool, is_replaced: bool
) -> None:
    def without(node: str) -> Backup:
        backup = sample()
        return replace(backup, nodes={name: backup.nodes["node1"] for name in backup.members if name != node})

    file = tmp_path / "backup"
    assert may_replace(without(new), str(file), has_quorum=has_quorum) == (has_quorum and not new)
    file.touch()
    assert may_replace(without(new), str(file), has_quorum=has_quorum)
    file.write_text(backup_text(without(old)))
    assert may_replace(without(new), str(file), has_quorum=has_quorum) == is_replaced
