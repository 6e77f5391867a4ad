"""Today's shell opens the backup of each release, and has all that a restore needs."""

from __future__ import annotations

import base64
import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.cluster.backup.contents import read_backup
from hashell.cluster.backup.layout import layout_of
from hashell.language.format import format_object
from hashell.language.lower import read_cib
from hashelld.cib.properties import properties
from tests.e2e.released.releases import RELEASES
from tests.shell.memory import Shell
from tests.stored.folders import folder_of


pytestmark = pytest.mark.parametrize("folder", [folder_of(one) for one in RELEASES[2:]], ids=lambda folder: folder.name)
"""The first two releases made no backups."""


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
def test_a_backup_gives_its_configuration_and_files(folder: Path, encoding: str, tmp_path: Path) -> None:
    text, file, out = (folder / "cluster.backup").read_text(), tmp_path / "backup", tmp_path / "out"
    file.write_text(text, encoding=encoding)
    Shell().run(f"cluster restore {file} --unpack {out}")
    assert (out / "configuration.crm").read_text() == (folder / "killed/configuration.crm").read_text()
    saved = json.loads(text.splitlines()[1])["nodes"]["node1"]["files"]
    assert saved.keys() >= {"hashelld.toml", "keys/1"}
    for name, one in saved.items():
        assert (out / "nodes/node1" / name).read_bytes() == base64.b64decode(one["content"])


def test_a_restore_has_every_node_the_votes_and_the_configuration_in_maintenance(folder: Path) -> None:
    backup = read_backup((folder / "cluster.backup").read_bytes(), "the backup")
    layout = layout_of(backup)
    assert layout.nodes.keys() == {"node1", "node2", "far"}
    assert backup.electorate.votes == json.loads((folder / "killed/answers.json").read_text())["quorum"]["voters"]
    assert properties(layout.configuration).is_in_maintenance
    shown = read_cib((folder / "killed/configuration.crm").read_text())[0].resources
    assert list(map(format_object, layout.configuration.resources)) == list(map(format_object, shown))
    # The stored order of sections does not name one that was added later, such as an advised monitor.
    assert [replace(one, layout=()) for one in layout.configuration.resources] == [
        replace(one, layout=()) for one in shown
    ]
