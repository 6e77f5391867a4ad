"""Pacemaker's new names of properties count as they do there, and never change what a stored configuration means."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.commands.configure.edit import take_text
from hashell.configuration import own_options
from hashell.configuration.files import as_xml, from_xml
from hashell.main import main
from hashell.migration.export.pacemaker_cib import for_pacemaker
from hashell.migration.notices import Messages
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.edit import Put
from hashelld.cib.properties import properties
from hashelld.cib.verify.configuration import verify
from hashelld.cib.view import ClusterView
from hashelld.model.options import NEW_NAMES
from hashelld.policy.settings import settings_of
from tests.build import configuration
from tests.shell.memory import MemoryClient, Pacemaker, Shell


RENAMED = [
    ("stonith-enabled", "fencing-enabled", "true", "false"),
    ("stonith-action", "fencing-action", "reboot", "off"),
    ("stonith-timeout", "fencing-timeout", "70s", "80s"),
    ("stonith-max-attempts", "fencing-max-attempts", "3", "4"),
    ("stonith-watchdog-timeout", "fencing-watchdog-timeout", "0", "-1"),
    ("fence-reaction", "fencing-reaction", "stop", "panic"),
    ("stop-orphan-resources", "stop-removed-resources", "true", "false"),
    ("stop-orphan-actions", "cancel-removed-actions", "true", "false"),
]
"""The options with two names in Pacemaker 3.0.2 (lib/common/options.c), each with two values."""
NODES = "node node1\nnode node2\nnode node3\n"
FORCED = Options(force=True)
each = pytest.mark.parametrize(
    ("old", "new", "loses", "wins"), [*RENAMED, ("stonith-enabled", "fencing-enabled", "false", "true")]
)


def xml(text: str) -> str:
    return as_xml(configuration(text))


def stored(shell: Shell) -> Cib:
    return shell.session.applied().cib


def counts(cib: Cib, name: str) -> str | None:
    """The value for the daemon's core and the shell, which must be the one that a plan is made with."""
    value = properties(cib).values.given(name)
    assert settings_of(ClusterView(cib=cib)).values.given(name) == value
    return value


def for_every_release(shell: Shell, old: str) -> str | None:
    """The value in a cluster, which has to follow from the text of the configuration alone."""
    assert stored(shell) == configuration(shell.run("configure show").text)
    return counts(stored(shell), old)


def test_all_of_them_are_known() -> None:
    assert {old: new for old, new, *_ in RENAMED} == NEW_NAMES


@each
@pytest.mark.parametrize("form", ["property {0} {1}", "property {1} {0}", "property {0}\nproperty b: {1}"])
def test_in_a_file_the_new_name_wins(old: str, new: str, loses: str, wins: str, form: str) -> None:
    cib = from_xml(xml(form.format(f"{old}={loses}", f"{new}={wins}")), "cib.xml")[0]
    assert counts(cib, old) == counts(cib, new) == wins


@pytest.mark.parametrize("name", ["cib.xml", "cib.crm"])
def test_the_shell_says_so_on_a_file(tmp_path: Path, capsys: pytest.CaptureFixture[str], name: str) -> None:
    text, path = "property stonith-enabled=true fencing-enabled=false\n", tmp_path / name
    path.write_text(xml(text) if name.endswith("xml") else text)
    main(["--cib", str(path), "configure", "get-property", "--value", "stonith-enabled"])
    assert capsys.readouterr().out == "false\n"
    main(["--cib", str(path), "configure", "verify"])
    assert "stonith-enabled=true has no effect" in "".join(capsys.readouterr())


@pytest.mark.parametrize(
    ("version", "features", "fences"),
    [("2.1.5-a3f44794f94", "3.16.2", True), ("3.0.1-1.el10", "3.20.1", True), ("3.0.1+git", "3.20.5", False),
     ("3.0.2-1", "3.20.5", False), ("3.0.10", "3.16.1", False)],
)  # fmt: skip
def test_an_older_pacemaker_ignores_the_new_names(tmp_path: Path, version: str, features: str, fences: bool) -> None:
    path, shell = tmp_path / "cib.xml", Shell(options=FORCED)
    path.write_text(xml(f"property dc-version={version} fencing-enabled=false").replace("3.16.1", features))
    assert properties(from_xml(path.read_text(), "cib.xml")[0]).has_fencing == fences
    warnings = shell.run(f"configure load replace {path}").warnings
    assert properties(stored(shell)).has_fencing == fences
    assert any("fencing-enabled=false is left out" in one for one in warnings) == fences


@each
@pytest.mark.parametrize("way", ["typed", "text", "xml", "apply", "configure apply", "edit", "commit"])
def test_both_names_enter_a_cluster_with_the_value_of_the_new_one(
    tmp_path: Path, old: str, new: str, loses: str, wins: str, way: str
) -> None:
    text, path, shell = f"property {old}={loses} {new}={wins}", tmp_path / "file", Shell(options=FORCED)
    path.write_text(xml(text) if way == "xml" else text)
    if way == "commit":  # As from a shadow, cibadmin or pcs.
        shell.session.commit(tuple(map(Put, from_xml(xml(text), "cib.xml")[0].objects)))
    elif way == "edit":
        take_text(shell.session, configuration("property stonith-enabled=false"), text)
        shell.session.commit_draft()
    else:
        line = {"typed": f"configure {text}", "apply": f"apply {path}", "configure apply": f"configure apply {path}"}
        warnings = shell.run(line.get(way, f"configure load update {path}")).warnings
        assert any(f"{old}={loses} becomes {wins}" in one for one in warnings), warnings
    assert for_every_release(shell, old) == wins


@each
@pytest.mark.parametrize("where", ["", "other: "])
def test_each_name_takes_effect_while_the_other_is_set(old: str, new: str, loses: str, wins: str, where: str) -> None:
    for first, second in ((old, new), (new, old)):
        shell = Shell(NODES, options=FORCED)
        shell.run(f"configure property {first}={loses}")
        shell.run(f"configure property {where}{second}={wins}")
        assert for_every_release(shell, old) == wins


def test_what_an_earlier_release_has_stored_keeps_its_meaning(tmp_path: Path) -> None:
    shell = Shell(f"{NODES}property stonith-enabled=true fencing-enabled=false", options=FORCED)
    (tmp_path / "text").write_text(shell.run("configure show").text)
    (tmp_path / "xml").write_text(as_xml(stored(shell)))
    for line in ("property batch-limit=3", f"load replace {tmp_path}/text", f"load replace {tmp_path}/xml"):
        shell.run(f"configure {line}")
        assert for_every_release(shell, "stonith-enabled") == "true"
    assert any("fencing-enabled=false has no effect" in one.message for one in verify(stored(shell)))


def test_a_copy_of_an_imported_cluster_is_not_taken_for_the_old_pacemaker() -> None:
    text = "property stonith-enabled=false dc-version=2.1.5"
    shell = Shell(text)
    shell.session.commit(tuple(map(Put, from_xml(xml(f"{text} fencing-action=off"), "shadow")[0].objects)))
    assert for_every_release(shell, "stonith-action") == "off"


@pytest.mark.parametrize(
    ("text", "is_ignored"),
    [
        ("dc-version=2.1.5-a fencing-action=off", True),
        ("dc-version=2.1.5-a fencing-action=off stonith-action=off", False),
        ("dc-version=3.0.2-a fencing-action=off", False),
    ],
)
def test_an_older_pacemaker_is_said_to_ignore_a_new_name(text: str, is_ignored: bool) -> None:
    cib = configuration(f"property {text}")
    found = own_options.diagnostics(Session(Pacemaker()), cib)
    assert [one.hint for one in found] == (["write stonith-action"] if is_ignored else [])
    assert not own_options.diagnostics(Session(MemoryClient()), cib)


@pytest.mark.parametrize("text", ["fencing-action=off", "stonith-action=off fencing-action=reboot"])
def test_an_export_has_the_names_that_every_pacemaker_knows(text: str) -> None:
    exported = for_pacemaker(configuration(f"property {text}"), {}, None, Messages())
    assert exported == configuration("property stonith-action=off")
