"""The commands of the level `configure`: statements, paths, deletion, checks, the draft."""

from __future__ import annotations

import pytest

from hashell.errors import Refused, Usage
from hashell.outcomes import Listing, Message, Planned, Table
from tests.shell.commands.steps import ids, text
from tests.shell.memory import Shell


@pytest.mark.parametrize(
    "statement",
    [
        "node node4 attributes rack=1",
        "primitive more ocf:test:Dummy op monitor interval=10s timeout=20s",
        "primitive more Dummy",
        "group pair web",
        "clone copies web",
        "location there web -inf: node3",
        "colocation together inf: cache web",
        "order sequence web cache",
        "monitor cache 30s",
        "property maintenance-mode=true",
        "rsc_defaults resource-stickiness=20",
        "op_defaults timeout=60s",
        'primitive quoted ocf:test:Web params port=80 page="a b # c"',
    ],
)
def test_a_single_statement_is_committed_at_once(statement: str) -> None:
    shell = Shell()
    before = shell.client.cib
    said = shell.run(f"configure {statement}")
    assert isinstance(said, Message)
    assert said.data["changed"] is True
    assert shell.client.cib != before
    assert shell.session.drafts.cib is None


@pytest.mark.parametrize(
    ("statement", "code"),
    [
        ("primitive web ocf:test:Dummy", "id-in-use"),
        ("primitive more", "incomplete"),
        ("primitive more ocf:test:Dumy", "unknown-agent"),
        ("primitive more ocf:test:Web", "missing-parameter"),
        ("primitive more ocf:test:Web params prt=1", "unknown-parameter"),
        ("group pair nothing", "unknown-resource"),
        ("group pair cache", "child-in-use"),
        ("location there nothing 100: node1", "unknown-resource"),
        ("property stonith-enabled=maybe", "bad-value"),
        ('primitive more ocf:test:Dummy params a="b', "quote"),
    ],
)
def test_a_wrong_statement_changes_nothing(statement: str, code: str) -> None:
    shell = Shell()
    before = shell.client.cib
    with pytest.raises(Refused, match=rf"\[.*{code}.*\]"):
        shell.run(f"configure {statement}")
    assert shell.client.cib == before
    assert shell.session.drafts.cib is None


def test_an_error_shows_the_line_and_the_word() -> None:
    with pytest.raises(Refused) as refused:
        Shell().run("configure location there webb 100: node1")
    assert str(refused.value).splitlines() == [
        "[unknown-resource] there: no resource 'webb' in this configuration",
        "  1 │ location there webb 100: node1",
        "    │                ^^^^ did you mean 'web'?",
    ]


def test_force_overrides_objections_but_not_errors() -> None:
    shell = Shell()
    shell.session.options.force = True
    shell.run("configure primitive more ocf:test:Dumy")
    assert "more" in ids(shell)
    with pytest.raises(Refused, match="bad-value"):
        shell.run("configure property stonith-enabled=maybe")


def test_a_draft_is_one_commit() -> None:
    shell = Shell()
    shell.enter("configure")
    shell.run("primitive more ocf:test:Dummy")
    shell.run("group both more")
    assert "more" not in ids(shell)
    said = shell.run("commit")
    assert isinstance(said, Message)
    assert {"more", "both"} <= set(ids(shell))
    assert len(shell.client.entries) == 1
    assert not shell.session.is_dirty


def test_an_invalid_draft_is_kept_and_not_committed() -> None:
    shell = Shell()
    shell.enter("configure")
    shell.run("location there nothing 100: node1")
    with pytest.raises(Refused, match="unknown-resource"):
        shell.run("commit")
    assert shell.session.is_dirty
    assert "there" not in ids(shell)


def test_a_commit_without_changes() -> None:
    shell = Shell()
    shell.enter("configure")
    said = shell.run("commit")
    assert isinstance(said, Message)
    assert said.data == {"changed": False}


def test_a_dry_run_shows_the_plan_and_changes_nothing() -> None:
    shell = Shell()
    shell.enter("configure")
    shell.run("location away web -inf: node1")
    planned = shell.run("commit --dry-run")
    assert isinstance(planned, Planned)
    assert {(a.operation, a.node) for a in planned.transition.actions if a.resource == "web"} >= {("stop", "node1")}
    assert "+location away web" in planned.diff
    assert shell.session.is_dirty
    assert "away" not in ids(shell)


def test_preview_without_a_draft_has_nothing_to_do() -> None:
    planned = Shell().run("configure preview")
    assert isinstance(planned, Planned)
    assert planned.transition.actions == ()
    assert planned.diff == ""


def test_a_conflict_is_reported_and_keeps_the_draft() -> None:
    shell = Shell()
    shell.enter("configure")
    shell.run("set web.port 81")
    other = Shell()
    other.run("configure set web.port 82")
    shell.client.by_somebody_else(other.client.cib)
    with pytest.raises(Refused, match="eve"):
        shell.run("commit")
    assert shell.session.is_dirty


def test_undo_and_redo() -> None:
    shell = Shell()
    shell.enter("configure")
    shell.run("set web.port 81")
    shell.run("set web.port 82")
    shell.run("undo")
    assert "port=81" in text(shell, "show web")
    shell.run("undo")
    assert not shell.session.is_dirty
    shell.run("redo")
    shell.run("redo")
    assert "port=82" in text(shell, "show web")
    with pytest.raises(Refused):
        shell.run("redo")


def test_refresh_drops_the_draft_after_a_question() -> None:
    shell = Shell(answers=True)
    shell.enter("configure")
    shell.run("set web.port 81")
    shell.run("refresh")
    assert shell.questions
    assert not shell.session.is_dirty


@pytest.mark.parametrize(
    ("line", "shown"),
    [
        ("configure set web.port 81", "port=81"),
        ("configure set web.meta.priority 3", "meta priority=3"),
        ("configure set web.monitor.timeout 30s", "timeout=30s"),
        ("configure set web.monitor.10s.interval 11s", "interval=11s"),
        ("configure unset web.monitor.timeout", "op monitor interval=10s\n"),
    ],
)
def test_set_and_unset_take_a_path(line: str, shown: str) -> None:
    shell = Shell()
    shell.run(line)
    assert shown in text(shell)


@pytest.mark.parametrize(
    "line",
    [
        "configure set web.prt 81",
        "configure set webb.port 81",
        "configure set web 81",
        "configure unset web.start.timeout",
        "configure unset web.port",
        "configure rename web cache",
        "configure rename web 9web",
        "configure modgroup apps add web before nothing",
        "configure modgroup apps remove web",
        "configure delete apps web-prefers-node1 queue cache web rsc-options cib-bootstrap-options",
        "configure delete web",
    ],
)
def test_invalid_changes_are_refused(line: str) -> None:
    shell = Shell()
    before = shell.client.cib
    if line.startswith("configure delete apps"):
        shell.run(line)
        assert ids(shell) == ["node1", "node2", "node3"]
        return
    with pytest.raises(Refused):
        shell.run(line)
    assert shell.client.cib == before


def test_delete_refuses_objects_that_others_use() -> None:
    shell = Shell()
    with pytest.raises(Refused, match=r"web is used by 'web-prefers-node1'.*--cascade"):
        shell.run("configure delete web")
    said = shell.run("configure delete web --cascade")
    assert isinstance(said, Message)
    assert said.text == "Deleted web-prefers-node1 web."
    assert "web" not in ids(shell)


@pytest.mark.parametrize(
    ("line", "members"),
    [
        ("configure modgroup apps add more", "cache queue more"),
        ("configure modgroup apps add more before queue", "cache more queue"),
        ("configure modgroup apps add more after cache", "cache more queue"),
        ("configure modgroup apps remove cache", "queue"),
    ],
)
def test_modgroup_adds_and_removes_members(line: str, members: str) -> None:
    shell = Shell()
    shell.run("configure primitive more ocf:test:Dummy")
    shell.run(line)
    assert f"group apps {members}\n" in text(shell)


@pytest.mark.parametrize("shape", ["configure {}", "{}"])
def test_a_hyphen_takes_properties_out_again(shape: str) -> None:
    shell = Shell()
    if shape == "{}":
        shell.enter("configure")
    for line in ("property batch-limit=3 maintenance-mode=true", "property -batch-limit -maintenance-mode"):
        shell.run(shape.format(line))
    shell.run(shape.format("rsc_defaults -resource-stickiness"))
    cib = shell.session.draft.cib
    assert cib.property_value("stonith-enabled") == "false"
    assert [cib.property_value(name) for name in ("batch-limit", "maintenance-mode")] == [None, None]
    assert cib.find("rsc-options") is None
    with pytest.raises(Refused, match="'batch-limit' is not set"):
        shell.run(shape.format("property -batch-limit"))


def test_old_properties_are_left_out_with_a_word() -> None:
    shell = Shell()
    said = shell.run("configure property expected-quorum-votes=2 batch-limit=3")
    assert isinstance(said, Message)
    assert any("expected-quorum-votes is left out" in warning for warning in said.warnings)
    assert "expected-quorum-votes" not in text(shell)
    assert "batch-limit=3" in text(shell)


def test_modgroup_without_a_member_name_is_a_usage_error() -> None:
    with pytest.raises(Usage, match=r"before\|after"):
        Shell().run("configure modgroup apps add before cache")


def test_rename_changes_all_references() -> None:
    shell = Shell()
    shell.run("configure rename web www")
    assert "location web-prefers-node1 www 100: node1" in text(shell)


@pytest.mark.parametrize(
    ("selection", "found"),
    [
        ("web", ["web"]),
        ("web apps", ["web", "apps"]),
        ("w*", ["web", "web-prefers-node1"]),
        ("type:node", ["node1", "node2", "node3"]),
        ("type:group", ["apps"]),
        ("type:rsc_defaults", ["rsc-options:"]),
        ("related:cache", ["cache", "apps"]),
    ],
)
def test_show_selects(selection: str, found: list[str]) -> None:
    lines = [line for line in text(Shell(), f"configure show {selection}").splitlines() if not line.startswith("\t")]
    assert [line.split()[1] for line in lines] == found


@pytest.mark.parametrize("selection", ["webb", "type:grop", "related:nothing"])
def test_show_refuses_unknown_names(selection: str) -> None:
    with pytest.raises(Refused):
        Shell().run(f"configure show {selection}")


def test_show_xml() -> None:
    listing = Shell().run("configure show xml web")
    assert isinstance(listing, Listing)
    assert listing.language == "xml"
    assert '<primitive id="web"' in listing.text
    assert '<primitive id="cache"' not in listing.text


def test_show_changed_and_diff() -> None:
    shell = Shell()
    shell.enter("configure")
    said = shell.run("diff")
    assert isinstance(said, Message)
    shell.run("set web.port 81")
    assert text(shell, "show changed").startswith("primitive web")
    assert "-\tparams port=80" in text(shell, "diff")


def test_verify_counts_and_warns() -> None:
    shell = Shell()
    said = shell.run("configure verify")
    assert isinstance(said, Message)
    assert said.data["objects"] == 10
    shell.session.options.force = True
    shell.run("configure primitive more ocf:test:Web")
    shell.session.options.force = False
    with pytest.raises(Refused, match="missing-parameter"):
        shell.run("configure verify")


def test_an_older_objection_does_not_block_a_change() -> None:
    shell = Shell()
    shell.session.options.force = True
    shell.run("configure primitive more ocf:test:Web")
    shell.session.options.force = False
    shell.run("configure set web.port 81")
    assert "port=81" in text(shell, "configure show web")


def test_systemd_units_need_no_meta_data() -> None:
    shell = Shell()
    shell.run("configure primitive proxy systemd:nginx")
    assert "proxy" in ids(shell)
    with pytest.raises(Refused, match="unknown-agent"):
        shell.run("configure primitive other systemd:apache")


def test_erase_asks_and_keeps_nodes_and_properties() -> None:
    shell = Shell(answers=True)
    shell.run("configure erase")
    assert "Delete 5 objects? 4 of them are resources" in shell.questions[0]
    assert ids(shell) == ["node1", "node2", "node3", "cib-bootstrap-options", "rsc-options"]
    again = shell.run("configure erase")
    assert isinstance(again, Message)
    assert again.data["changed"] is False


def test_erase_does_not_promise_stops_that_need_the_devices_which_it_deletes() -> None:
    shell = Shell(answers=True)
    shell.run("configure primitive f stonith:fence_x params pcmk_host_list='node1 node2 node3' --force")
    shell.run("configure property stonith-enabled=true")
    shell.questions.clear()
    assert [one.resource for one in shell.run("configure erase --dry-run --force").changes] == ["f"]
    shell.run("configure erase --force")
    assert shell.questions[0].endswith("stopped, but only once fencing is off or has a device again.")


def test_erase_without_an_answer_changes_nothing() -> None:
    shell = Shell()
    before = shell.client.cib
    with pytest.raises(Refused, match="--yes"):
        shell.run("configure erase")
    assert shell.client.cib == before


@pytest.mark.parametrize("word", ["er", "del", "era"])
def test_destructive_commands_cannot_be_abbreviated(word: str) -> None:
    with pytest.raises(Usage, match="written in full"):
        Shell().run(f"configure {word} web")


@pytest.mark.parametrize("kind", ["property", "rsc_defaults", "op_defaults"])
def test_options_that_are_set_are_listed_first(kind: str) -> None:
    table = Shell().run(f"configure {kind}")
    assert isinstance(table, Table)
    froms = [row[2] for row in table.rows]
    assert froms == sorted(froms, reverse=True)
    assert all(row[3] for row in table.rows)
