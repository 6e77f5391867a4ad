"""Lines of pcs on a running cluster: hashell's own commands carry them out, and their names are said."""

from __future__ import annotations

import re

import pytest

from hashell.errors import Refused
from hashell.grammar.completion.complete import complete
from hashell.outcomes import Listing, Message
from hashelld.model.resource import Primitive, value_of
from tests.shell.memory import Shell


OWN = "hashell's own command: "


@pytest.mark.parametrize(
    ("line", "own"),
    [
        ("resource ban web node1", "resource ban web node1"),
        ("resource move web node2", "resource move web node2 --wait"),
        ("resource move-with-constraint web node2", "resource move web node2 --keep"),
        ("resource cleanup web node=node1", "resource cleanup web node1"),
        ("resource refresh", "resource refresh"),
        ("resource refresh node=node1", "resource refresh node1"),
        ("resource restart web", "resource restart web"),
        ("node standby node2", "node standby node2"),
        ("stonith fence node3", "node fence node3 --reboot --yes --wait"),
        ("stonith fence node3 --off", "node fence node3 --off --yes --wait"),
        ("cluster verify", "configure verify"),
        ("resource disable web", "resource stop web"),
        ("property set no-quorum-policy=ignore", "configure property no-quorum-policy=ignore"),
        ("resource meta web priority=3", "resource update web meta priority=3"),
        ("resource update web port=81", "resource update web port=81"),
        ("resource update web port= --force", "resource update web port="),
        ("resource delete apps --force", "resource delete cache queue apps"),
        ("constraint location cache prefers node1=5", "configure location location-cache-node1-5 cache 5: node1"),
    ],
)
def test_the_own_command_is_said(line: str, own: str):
    shell = Shell()
    found = shell.run(f"pcs {line}")
    assert isinstance(found, Message)
    assert f"{OWN}{own}" in found.notes


def test_the_own_commands_do_the_same():
    """A new resource, made by the commands that a line of pcs names."""
    by_pcs, by_own = Shell(), Shell()
    found = by_pcs.run("pcs resource create shop ocf:test:Web port=81 meta priority=3 --group g")
    assert isinstance(found, Message)
    for line in found.notes:
        by_own.run(line.removeprefix(OWN).strip())
    made, same = (shell.client.cib.find("shop") for shell in (by_pcs, by_own))
    assert isinstance(made, Primitive)
    assert isinstance(same, Primitive)
    assert (made.params, made.meta) == (same.params, same.meta)
    assert [(one.name, one.option("timeout")) for one in made.operations if one.interval_ms] == [
        (one.name, one.option("timeout")) for one in same.operations
    ]
    assert by_own.client.cib.find("g") == by_pcs.client.cib.find("g")
    assert len(found.notes) == 1
    assert found.notes[0].startswith(f"{OWN}resource create shop ocf:test:Web port=81 ")


def test_wait_waits_until_it_is_done():
    shell = Shell()
    shell.run("pcs resource disable web --wait=10")
    web = shell.client.cib.find("web")
    assert isinstance(web, Primitive)
    assert value_of(web.meta, "target-role") == "Stopped"
    assert not shell.session.options.wait


def test_status_has_the_known_form():
    shell = Shell()
    shell.run("resource meta web set priority 3")
    found = shell.run("pcs status")
    assert isinstance(found, Listing)
    assert found.text.startswith(f"Cluster name: {shell.client.status.cluster}\nCluster Summary:\n")
    assert re.search(r"  \* Last change:  \w{3} \w{3} .* \d{4} by \w+ via hashell on node1\n", found.text)
    assert "  * Online: [ node1 node2 node3 ]" in found.text
    assert "  * web\t(ocf:test:Web):\t Started node1" in found.text


@pytest.mark.parametrize(
    ("line", "told"),
    [
        ("resource move nosuch node1", "'nosuch' does not exist"),
        ("resource ban web nosuch", "Node 'nosuch' does not appear to exist"),
        ("resource enable web --off", "Specified option '--off' is not supported in this command"),
        ("-f cib.xml cluster stop --all", "Specified option '-f' is not supported"),
        ("resource cleanup web nodes=node1", "invalid option 'nodes', allowed options are: "),
        ("resource cleanup web node=node1 node=node2", "duplicate option 'node'"),
        ("acl enable now", "unexpected word 'now'"),
        ("resource group add g web --before a --before b", "--before can only be used once"),
        ("pcsd status", "Instead: "),
        ("resource nosuch", "there is no command 'pcs resource nosuch'"),
        ("nosuch", "there is no command 'pcs nosuch'"),
        ("-f /nosuch/cib.xml resource", "No such file"),
    ],
)
def test_refusals_say_what_to_do(line: str, told: str):
    with pytest.raises(Refused, match=told):
        Shell().run(f"pcs {line}")


@pytest.mark.parametrize(
    ("line", "word"),
    [
        ("pcs constr", "constraint"),
        ("pcs resource ba", "ban"),
        ("pcs resource ban w", "web"),
        ("pcs resource ban web node1 ", ""),
        ("pcs resource ban web node1 --p", "--promoted"),
        ("pcs resource ban web node1 --mon", ""),
        ("pcs resource create x ocf:test:W", "ocf:test:Web"),
        ("pcs constraint location web p", "prefers"),
        ("pcs constraint location web prefers node2 n", "node1"),
    ],
)
def test_completion(line: str, word: str):
    found = [one.text for one in complete(line, len(line), Shell().session)]
    assert word in found if word else not found
