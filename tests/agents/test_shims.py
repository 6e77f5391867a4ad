"""The Pacemaker commands that agents call. The command lines come from Debian's agents."""

from __future__ import annotations

import pytest

from hashelld.agents.shims.parse import understand
from hashelld.agents.shims.requests import Ban, Fact, FixedAnswer, ForShell, Get, Place, Set, Slot, Style, Tell


def slot(place: Place, name: str, owner: str = "") -> Slot:
    return Slot(place=place, name=name, owner=owner)


SCORE = slot(Place.STATUS, "master-db")


@pytest.mark.parametrize(
    ("line", "wish"),
    [
        ("crm_attribute --promotion -v 10", Set(slot=SCORE, value="10")),
        ("crm_attribute -p -v -INFINITY", Set(slot=SCORE, value="-INFINITY")),
        ("crm_attribute --promotion -D", Set(slot=SCORE, value=None)),
        ("crm_attribute -p -G -N n2", Get(slot=slot(Place.STATUS, "master-db", "n2"), style=Style.SCOPED)),
        ("crm_attribute -p -N n2 -v 100", Set(slot=slot(Place.STATUS, "master-db", "n2"), value="100")),
        ("crm_attribute --promotion=other -v 1", Set(slot=slot(Place.STATUS, "master-other"), value="1")),
        ("crm_attribute -p -l forever -v 1", Set(slot=slot(Place.NODES, "master-db"), value="1")),
        ("crm_master -l reboot -v 5", Set(slot=SCORE, value="5")),
        ("crm_master -Q -l reboot -v 100", Set(slot=SCORE, value="100")),
        ("crm_master -N n2 -l reboot -G --quiet", Get(slot=slot(Place.STATUS, "master-db", "n2"), style=Style.PLAIN)),
        ("crm_master -l reboot -D", Set(slot=SCORE, value=None)),
        ("crm_master -r web -v 5", Set(slot=slot(Place.NODES, "master-web"), value="5")),
    ],
)
def test_promotion_scores(line, wish):
    assert understand(tuple(line.split()), "db") == wish


@pytest.mark.parametrize(
    ("line", "wish"),
    [
        (
            "crm_attribute -N n1 -l reboot --name db-status -v PRI",
            Set(slot=slot(Place.STATUS, "db-status", "n1"), value="PRI"),
        ),
        (
            "crm_attribute -l forever -N n1 -n db-data-status -G -q",
            Get(slot=slot(Place.NODES, "db-data-status", "n1"), style=Style.PLAIN),
        ),
        (
            "crm_attribute -N n1 -l reboot --name db-bootstrap --quiet",
            Get(slot=slot(Place.STATUS, "db-bootstrap", "n1"), style=Style.PLAIN),
        ),
        (
            "crm_attribute --type crm_config --name db_REPL_INFO -s mysql_replication -v n1|log|4",
            Set(slot=slot(Place.CRM_CONFIG, "db_REPL_INFO", "mysql_replication"), value="n1|log|4"),
        ),
        (
            "crm_attribute --type=crm_config --name=stonith-enabled --query --quiet --default=true",
            Get(slot=slot(Place.CRM_CONFIG, "stonith-enabled"), style=Style.PLAIN, default="true"),
        ),
        (
            "crm_attribute --quiet -t nodes --node n1 -z -n cpu",
            Get(slot=slot(Place.NODE_UTILIZATION, "cpu", "n1"), style=Style.PLAIN),
        ),
        (
            "crm_attribute -t nodes --node n1 -z -n cpu -v 8",
            Set(slot=slot(Place.NODE_UTILIZATION, "cpu", "n1"), value="8"),
        ),
        ("crm_attribute -n x -v 1", Set(slot=slot(Place.CRM_CONFIG, "x"), value="1")),
        ("crm_attribute -N n1 -n x -v 1", Set(slot=slot(Place.NODES, "x", "n1"), value="1")),
        ("crm_attribute -t status -N n1 -nx -v1", Set(slot=slot(Place.STATUS, "x", "n1"), value="1")),
        ("crm_attribute -n x -G -t reboot -q", Get(slot=slot(Place.STATUS, "x"), style=Style.PLAIN)),
    ],
)
def test_attributes(line, wish):
    assert understand(tuple(line.split()), "db") == wish


@pytest.mark.parametrize(
    ("line", "wish"),
    [
        ("attrd_updater -n pingd -B 1000 -d 5s", Set(slot=slot(Place.STATUS, "pingd"), value="1000", delay_ms=5_000)),
        ("attrd_updater -n pingd -v 1000 -d 5", Set(slot=slot(Place.STATUS, "pingd"), value="1000", delay_ms=5_000)),
        ("attrd_updater -D -n pingd -d 5s", Set(slot=slot(Place.STATUS, "pingd"), value=None)),
        (
            "attrd_updater -p -n db-gtid -U 0-1-2",
            Set(slot=slot(Place.STATUS, "db-gtid"), value="0-1-2", is_private=True),
        ),
        ("attrd_updater -n x -N localhost", Get(slot=slot(Place.STATUS, "x"), style=Style.QUOTED)),
        ("attrd_updater -n opa -Q", Get(slot=slot(Place.STATUS, "opa"), style=Style.QUOTED)),
        ("attrd_updater -p -N n2 -n x -Q", Get(slot=slot(Place.STATUS, "x", "n2"), style=Style.QUOTED)),
        ("attrd_updater --query -n x -A", Get(slot=slot(Place.STATUS, "x"), style=Style.QUOTED, is_everywhere=True)),
        ("attrd_updater -S status -n free -B 3 -d 0", Set(slot=slot(Place.STATUS, "free"), value="3")),
        ("attrd_updater -R", FixedAnswer()),
        ("crm_node -n", Tell(Fact.NAME)),
        ("crm_node --list", Tell(Fact.LIST)),
        ("crm_node -l -p", Tell(Fact.MEMBERS)),
        ("crm_node -q", Tell(Fact.QUORUM)),
        ("crm_node -i", Tell(Fact.NUMBER)),
        ("crm_node -N 2", Tell(Fact.NAME_OF, "2")),
        ("crm_resource -Q -r vm -z -g cpu", Get(slot=slot(Place.UTILIZATION, "cpu", "vm"), style=Style.PLAIN)),
        ("crm_resource -r vm -z -p cpu -v 2", Set(slot=slot(Place.UTILIZATION, "cpu", "vm"), value="2")),
        (
            "crm_resource --resource=vm --utilization --delete-parameter=cpu",
            Set(slot=slot(Place.UTILIZATION, "cpu", "vm"), value=None),
        ),
        ("crm_resource -m -g target-role", Get(slot=slot(Place.META, "target-role", "db"), style=Style.PLAIN)),
        ("crm_resource -B -r db -N n1 -Q", Ban("db", "n1")),
    ],
)
def test_other_commands(line, wish):
    assert understand(tuple(line.split()), "db") == wish


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("", "does not have this command"),
        ("crm_shadow -l", "does not have this command"),
        ("crm_attribute --bogus", "Unknown option --bogus"),
        ("crm_attribute -n", "Missing argument for -n"),
        ("crm_attribute -G", "no attribute given"),
        ("crm_attribute -n x -l month -v 1", "not a lifetime"),
        ("crm_attribute -n x -t acls -v 1", "may not change the section"),
        ("crm_attribute --quiet=yes -n x", "takes no value"),
        ("crm_master -l month -v 1", "not a lifetime"),
        ("attrd_updater -Q", "requires --name"),
        ("attrd_updater -n x -U 1 -d soon", "not a duration"),
        ("corosync-cmapctl -s totem.token u32 1", "-s is not offered"),
        ("crm_attribute -z -l reboot -n cpu -v 1", "utilization is a permanent value"),
        ("crm_node", "Must specify a command"),
        ("crm_resource -r vm -p cpu", "supply a value"),
        ("crm_resource -r vm -g cpu stray", "Unexpected argument 'stray'"),
        ("crm_resource -r vm", "--resource is not carried out"),
        ("crm_resource -r vm -C -W", "different commands"),
        ("crm_resource -r vm -p cpu -v 1 -N n2", "--node is not carried out with --set-parameter"),
    ],
)
def test_invalid_command_lines_are_usage_errors(line, message):
    said = understand(tuple(line.split()), "db")
    assert isinstance(said, FixedAnswer)
    assert (said.code, said.out) == (64, "")
    assert message in said.err


def test_a_promotion_score_needs_a_resource():
    for line in ("crm_attribute -p -v 1", "crm_master -v 1"):
        said = understand(tuple(line.split()))
        assert isinstance(said, FixedAnswer)
        assert said.code == 64


@pytest.mark.parametrize("line", ["crm_attribute --version", "crm_node -$"])
def test_versions(line):
    said = understand(tuple(line.split()))
    assert isinstance(said, FixedAnswer)
    assert said.out.startswith("Pacemaker 2.")


def test_help_is_not_an_error():
    said = understand(("attrd_updater", "--help"))
    assert isinstance(said, FixedAnswer)
    assert (said.code, said.err) == (0, "")


def test_surplus_words_are_ignored_only_for_agents():
    """SAPHanaSR-angi sends empty ones."""
    wanted = Get(slot=SCORE, style=Style.PLAIN)
    assert understand(("crm_attribute", "", "", "-G", "-q", "--promotion=db")) == wanted
    assert understand(("crm_attribute", "stray", "-G", "-q", "--promotion"), "db") == wanted
    refused = FixedAnswer(64, err="crm_attribute: Unexpected argument 'b'\n")
    assert understand(("crm_attribute", "-n", "x", "-v", "a", "b")) == refused


@pytest.mark.parametrize("line", ["crm_resource -W -r db", "crm_resource --list-operations -N n1", "crm_resource -C"])
def test_questions_about_the_whole_cluster_are_left_to_the_shell(line):
    assert understand(tuple(line.split()), "db") == ForShell()
