"""`configure load` and `save`."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from hashell.errors import Refused, Usage
from hashell.language.format import format_object
from hashell.outcomes import Message, Planned
from tests.shell.memory import NODES, Shell


GOOD = "primitive cache ocf:test:Dummy meta priority=1\nprimitive more ocf:test:Dummy\n"


def ids(shell: Shell) -> list[str]:
    return [found.id for found in shell.client.cib.objects]


def load(shell: Shell, tmp_path: Path, text: str, way: str = "update", name: str = "a.crm") -> Message:
    (tmp_path / name).write_text(text)
    outcome = shell.run(f"configure load {way} {tmp_path / name}")
    assert isinstance(outcome, Message)
    return outcome


def test_update_adds_and_replaces(tmp_path: Path) -> None:
    shell = Shell()
    before = ids(shell)
    load(shell, tmp_path, GOOD)
    assert ids(shell) == [*before, "more"]
    assert shell.client.cib.find("cache") != Shell().client.cib.find("cache")


def test_replace_replaces_the_whole_configuration(tmp_path: Path) -> None:
    shell = Shell()
    load(shell, tmp_path, "property stonith-enabled=false\n" + GOOD, "replace")
    assert ids(shell) == [*NODES, "cib-bootstrap-options", "cache", "more"]


@pytest.mark.parametrize("way", ["replace", "push"])
def test_an_empty_file_replaces_nothing(tmp_path: Path, way: str) -> None:
    shell = Shell()
    with pytest.raises(Refused, match="has no statement"):
        load(shell, tmp_path, "# A failed export\n", way)


def nodes(shell: Shell) -> list[str]:
    return [" ".join(format_object(node).replace("\\", "").split()) for node in shell.client.cib.nodes]


@pytest.mark.parametrize("way", ["load replace", "load push", "apply --prune"])
def test_nodes_that_a_file_does_not_mention_stay_as_they_are(tmp_path: Path, way: str) -> None:
    shell = Shell()
    shell.run("configure node node2 attributes rack=7 standby=on")
    shell.run("configure node elsewhere")
    (tmp_path / "a.crm").write_text("property stonith-enabled=false\n")
    shell.run(f"configure {way} {tmp_path}/a.crm")
    assert nodes(shell) == ["node node1", "node node2 attributes rack=7 standby=on", "node node3", "node elsewhere"]
    (tmp_path / "a.crm").write_text("node node1 attributes rack=1\nproperty stonith-enabled=false\n")
    shell.run(f"configure {way} {tmp_path}/a.crm")
    assert nodes(shell) == [
        "node node2 attributes rack=7 standby=on",
        "node node3",
        "node node1 attributes rack=1",
    ]


def test_nodes_of_a_cib_file_stay_unless_the_loaded_file_has_nodes(tmp_path: Path) -> None:
    cib, loaded = tmp_path / "cib.crm", tmp_path / "a.crm"
    cib.write_text("node n1\nnode n2 attributes standby=on\nprimitive a Dummy\n")
    command = [sys.executable, "-m", "hashell", "--force", "--cib", str(cib), "configure", "load", "replace"]
    loaded.write_text("property stonith-enabled=false\n")
    subprocess.run([*command, str(loaded)], check=True)
    assert cib.read_text().split() == [
        *("node", "n1", "node", "n2", "\\", "attributes", "standby=on"),
        *("property", "cib-bootstrap-options:", "\\", "stonith-enabled=false"),
    ]
    loaded.write_text("node n3\n")
    subprocess.run([*command, str(loaded)], check=True)
    assert cib.read_text() == "node n3\n"


def test_push_keeps_the_order_of_objects_and_deletes_the_others(tmp_path: Path) -> None:
    shell = Shell()
    load(shell, tmp_path, "primitive more ocf:test:Dummy\nprimitive cache ocf:test:Dummy\nproperty a=1\n", "push")
    assert ids(shell) == [*NODES, "cib-bootstrap-options", "cache", "more"]


def test_push_adds_to_properties_as_update_does(tmp_path: Path) -> None:
    shell = Shell()
    load(shell, tmp_path, "property no-quorum-policy=freeze\n", "push")
    assert shell.client.cib.property_value("stonith-enabled") == "false"
    assert ids(shell) == [*NODES, "cib-bootstrap-options"]
    properties = '<cluster_property_set id="cib-bootstrap-options"><nvpair id="a" name="a" value="1"/>'
    text = f"<cib><configuration><crm_config>{properties}</cluster_property_set></crm_config></configuration></cib>"
    load(shell, tmp_path, text, "update", "a.xml")
    assert shell.client.cib.property_value("stonith-enabled") == "false"
    assert shell.client.cib.property_value("no-quorum-policy") == "freeze"


def test_push_moves_a_resource_out_of_a_group_that_it_deletes(tmp_path: Path) -> None:
    shell = Shell()
    load(shell, tmp_path, "property stonith-enabled=false\nprimitive queue ocf:test:Dummy\ngroup new queue\n", "push")
    assert ids(shell) == [*NODES, "cib-bootstrap-options", "queue", "new"]


def test_a_dry_run_loads_nothing(tmp_path: Path) -> None:
    shell = Shell()
    before = shell.client.cib
    (tmp_path / "a.crm").write_text("primitive more ocf:test:Dummy\n")
    planned = shell.run(f"configure load update {tmp_path}/a.crm --dry-run")
    assert isinstance(planned, Planned)
    assert "+primitive more" in planned.diff
    assert shell.client.cib == before


def test_load_warns_of_errors_that_would_prevent_the_commit(tmp_path: Path) -> None:
    shell = Shell()
    shell.enter("configure")
    (tmp_path / "a.crm").write_text("\nprimitive a ocf:test:Web params page=x\nlocation l nothing 100: node1\n")
    said = shell.run(f"load update {tmp_path / 'a.crm'}")
    assert isinstance(said, Message)
    reference, parameter, verdict = said.warnings
    assert "a.crm:3:12: [unknown-resource]" in reference
    assert "a.crm:2:11: [missing-parameter]" in parameter
    assert verdict == "this draft cannot be committed"
    said = shell.run("delete l")
    assert isinstance(said, Message)
    with pytest.raises(Refused, match="--force"):
        shell.run("commit")
    shell.run("commit --force")
    assert shell.client.cib.find("a") is not None


def test_all_errors_of_a_file_are_reported_with_their_positions(tmp_path: Path) -> None:
    shell = Shell()
    before = shell.client.cib
    with pytest.raises(Refused) as refused:
        load(shell, tmp_path, "# a comment\nprimitve a ocf:test:Dummy\n\ngroup g nothing\n")
    message = str(refused.value)
    assert f"{tmp_path}/a.crm:2:1: [unknown-statement]" in message
    assert f"{tmp_path}/a.crm:4:9: [unknown-resource]" in message
    assert shell.client.cib == before


def test_semantic_errors_have_positions_too(tmp_path: Path) -> None:
    with pytest.raises(Refused, match=r"a\.crm:1:12: \[unknown-resource\]"):
        load(Shell(), tmp_path, "location x nothing 100: node1\n")
    with pytest.raises(Refused, match=r"a\.crm:2:35: \[unknown-parameter\]"):
        load(Shell(), tmp_path, "\nprimitive a ocf:test:Dummy params port=1\n")


def test_saved_xml_can_be_loaded(tmp_path: Path) -> None:
    shell = Shell()
    shell.run(f"configure save {tmp_path}/all.xml")
    other = Shell("property stonith-enabled=false\n")
    other.run(f"configure load replace {tmp_path}/all.xml")
    assert set(ids(other)) == set(ids(shell))


def test_saved_text_can_be_loaded(tmp_path: Path) -> None:
    shell = Shell()
    shell.run(f"configure save {tmp_path}/all.crm")
    said = shell.run(f"configure load replace {tmp_path}/all.crm")
    assert isinstance(said, Message)
    assert said.data["changed"] is False
    assert [p.name for p in tmp_path.iterdir()] == ["all.crm"]


def test_standard_input_and_output(tmp_path: Path) -> None:
    command = [sys.executable, "-m", "hashell", "--force", "--cib", str(tmp_path / "cib.xml"), "configure"]
    subprocess.run([*command, "load", "replace", "-"], input=GOOD, text=True, check=True)
    saved = subprocess.run([*command, "save", "-"], capture_output=True, text=True, check=True)
    assert saved.stdout.splitlines()[0].startswith("primitive cache ocf:test:Dummy")


@pytest.mark.parametrize(
    "text", ["<cib>", "<cib><configuration/></cib><x/>", "<nothing/>", '<!DOCTYPE a [<!ENTITY b "c">]><cib/>']
)
def test_bad_xml_is_refused(tmp_path: Path, text: str) -> None:
    shell = Shell()
    before = shell.client.cib
    with pytest.raises(Refused, match="line 1"):
        load(shell, tmp_path, text, "replace", "a.xml")
    assert shell.client.cib == before


def test_a_file_that_cannot_be_read(tmp_path: Path) -> None:
    (tmp_path / "binary").write_bytes(b"primitive \xff\n")
    for path, reason in ((tmp_path / "none", "No such file"), (tmp_path, "directory"), (tmp_path / "binary", "UTF-8")):
        with pytest.raises(Refused, match=reason):
            Shell().run(f"configure load update {path}")


def test_a_file_that_cannot_be_written(tmp_path: Path) -> None:
    with pytest.raises(Refused, match="No such file"):
        Shell().run(f"configure save {tmp_path}/none/all.crm")


def test_an_unknown_method_is_a_usage_error() -> None:
    with pytest.raises(Usage):
        Shell().run("configure load merge x")


def test_a_configuration_of_heartbeat_2_is_upgraded_and_the_user_is_told(tmp_path: Path) -> None:
    shell = Shell()
    data = '<primitive id="data" class="ocf" provider="test" type="Dummy" priority="5"/>'
    order = '<rsc_order id="o" from="web" to="data"/>'
    text = f"<configuration><resources>{data}</resources><constraints>\n{order}</constraints></configuration>"
    told = load(shell, tmp_path, text, name="old.xml").warnings
    assert any("old.xml: line 2: rsc_order: " in one for one in told)
    assert format_object(shell.client.cib.find("o")).strip() == "order o data web"


@pytest.mark.parametrize(("way", "fencing"), [("update", "true"), ("push", "true"), ("replace", "false")])
def test_a_configuration_of_heartbeat_2_does_not_disable_fencing_that_is_enabled(
    tmp_path: Path, way: str, fencing: str
) -> None:
    shell = Shell()
    shell.run("configure property stonith-enabled=true --force")
    pair = '<attributes><nvpair id="s" name="symmetric_cluster" value="true"/></attributes>'
    text = f'<crm_config><cluster_property_set id="cib-bootstrap-options">{pair}</cluster_property_set></crm_config>'
    (tmp_path / "old.xml").write_text(f"<configuration>{text}</configuration>")
    shell.run(f"configure load {way} {tmp_path}/old.xml --force")
    assert shell.client.cib.property_value("stonith-enabled") == fencing
