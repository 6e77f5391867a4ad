"""Patches for Pacemaker: `cibadmin` applies each one to a file, and exactly the edited objects have changed."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path

import pytest

from hashell.client.pacemaker.commit import patch_of
from hashell.client.pacemaker.snapshot import Snapshot, version_of
from hashell.editing.change import delete, rename
from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashelld.cib.document import Cib, key_of
from hashelld.cib.edit import EditRefused, apply
from hashelld.cib.xml.read import read_configuration, read_xml
from hashelld.cib.xml.tree import Element, read_tree, text_of
from hashelld.cib.xml.write import write_xml
from tests.needs import SYSTEM_PATH


EVERYTHING = re.sub(
    'crm_feature_set="[^"]*" validate-with="[^"]*"',
    'crm_feature_set="3.0.14" validate-with="none"',
    (Path(__file__).parent.parent / "cib" / "everything.xml").read_text(encoding="utf-8").replace("&#10;", " "),
)
"""Also has elements of old and future schemas. `cibadmin` itself changes line breaks in values."""
ODD = """\
<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" epoch="7" num_updates="3" admin_epoch="1">
  <configuration>
    <crm_config><cluster_property_set id="cib-bootstrap-options">
      <nvpair value="false" name="stonith-enabled" id="fencing-is-off"/>
    </cluster_property_set></crm_config>
    <nodes><node id="1" uname="node1" type="member"/></nodes>
    <resources>
      <!-- about the web server -->
      <primitive type="Dummy" class="ocf" id="web" provider="pacemaker">
        <meta_attributes id="web-meta_attributes"/>
        <instance_attributes id="empty"/>
      </primitive>
      <!-- about the group -->
      <group id="apps">
        <!-- inside -->
        <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
        <primitive id="b" class="ocf" provider="pacemaker" type="Dummy"/>
        <primitive id="c" class="ocf" provider="pacemaker" type="Dummy"/>
      </group>
    </resources>
    <constraints>
      <rsc_order id="first" first="web" then="apps" score="INFINITY"/>
    </constraints>
  </configuration>
  <status/>
</cib>
"""


def snapshot(text: str) -> Snapshot:
    root = read_tree(text)
    return Snapshot(root, read_configuration(root, is_strict=False), version_of(root))


def patched(folder: Path, before: Snapshot, after: Cib) -> Snapshot:
    """The configuration after `cibadmin --patch`."""
    file = folder / "cib.xml"
    file.write_text(text_of(before.root))
    done = subprocess.run(
        ["cibadmin", "--patch", "--xml-pipe"],
        input=patch_of(before, after).text(before.version),
        capture_output=True,
        text=True,
        check=False,
        timeout=60,
        env={**os.environ, "PATH": SYSTEM_PATH, "CIB_file": str(file)},
    )
    assert done.returncode == 0, done.stderr
    return snapshot(file.read_text())


def objects(cib: Cib) -> dict[str, object]:
    """The objects by their keys, as they are read again: an id to which nothing refers any more is generated."""
    return {key_of(found): found for found in read_xml(write_xml(cib)).objects}


def elements(root: Element) -> dict[str, str]:
    """The text of every object's element, by its id."""
    configuration = root.child("configuration")
    assert configuration is not None
    return {one.get("id") or one.tag: text_of(one) for section in configuration.children for one in section.children}


def edited(text: str, old: str, new: str) -> tuple[Snapshot, Cib]:
    """A configuration, and what is left of it after a replacement in the configure language."""
    before = snapshot(text)
    written = format_cib(before.cib)
    assert old in written, written
    after, found = read_cib(written.replace(old, new, 1))
    assert not found, found
    return before, after


@pytest.mark.needs("cibadmin")
@pytest.mark.parametrize("name", [key_of(found) for found in snapshot(EVERYTHING).cib.objects])
def test_deleting_any_object(tmp_path: Path, name: str):
    before = snapshot(EVERYTHING)
    try:
        after = apply(before.cib, delete(before.cib, (name,), cascade=True))
    except EditRefused as refusal:
        pytest.skip(str(refusal))
    found = patched(tmp_path, before, after)
    assert objects(found.cib) == objects(after)
    assert found.version.serial == before.version.serial + 1


@pytest.mark.needs("cibadmin")
@pytest.mark.parametrize(
    ("old", "new", "changed"),
    [
        ("group apps a b c", "group apps c a b", {"apps"}),
        ("group apps a b c", "group apps web b c", {"apps", "web", "a"}),
        ("group apps a b c", "group apps a b c meta target-role=Started", {"apps"}),
        ("primitive web ocf:pacemaker:Dummy", "primitive web ocf:pacemaker:Dummy params fake=1", {"web"}),
        ("primitive web ocf:pacemaker:Dummy", "primitive web ocf:pacemaker:Dummy meta priority=1", {"web"}),
        ("primitive web ocf:pacemaker:Dummy", "primitive web ocf:pacemaker:Stateful", {"web"}),
        ("# about the web server", "# about web", {"web"}),
        ("order first Mandatory:", "order first Optional:", {"first"}),
        ("stonith-enabled=false", "stonith-enabled=true", {"cib-bootstrap-options"}),
        ("stonith-enabled=false", "stonith-enabled=false\nrsc_defaults priority=1", {"rsc-options"}),
        ("primitive a ocf:pacemaker:Dummy", "primitive a ocf:pacemaker:Dummy op monitor interval=9s", {"apps"}),
    ],
)
def test_others_keep_their_text(tmp_path: Path, old: str, new: str, changed: set[str]):
    before, after = edited(ODD, old, new)
    found = patched(tmp_path, before, after)
    assert objects(found.cib) == objects(after)
    was, is_now = elements(before.root), elements(found.root)
    assert {name for name in {**was, **is_now} if was.get(name) != is_now.get(name)} <= changed


@pytest.mark.needs("cibadmin")
def test_a_renamed_resource_keeps_what_only_the_cluster_knows(tmp_path: Path):
    before = snapshot(ODD)
    after = apply(before.cib, rename(before.cib, "apps", "things"))
    found = patched(tmp_path, before, after)
    assert objects(found.cib) == objects(after)
    assert 'id="web-meta_attributes"' in text_of(found.root)
