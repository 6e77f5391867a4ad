"""`describe`: what Enter shows in `mon`, as a command."""

from __future__ import annotations

import json

import pytest

from hashell.errors import Refused, Usage
from hashell.grammar.completion.complete import complete
from hashell.main import main
from hashell.terminal.mon.lines import result_of
from hashell.terminal.mon.panes import description_of, lines_of
from hashell.views.render import render, written
from hashell.views.rows import rows_of
from hashell.views.theme import Theme
from tests.shell.memory import Shell


CLUSTER = """
node node1
node node2
primitive web ocf:hashell:Dummy params password=hunter2x
primitive db ocf:hashell:Dummy
primitive cache ocf:hashell:Dummy
group apps db
group inner cache
clone caches inner
location web-home web 50: node1
property stonith-enabled=false
"""


def test_it_prints_what_enter_shows_on_every_row_of_mon():
    shell, theme = Shell(CLUSTER), Theme(width=80, has_colour=True)
    shell.session.options.shows_secrets = False
    report = shell.run("status")
    items = [row.item for row in rows_of(report, theme) if row.item]
    assert {"node1", "web", "apps", "caches", "cache"} <= {item.name for item in items}
    for item in items:
        pane = description_of(item)
        pane.results = tuple(result_of(shell.session, line) for line in pane.lines)
        assert render(shell.run(f"describe {item.name}"), theme) == lines_of(pane, report, theme)


@pytest.mark.parametrize(
    ("words", "kind", "name", "told"),
    [
        ("web", "resource", "web", "primitive web"),
        ("resource apps", "resource", "apps", "group apps"),
        ("inner", "resource", "inner", "group inner"),
        ("cache:1", "resource", "cache", "resource why cache"),
        ("node node1", "node", "node1", "If it were lost"),
        ("web-home", "object", "web-home", "location web-home"),
        ("cib-bootstrap-options", "object", "cib-bootstrap-options", "stonith-enabled=false"),
    ],
)
def test_every_kind_of_name_is_described(words, kind, name, told):
    found = Shell(CLUSTER).run(f"describe {words}")
    body = json.loads(written(found, Theme(), as_json=True))
    assert (body["type"], body["kind"], body["name"]) == ("description", kind, name)
    assert bool(body["instances"]) == (kind != "object")
    assert all(one["answer"]["type"] and not one["error"] for one in body["sections"])
    assert told in written(found, Theme())


@pytest.mark.parametrize(
    ("words", "told"),
    [
        ("wbe", "did you mean 'web'"),
        ("node web", "no node 'web'"),
        ("web db", "one name"),
        ("''", "see: status"),
        ("", "needs"),
    ],
)
def test_wrong_names_are_refused(words, told):
    with pytest.raises(Usage, match=told):
        Shell(CLUSTER).run(f"describe {words}")


def test_a_draft_is_neither_described_nor_committed():
    shell = Shell(CLUSTER)
    shell.enter("configure")
    shell.run("primitive new ocf:hashell:Dummy")
    before = shell.run("diff")
    assert not any(one.error for name in ("node1", "web") for one in shell.run(f"describe {name}").sections)
    with pytest.raises(Refused, match="only in the draft"):
        shell.run("describe new")
    assert shell.run("diff") == before


@pytest.mark.parametrize("options", [(), ("--json",), ("--show-secrets",)])
@pytest.mark.parametrize("name", ["web", "web-home"])
def test_a_file_is_described_and_secrets_are_masked_also_in_a_pipe(name, options, tmp_path, capsys):
    (tmp_path / "a.crm").write_text(CLUSTER)
    assert main(["--cib", str(tmp_path / "a.crm"), *options, "describe", name]) == 0
    out = capsys.readouterr().out
    assert "password=" in out
    assert ("hunter2x" in out) == ("--show-secrets" in options)


def test_tab_offers_resources_then_nodes_then_the_rest():
    session = Shell(CLUSTER).session
    names = [one.text for one in complete("describe ", 9, session)]
    assert names.index("web") < names.index("node1") < names.index("web-home")
    assert all(one.text.startswith("node") for one in complete("describe node ", 14, session))
