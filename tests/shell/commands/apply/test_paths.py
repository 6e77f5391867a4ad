"""Several files, folders and standard input; and what `--prune` deletes."""

from __future__ import annotations

from contextlib import chdir
from pathlib import Path

import pytest

from hashell.errors import HashellError, Refused, Usage
from hashell.files import given_input
from hashell.grammar.completion.complete import complete
from tests.shell.commands.apply.steps import CLUSTER, applied, said, stored, written
from tests.shell.memory import Shell


SHOP = "primitive shop-a ocf:test:Dummy\nprimitive shop-b ocf:test:Dummy\ntag shop shop-a shop-b\n"
SMALLER = "primitive shop-a ocf:test:Dummy\ntag shop shop-a\n"


def test_files_folders_and_input_are_one_commit(tmp_path: Path) -> None:
    shell, folder = Shell(CLUSTER), tmp_path / "conf.d"
    (folder / "old.crm").mkdir(parents=True)
    written(folder, "primitive b ocf:test:Dummy\nproperty batch-limit=2 \\", "20.crm")
    written(folder, "group g a b c\nproperty batch-limit=1 migration-limit=1\n# for nothing", "10.crm")
    for name in (".#10.crm", "10.crm~", "README", "old.crm/x.crm"):
        written(folder, "no statement", name)
    (tmp_path / "a.crm").write_bytes("primitive a ocf:test:Dummy\r\n".encode("utf-8-sig"))
    with given_input(b"primitive c ocf:test:Dummy"):
        data = applied(shell, f"{folder}/ {tmp_path}/a.crm - {folder}/20.crm")
    assert [name for name, fate in data["objects"].items() if fate == "created"] == ["g", "b", "a", "c"]
    assert "batch-limit=2 migration-limit=1" in stored(shell)
    assert "#" not in stored(shell)
    assert len(shell.client.entries) == 1


@pytest.mark.parametrize(
    ("wrong", "code"),
    [
        ("primitiv x", "unknown-statement"),
        ("primitive x ocf:test:Web params port=1 prot=2", "unknown-parameter"),
        ("group x nosuch", "unknown-resource"),
        ("location x nosuch 5: node1", "unknown-resource"),
        ("primitive a ocf:test:Dummy", "duplicate-id"),
    ],
)
@pytest.mark.parametrize("way", ["", "--dry-run"])
def test_an_error_names_its_own_file_and_line(wrong: str, code: str, way: str, tmp_path: Path) -> None:
    shell = Shell(CLUSTER)
    written(tmp_path, "\n\n\nprimitive a ocf:test:Dummy", "1.crm")
    written(tmp_path, f"# Second.\n{wrong}\n", "2.crm")
    written(tmp_path, "primitive z ocf:test:Dummy\n", "3.crm")
    with pytest.raises(Refused) as refusal:
        applied(shell, tmp_path, way)
    assert str(refusal.value).startswith(f"{tmp_path}/2.crm:2:")
    assert f"2 │ {wrong}\n" in str(refusal.value)
    assert (f"first definition is in {tmp_path}/1.crm:4" in str(refusal.value)) == (code == "duplicate-id")
    assert [(one.code, one.file, one.line) for one in refusal.value.problems] == [(code, f"{tmp_path}/2.crm", 2)]
    assert shell.client.entries == []


def test_xml_is_applied_only_by_itself(tmp_path: Path) -> None:
    shell = Shell(CLUSTER)
    shell.run(f"configure save {tmp_path}/all.xml")
    shell.run("resource stop web")
    shell.run("configure set web.port 81")
    data = applied(shell, tmp_path / "all.xml", "--prune")
    assert (data["objects"]["web"], data["kept"]) == ("changed", ["web: target-role=Stopped"])
    with pytest.raises(Refused, match=r"all\.xml is XML"):
        applied(shell, written(tmp_path, SHOP), f"{tmp_path}/all.xml")


@pytest.mark.parametrize(
    "words",
    [
        "empty --prune",
        "empty --prune --force",
        "a.crm empty --prune",
        "blank --prune",
        "- --prune",
        "- --prune --force",
        "a.crm - --prune",
        "- --prune 'shop-*'",
        "none.xml --prune",
        "lost --prune",
        "a.crm --prune ''",
        "a.crm --prune=",
        "a.crm --prune a.crm",
        "a.crm --prune blank",
        "a.crm --prune -",
        "a.crm --prune type:primitiv",
        "a.crm --prune changed",
        "a.crm - -",
    ],
)
def test_what_is_probably_an_accident_deletes_nothing(words: str, tmp_path: Path) -> None:
    shell = Shell(CLUSTER + SHOP)
    for name in ("empty", "blank", "lost"):
        (tmp_path / name).mkdir()
    for name, text in {"a.crm": CLUSTER, "blank/a.crm": "# Soon.\n", "lost/a.crm": CLUSTER}.items():
        written(tmp_path, text, name)
    written(tmp_path, "<cib><configuration/></cib>", "none.xml")
    (tmp_path / "lost/shop.crm").symlink_to("nowhere")
    with chdir(tmp_path), given_input(b"\n"), pytest.raises((Refused, Usage)):
        applied(shell, words)
    assert shell.client.entries == []


def test_an_empty_text_is_no_change_and_deletes_a_selection_if_forced() -> None:
    shell = Shell(CLUSTER + SHOP)
    with given_input(b""):
        assert not applied(shell, "-")["changed"]
        assert set(applied(shell, "- --prune tag:shop --force")["objects"]) == {"shop", "shop-a", "shop-b"}


@pytest.mark.parametrize(
    "words",
    [
        "a.crm --prune 'shop-*'",
        "a.crm --prune tag:shop --wait",
        "a.crm --prune shop-b",
        "a.crm --prune related:shop-b",
        "a.crm --prune type:primitive and 'shop*'",
        "a.crm --prune 'nosuch shop-b'",
        "--prune 'shop-*' a.crm",
        "--prune=shop-b --prune=tag:other a.crm",
    ],
)
def test_a_selection_limits_what_is_deleted(words: str, tmp_path: Path) -> None:
    shell = Shell(CLUSTER + SHOP)
    shell.run("resource ban shop-b node1")
    shell.run("resource ban web node2")
    written(tmp_path, SMALLER)
    with chdir(tmp_path):
        deleted = [name for name, fate in applied(shell, words)["objects"].items() if fate == "deleted"]
        assert deleted == ["shop-b", "cli-ban-shop-b-on-node1"]
        assert not applied(shell, words)["changed"]


def test_a_misspelt_selection_is_told(tmp_path: Path) -> None:
    told = said(Shell(CLUSTER + SHOP), written(tmp_path, SHOP), "--prune tag:shpo")
    assert told.warnings == ("--prune: there is no 'tag:shpo', so it selects nothing",)


@pytest.mark.parametrize("command", ["apply", "configure apply"])
def test_prune_before_the_file_deletes_all_others(command: str, tmp_path: Path) -> None:
    shell = Shell(CLUSTER + SHOP)
    shell.run(f"{command} --prune {written(tmp_path, CLUSTER)}")
    assert "shop" not in stored(shell)


def test_what_others_need_is_not_pruned(tmp_path: Path) -> None:
    shell = Shell(f"{CLUSTER}{SHOP}order late Mandatory: shop-b web\n")
    with pytest.raises(Refused, match="would delete shop-b, but not what refers to it: late"):
        applied(shell, written(tmp_path, SMALLER), "--prune tag:shop")


def test_only_files_that_list_nodes_prune_one_and_never_a_member(tmp_path: Path) -> None:
    shell = Shell(f"{CLUSTER}node gone\n")
    assert not applied(shell, written(tmp_path, CLUSTER.partition("node3\n")[2]), "--prune")["changed"]
    file = written(tmp_path, CLUSTER.replace("node node2\n", ""))
    assert not applied(shell, file, "--prune 'web*'")["changed"]
    applied(shell, file, "--prune")
    assert [node.id for node in shell.client.cib.nodes] == ["node1", "node2", "node3"]


@pytest.mark.parametrize(
    ("line", "offered"),
    [
        ("apply a.crm --prune ta", "tag:shop"),
        ("apply a.crm --prune web ta", "tag:shop"),
        ("apply --prune=ta", "--prune=tag:shop"),
        ("apply a.crm --prune --ex", "--exit-code"),
        ("apply --prune a", "a.crm"),
    ],
)
def test_tab_knows_the_selection_from_the_paths(line: str, offered: str, tmp_path: Path) -> None:
    written(tmp_path, "")
    with chdir(tmp_path):
        assert [one.text for one in complete(line, len(line), Shell(CLUSTER + SHOP).session)] == [offered]


def test_a_missing_file_is_named(tmp_path: Path) -> None:
    with pytest.raises(HashellError, match=r"b\.crm: No such file"):
        applied(Shell(), written(tmp_path, SHOP), f"{tmp_path}/b.crm")
