"""`objects` in `configure show --json`."""

from __future__ import annotations

import json
from typing import get_args

import pytest

from hashell.configuration.selection import TYPES
from hashell.outcomes.objects import ObjectData
from hashell.session.options import Options
from hashell.views.as_json import to_json
from hashelld.cib.rights.reading import visible
from hashelld.cib.rights.rules import Account, rights_of
from tests.shell.data.schema import check_schema
from tests.shell.memory import Shell


EVERY_KIND = """\
node 1: node1 attributes rack=7 utilization cpu=8
node node2
rsc_template webs ocf:test:Web params port=80 op monitor interval=10s
primitive web @webs params $id=shared port=81 password=hunter22 \\
    params 5: rule #uname eq node2 port=82 \\
    meta target-role=Stopped \\
    op monitor interval=20s timeout=30s op_params depth=10
primitive twin ocf:test:Web params $id-ref=shared
primitive db ocf:test:Web params url=https://me:sesame99@host/
primitive power stonith:fence_x
primitive inner ocf:test:Web
group apps web twin
ms dbs db meta clone-max=2
bundle box podman image=x network control-port=3121 port-mapping port=80 internal-port=8080 \\
    storage storage-mapping source-dir=/a target-dir=/b primitive inner
tag shop apps dbs
location home apps +INFINITY: node1
location away dbs rule $role=Promoted -inf: not_defined rack or date lt 2020-01-01
colocation near 100: apps dbs:Promoted
order first Mandatory: dbs:promote apps:start symmetrical=false
order steps ( power box ) apps
rsc_ticket site ticketA: apps loss-policy=stop
property stonith-enabled=false
rsc_defaults resource-stickiness=100
op_defaults timeout=60s
fencing_topology node1: power
alert mail /bin/mail attributes smtp_password=letmein7 to root@example.org
role reads read xpath:/cib
acl_target alice reads
acl_group guests reads
"""
SECRETS = ("hunter22", "sesame99", "letmein7")


def show(*words: str, is_piped: bool = True) -> dict:
    shell = Shell(EVERY_KIND, options=Options(json=True, shows_secrets=is_piped))
    return json.loads(to_json(shell.run(" ".join(("configure show", *words)))))


def part(name: str, *fields: str) -> tuple:
    (found,) = show(name)["objects"]
    return tuple(found[field] for field in fields)


def test_every_kind_of_object_is_there_under_the_name_that_selects_it():
    shown = show()
    check_schema(shown)
    assert {one.__struct_config__.tag for one in get_args(ObjectData)} == set(TYPES)
    assert {one["type"] for one in shown["objects"]} == set(TYPES) - {"xml"}


def test_xml_without_a_statement_is_there(run, tmp_path):
    file = tmp_path / "odd.xml"
    file.write_text('<cib><configuration><resources/><odd id="o"/></configuration><status/></cib>')
    shown = json.loads(run("--cib", str(file), "--json", "configure", "show")[1])
    check_schema(shown)
    assert [(one["type"], one["xml"].strip()) for one in shown["objects"]] == [("xml", '<odd id="o"/>')]


@pytest.mark.parametrize("words", ["", "web", "type:order", "tag:shop", "related:apps", "w* and type:primitive", "z*"])
def test_the_objects_are_those_of_the_text(words):
    shown = show(words)
    assert "".join(f"{one['text']}\n" for one in shown["objects"]) == shown["text"]
    assert show(words, "xml")["objects"] == shown["objects"]


def test_a_primitive():
    assert part("web", "agent", "template", "parent") == ("ocf:test:Web", "webs", "apps")
    assert part("web", "params", "meta") == ({"port": "81", "password": "hunter22"}, {"target-role": "Stopped"})
    ((operation,),) = part("web", "operations")
    assert operation["options"] == {"interval": "20s", "timeout": "30s"}
    assert (operation["name"], operation["params"]) == ("monitor", {"depth": "10"})


def test_values_under_a_rule_stand_apart():
    ((found,),) = part("web", "conditional")
    assert (found["section"], found["score"], found["values"]) == ("params", "5", {"port": "82"})
    assert [(one["text"], one["conditions"][0]["value"]) for one in found["rules"]] == [
        ("rule #uname eq node2", "node2")
    ]


def test_references_are_followed():
    assert part("twin", "params") == part("web", "params")


def test_containers():
    assert part("apps", "members") == (["web", "twin"],)
    assert part("dbs", "type", "child", "is_promotable") == ("clone", "db", True)
    assert part("box", "child", "options", "ports") == (
        "inner",
        {"image": "x"},
        [{"id": "box-0", "port": "80", "internal-port": "8080"}],
    )


def test_constraints():
    assert part("home", "resource", "node", "score") == ("apps", "node1", "inf")
    ((rule,),) = part("away", "rules")
    assert (rule["score"], rule["role"], rule["operator"]) == ("-inf", "Promoted", "or")
    assert part("near", "score", "resource", "with_resource", "with_role") == ("100", "apps", "dbs", "Promoted")
    assert part("first", "first", "first_action", "then", "symmetrical") == ("dbs", "promote", "apps", False)
    assert [one["members"] for one in part("steps", "sets")[0]] == [["power", "box"], ["apps"]]


def test_nodes_and_properties():
    assert part("node1", "number", "attributes", "utilization") == ("1", {"rack": "7"}, {"cpu": "8"})
    assert part("type:property", "id", "values") == ("cib-bootstrap-options", {"stonith-enabled": "false"})


@pytest.mark.parametrize(
    ("words", "is_piped", "clear"),
    [
        ("", False, ()),
        ("xml", False, ()),
        ("twin", False, ()),
        ("", True, SECRETS),
        ("--show-secrets", False, SECRETS),
        ("obscure:*passw*", True, ("sesame99",)),
    ],
)
def test_secrets_are_masked_as_in_the_text(words, is_piped, clear):
    shown = show(words, is_piped=is_piped)
    for where in (shown["text"], json.dumps(shown["objects"])):
        assert tuple(secret for secret in SECRETS if secret in where) == clear


def test_other_listings_have_no_objects(run):
    assert "objects" not in json.loads(run("--json", "configure", "save", "-")[1])


def test_what_access_rights_hide_is_not_reached_by_a_reference():
    rights = "role some read xpath:/cib deny xpath:\"//primitive[@id='web']\"\nacl_target bob some\n"
    shell = Shell(EVERY_KIND + rights, options=Options(json=True))
    shell.client.cib = visible(shell.client.cib, rights_of(shell.client.cib, Account("bob", ())))
    shown = json.loads(to_json(shell.run("configure show type:primitive")))
    assert [one["id"] for one in shown["objects"]] == ["twin", "db", "power", "inner"]
    assert "hunter22" not in json.dumps(shown)
