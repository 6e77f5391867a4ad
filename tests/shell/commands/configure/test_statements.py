"""Statements as crmsh's users type them: any case, forced, and with constraints that follow their resources."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.errors import Refused
from hashell.outcomes import Listing, Message
from hashelld.model.resource import Group
from tests.shell.memory import Shell


def text(shell: Shell, line: str) -> str:
    listing = shell.run(line)
    assert isinstance(listing, Listing)
    return listing.text.replace(" \\\n\t", " ")


def said(shell: Shell, line: str) -> Message:
    outcome = shell.run(line)
    assert isinstance(outcome, Message)
    return outcome


def test_first_words_and_keywords_may_be_in_any_case() -> None:
    shell = Shell()
    shell.run("configure PRIMITIVE more ocf:test:Dummy META priority=1 OP monitor interval=10s")
    assert (
        text(shell, "configure show more") == "primitive more ocf:test:Dummy meta priority=1 op monitor interval=10s\n"
    )


def test_unreferenced_ids_are_shown_only_on_request() -> None:
    shell = Shell()
    shell.run("configure primitive more ocf:test:Dummy meta $id=more-meta priority=1")
    assert text(shell, "configure show more").startswith("primitive more ocf:test:Dummy meta priority=1 op ")
    assert "meta $id=more-meta priority=1" in text(shell, "configure show --ids more")


def test_sections_are_shown_in_the_order_in_which_they_were_written() -> None:
    shell = Shell()
    statement = "primitive more ocf:test:Web op monitor interval=10s meta priority=1 params port=80"
    shell.run(f"configure {statement}")
    assert text(shell, "configure show more") == f"{statement}\n"


def test_force_creates_a_group_without_its_unknown_members() -> None:
    shell = Shell()
    with pytest.raises(Refused, match="unknown-resource"):
        shell.run("configure group pair web wbe")
    shell.session.options.force = True
    outcome = said(shell, "configure group pair web wbe")
    assert any("pair is created without it" in warning for warning in outcome.warnings)
    pair = shell.client.cib.find("pair")
    assert isinstance(pair, Group)
    assert pair.members == ("web",)
    with pytest.raises(Refused, match="unknown-resource"):
        shell.run("configure clone copies wbe")


def test_constraints_of_a_resource_move_to_its_new_group() -> None:
    shell = Shell()
    outcome = said(shell, "configure group pair web")
    assert any("web-prefers-node1 now refers to" in warning for warning in outcome.warnings)
    assert text(shell, "configure show web-prefers-node1") == "location web-prefers-node1 pair 100: node1\n"
    with pytest.raises(Refused, match="pair is used by 'web-prefers-node1'"):
        shell.run("configure delete pair")
    shell.session.options.force = True
    shell.run("configure delete pair")
    assert text(shell, "configure show web-prefers-node1") == "location web-prefers-node1 web 100: node1\n"


@pytest.mark.parametrize(
    "statement",
    [
        "location late web rule date lt tomorrow",
        "order round web cache\norder back cache web",
        "tag both web nobody",
        "primitive more ocf:test:Dummy utilization cpu=many",
        "colocation roles inf: web:Promoted queue",
        "clone copies web meta promotable=true",
        "property no-quorum-policy=suicide",
    ],
)
def test_statements_with_objections_have_to_be_forced(statement: str) -> None:
    shell = Shell()
    shell.enter("configure")
    for one in statement.split("\n"):
        shell.run(one)
    with pytest.raises(Refused, match="Use --force"):
        shell.run("commit")
    shell.run("commit --force")


def test_update_writes_an_object_anew() -> None:
    shell = Shell()
    shell.run("configure update primitive web ocf:test:Web params port=81 op monitor interval=11s timeout=20s")
    assert "port=81" in text(shell, "configure show web")
    shell.run("configure update group apps queue --yes")
    assert text(shell, "configure show apps") == "group apps queue\n"
    shell.run("configure update primitive more ocf:test:Dummy")
    assert text(shell, "configure show more") == "primitive more ocf:test:Dummy op monitor interval=10s timeout=20s\n"
    with pytest.raises(Refused, match="did you mean 'primitive'"):
        shell.run("configure update primitiv web ocf:test:Web")


def test_update_keeps_comments(tmp_path: Path) -> None:
    shell = Shell()
    file = tmp_path / "queue.crm"
    file.write_text("# Orders wait here.\nprimitive queue ocf:test:Dummy op monitor interval=10s\n")
    shell.run(f"configure load update {file}")
    shell.run("configure update primitive queue ocf:test:Dummy op monitor interval=20s")
    shown = text(shell, "configure show queue")
    assert shown.startswith("# Orders wait here.\nprimitive queue ")
    assert "interval=20s" in shown


def test_update_keeps_a_secret_that_is_shown_as_stars() -> None:
    shell = Shell()
    shell.session.options.force = True  # The agent has no such parameters.
    shell.run("configure primitive db ocf:test:Dummy params password=hunter2 port=1")
    shell.run('configure update primitive db ocf:test:Dummy params password="******" port=2')
    shown = text(shell, "configure show db --show-secrets")
    assert "password=hunter2" in shown
    assert "port=2" in shown
    with pytest.raises(Refused, match="masked with stars"):
        shell.run('configure update primitive other ocf:test:Dummy params password="******"')
