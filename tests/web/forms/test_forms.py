"""The forms on the real server, before a cluster in memory."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator

import pytest

from hashell.cluster.recipes.catalog import web_recipes
from hashell.cluster.recipes.recipe import read_recipe
from hashell.errors import Refused
from hashell.grammar.words import join
from hashell.language.format import format_cib
from hashell.session.session import Session
from hashell.web import actions
from hashell.web.forms.addresses import address_of
from hashell.web.forms.operations import advised_operations
from hashell.web.forms.recipes import secret_parameters
from hashell.web.forms.submission import check_texts
from hashell.web.pages.markup import path
from hashelld.model.agents.metadata import Metadata, Parameter
from hashelld.model.resource import Agent, Primitive, value_of
from tests.shell.memory import WEB, MemoryClient, Pacemaker, TestAgents
from tests.web.forms.filling import Filling
from tests.web.pages.scene import Reader
from tests.web.server.site import Cluster, Site


SECRET = "Xy7-stored!"
CONFIGURATION = f"""{WEB}
primitive spare ocf:test:Dummy
primitive ping ocf:test:Dummy
clone pings ping meta clone-max=2
primitive pdu stonith:fence_test params ip=10.0.0.8 password={SECRET} pcmk_host_list="node1 node2 node3"
primitive bmc stonith:fence_test params ip="https://ha:{SECRET}@bmc/" password=secret:bmc pcmk_host_list=node1
fencing_topology node1: bmc pdu pattern:node[23] pdu
# Written by hand.
primitive odd ocf:test:Web description=$'two\\nlines' params $id=night rule date spec hours=0-5 port=81 \\
    params port=82 page=" padded " meta is-managed=YES owner=anna utilization cpu=1 \\
    op monitor interval=5s start-delay=1s timeout=20s op_params OCF_CHECK_LEVEL=10
rsc_template model ocf:test:Web params port=83
primitive made @model
location by-rule odd rule $id=in-rack 50: rack eq b
location by-secret odd rule 5: db_password eq ordinary
location by-pattern /^odd/ 5: node2
colocation near 10: odd web
order chain Optional: odd ( web made )
op_defaults other-set: timeout=30s
"""
NEW_WEB = "/add/resource/ocf:test:Web"
OPERATIONS = "op monitor interval=10s op start timeout=20s"
"""The monitor keeps the timeout of op_defaults, which is longer than the advised one."""


class Agents(TestAgents):
    """Also a fencing agent, and those of the simple recipes."""

    def metadata(self, agent: Agent | str) -> Metadata | None:
        names = {
            "stonith:fence_test": ("ip", "password"),
            "ocf:hashell:Address": ("ip", "cidr_netmask"),
            "ocf:heartbeat:IPaddr2": ("ip", "cidr_netmask"),
        }.get(str(agent), ())
        parameters = tuple(Parameter(name=name, required=name == "ip") for name in names)
        return Metadata(agent=str(agent), parameters=parameters) if names else super().metadata(agent)


@pytest.fixture
def site() -> Iterator[Site]:
    with Site(Cluster(CONFIGURATION), agents=Agents()) as made:
        yield made


def elsewhere(cluster: Cluster, *lines: str) -> None:
    done = actions.run(cluster, lines, agents=Agents()).result
    assert done.is_done, done.text


def lines_of(command: str) -> list[str]:
    """What hashell gets if the command is pasted into a shell."""
    script = f"""hashell() {{ if [ "$1" = -f ]; then cat; else printf '%s\\0' "$@"; fi; }}\n{command}"""
    out = subprocess.run(["sh", "-c", script], capture_output=True, text=True, check=True).stdout
    return [join(out.split("\0")[:-1])] if "\0" in out else [f"configure {one}" for one in out.splitlines()[1:-1]]


@pytest.mark.gate
@pytest.mark.parametrize(
    ("address", "answers", "command"),
    [
        (
            NEW_WEB,
            {"id": "shop", "params.port": " 8080 "},
            f"primitive shop ocf:test:Web params port=8080 {OPERATIONS}",
        ),
        (NEW_WEB, {"id": "shop", "params.port": "1", "container": "in the group apps"}, "modgroup apps add shop"),
        (NEW_WEB, {"id": "shop", "params.port": "1", "container": "as a clone"}, "clone shop-clone shop"),
        (NEW_WEB, {"id": "shop", "force": "yes"}, f"primitive shop ocf:test:Web {OPERATIONS} --force"),
        ("/add/resource/systemd:nginx", {"id": "proxy"}, "systemd:nginx op monitor interval=20s"),
        ("/add/resource/stonith:fence_test", {"id": "ups", "params.ip": "ups"}, "ip=ups op monitor interval=60s"),
        (
            "/add/recipe/virtual-ip",
            {"value.id": "v", "value.ip": "192.0.2.9"},
            "script run virtual-ip id=v ip=192.0.2.9",
        ),
        ("/add/group", {"id": "g", "member.1.resource": "web", "member.2.resource": "spare"}, "group g web spare"),
        ("/add/clone", {"child": "spare", "option.clone-max": "2"}, "clone spare-clone spare meta clone-max=2"),
        ("/add/location/apps", {"node": "node2"}, "location apps-prefers-node2 apps 100: node2"),
        ("/add/location/apps", {"node": "node2", "score": "-INFINITY"}, "location apps-avoids-node2 apps -inf: node2"),
        ("/add/location/apps", {"rule.1.text": "5: #uname eq node1"}, "apps rule 5: '#uname' eq node1"),
        ("/add/location/apps", {"rule.1.text": "5: a eq 1 and ( b eq 2 or c eq 3 )"}, "a eq 1 and '(' b eq 2"),
        ("/add/location/apps", {"score": "-5", "rule.1.text": "rack eq b"}, "apps rule -5: rack eq b"),
        ("/add/colocation", {"resource": "apps", "with": "web"}, "colocation apps-with-web inf: apps web"),
        ("/add/order/web", {"first": "apps", "option.symmetrical": "false"}, "Mandatory: apps web symmetrical=false"),
        ("/edit/web", {"params.port": "8080"}, "configure set web.params.port 8080"),
        ("/edit/web", {"operation.1.timeout": "30s"}, "configure set web.monitor.timeout 30s"),
        ("/edit/web", {"option.priority": "-5"}, "update primitive web ocf:test:Web params port=80 meta priority=-5"),
        ("/edit/web", {"operation.2.name": "stop", "operation.2.timeout": "1min"}, "op stop timeout=1min"),
        ("/edit/made", {"params.port": "84"}, "configure set made.params.port 84"),
        ("/edit/model", {"params.port": "84"}, "configure set model.params.port 84"),
        ("/edit/pings", {"option.clone-max": ""}, "configure unset pings.meta.clone-max"),
        ("/edit/pdu", {"params.ip": "a", "description": "b"}, 'ip=a password="******"'),
        ("/edit/odd", {"params.page": "a", "option.owner": "b"}, "description=$'two\\nlines'"),
        ("/edit/apps", {"member.1.resource": "", "member.3.resource": "cache"}, "update group apps queue cache"),
        ("/edit/web-prefers-node1", {"score": "7"}, "update location web-prefers-node1 web 7: node1"),
        ("/edit/by-rule", {"rule.1.text": "9: rack eq c"}, "rule '$id=in-rack' 9: rack eq c"),
        ("/edit/by-pattern", {"node": "node3"}, "by-pattern '/^odd/' 5: node3"),
        ("/edit/near", {"score": "-10"}, "update colocation near -10: odd web"),
        ("/edit/chain", {"kind": "Mandatory"}, "update order chain Mandatory: odd '(' web made ')'"),
        ("/settings/property", {"option.no-quorum-policy": "freeze"}, "configure property no-quorum-policy=freeze"),
        ("/settings/rsc_defaults", {"option.resource-stickiness": "", "option.priority": "1"}, "-resource-stickiness"),
        ("/settings/op_defaults", {"option.timeout": "40s"}, "configure op_defaults other-set: timeout=40s"),
        ("/settings/fencing-levels", {"level.4.target": "node1", "level.4.devices": "bmc, pdu"}, "bmc pdu bmc,pdu"),
    ],
)
def test_a_form_does_what_its_command_does_in_a_shell(
    site: Site, address: str, answers: dict[str, str], command: str
) -> None:
    form, before = Filling(site.browser(), address, answers), site.cluster.serial
    assert form.errors() == {}
    shown = form.command()
    assert command in shown
    form.save()
    assert site.cluster.serial == before + 1
    other = Cluster(CONFIGURATION)
    elsewhere(other, *lines_of(shown))
    assert format_cib(site.cluster.cib) == format_cib(other.cib)
    assert SECRET not in form.seen


@pytest.mark.gate
@pytest.mark.parametrize(
    ("address", "key", "answer", "told"),
    [
        (NEW_WEB, "id", "", "required"),
        (NEW_WEB, "id", "a params port=1", "Begin with a letter"),
        (NEW_WEB, "id", "apps", "The group apps exists already"),
        (NEW_WEB, "params.port", "", "required"),
        (NEW_WEB, "params.port", "eighty", "expects a whole number"),
        (NEW_WEB, "params.page", "a\nconfigure erase", "invisible character"),
        ("/add/resource/ocf:hashell:Address", "params.ip", "10.0.0.300", "10.0.0.300"),
        ("/add/recipe/virtual-ip", "value.id", "web", "already exists"),
        ("/add/recipe/virtual-ip", "value.id", "a b", "not a valid"),
        ("/add/group", "member.1.resource", "cache", "not available"),
        ("/add/group", "member.1.resource", "", "at least one member"),
        ("/add/location/web", "node", "", "Choose a node, or write a rule"),
        ("/add/location/web", "score", "high", "whole number"),
        ("/add/location/web", "rule.1.text", "5: rack is b", "is"),
        ("/add/location/web", "rule.1.text", "5: rack eq 'b", "quot"),
        ("/edit/by-rule", "score", "7", "its own score"),
        ("/edit/by-rule", "node", "node1", "not both"),
        ("/edit/web", "operation.1.interval", "often", "a time such as"),
        ("/edit/web", "operation.1.name", "", "or remove the row"),
        ("/edit/apps", "member.3.resource", "cache", "a member already"),
        ("/edit/bmc", "params.ip", "https://ha:******@other/", "type the secret again"),
        ("/settings/property", "option.stonith-timeout", "soon", "a time such as"),
        ("/settings/fencing-levels", "level.1.devices", "web", "no fencing device web"),
        ("/settings/fencing-levels", "level.1.target", "node9", "Name a node"),
        ("/settings/fencing-levels", "level.1.index", "first", "a number"),
    ],
)
def test_a_mistake_is_told_at_its_field(site: Site, address: str, key: str, answer: str, told: str) -> None:
    form, before = Filling(site.browser(), address, {key: answer}), site.cluster.serial
    assert told in form.errors()[key]
    assert (form.command(), form.run()[:8], site.cluster.serial) == ("", "Not done", before)


def test_a_warning_is_told_at_its_field_and_prevents_nothing(site: Site) -> None:
    form = Filling(site.browser(), "/edit/web", {"operation.1.timeout": "10s"})
    [remark] = form.send("check").json["remarks"]
    assert (remark["field"], remark["is_error"]) == ("operation.1.timeout", False)
    form.save()


@pytest.mark.gate
def test_a_form_that_is_sent_as_it_came_commits_nothing(site: Site) -> None:
    browser, before = site.browser(), site.cluster.serial
    addresses = {path(*found) for one in site.cluster.cib.objects if (found := address_of(one))}
    assert len(addresses) == len(site.cluster.cib.objects) - len(site.cluster.cib.nodes)
    assert addresses <= set(Reader(browser.get("/configuration").text).links)
    for address in addresses:
        form = Filling(browser, address)
        assert "Nothing to change" in form.preview(), address
        assert "Nothing to change" in form.run(), address
    assert site.cluster.serial == before


def test_an_empty_field_shows_the_value_that_applies(site: Site) -> None:
    page = Filling(site.browser(), "/edit/made").seen
    hints = {name: hint for hint, name in re.findall(r'placeholder="([^"]*)"[^>]* name="([^"]*)"', page)}
    names = ("params.port", "params.page", "option.resource-stickiness", "operation.1.timeout")
    assert [hints[name] for name in names] == ["83", "index.html", "10", "30s"]


def test_what_a_form_has_no_field_for_stays(site: Site) -> None:
    before = format_cib(site.cluster.cib)
    form = Filling(site.browser(), "/edit/odd", {"option.owner": "ben", "operation.1.interval": "6s"})
    assert "params.port" not in form.fields
    assert "(port) stay as they are" in form.seen
    form.save()
    assert format_cib(site.cluster.cib) == before.replace("=anna", "=ben").replace("interval=5s", "interval=6s")


@pytest.mark.gate
@pytest.mark.parametrize("more", [{}, {"description": "x"}])
@pytest.mark.parametrize(
    "text", ["a b", "$HOME `id` !x", 'it\'s "so" \\', "--force", "x; y | z > f", "<b>#ü", "op", "$'a'"]
)
def test_a_value_stays_text(site: Site, text: str, more: dict[str, str]) -> None:
    form = Filling(site.browser(), "/edit/web", {"params.page": text, **more})
    other = Cluster(CONFIGURATION)
    elsewhere(other, *lines_of(form.command()))
    form.save()
    assert {value_of(one.cib.find("web").params, "page") for one in (site.cluster, other)} == {text}
    assert Filling(form.browser, "/edit/web").fields["params.page"] == text


@pytest.mark.gate
@pytest.mark.parametrize("more", [{}, {"description": "x"}])
@pytest.mark.parametrize("typed", ["zebra", " zebra 'and\" zebra\\ ", "-zebra", "$zebra=#1"])
def test_a_typed_secret_is_stored_and_never_sent_back(site: Site, typed: str, more: dict[str, str]) -> None:
    form = Filling(site.browser(), "/edit/pdu", {"params.password": typed, **more})
    assert "******" in form.command()
    form.save()
    assert value_of(site.cluster.cib.find("pdu").params, "password") == typed
    seen = form.seen + Filling(form.browser, "/edit/pdu").seen + form.browser.get("/history").text
    assert "zebra" not in seen
    assert SECRET not in seen


@pytest.mark.parametrize("answers", [{"role": "Started"}, {"rule.1.text": "6: db_password eq ******"}])
def test_a_secret_in_a_rule_is_kept_and_not_shown(site: Site, answers: dict[str, str]) -> None:
    form = Filling(site.browser(), "/edit/by-secret", answers)
    form.command()
    form.save()
    assert "ordinary" not in form.seen + form.browser.get("/history").text
    assert "db_password eq ordinary" in format_cib(site.cluster.cib)


def test_a_recipe_may_give_a_password_any_name() -> None:
    text = "#: A device\n#: host: where\n#: word: what\nprimitive d stonith:fence_test ip={host} password={word}"
    assert secret_parameters(read_recipe("own", text), {"host": "HOST", "word": "WORD"}) == {"word"}


def test_a_secret_is_removed_only_by_its_checkbox(site: Site) -> None:
    browser = site.browser()
    Filling(browser, "/edit/pdu", {"params.ip": "other", "params.password": ""}).save()
    assert value_of(site.cluster.cib.find("pdu").params, "password") == SECRET
    Filling(browser, "/edit/pdu", {"remove.params.password": "on"}).save()
    assert value_of(site.cluster.cib.find("pdu").params, "password") is None


@pytest.mark.gate
@pytest.mark.parametrize("was_previewed", [False, True])
@pytest.mark.parametrize(
    ("address", "answers", "theirs", "told"),
    [
        ("/edit/web", {"params.page": "a"}, "configure set web.port 81", "adam on node1 has changed web"),
        ("/edit/pdu", {"params.password": "mine"}, "configure set pdu.password theirs", "has changed pdu since"),
        ("/edit/spare", {"description": "a"}, "configure delete spare", "deleted or renamed"),
        ("/add/clone", {"id": "c", "child": "web"}, "configure clone c spare", "exists already"),
        ("/settings/property", {"option.batch-limit": "5"}, "configure property batch-limit=6", "since you opened"),
        ("/settings/fencing-levels", {"level.2.index": "3"}, "configure delete fencing_topology", "since you opened"),
    ],
)
def test_the_change_of_another_administrator_is_not_overwritten(
    site: Site, address: str, answers: dict[str, str], theirs: str, told: str, *, was_previewed: bool
) -> None:
    form = Filling(site.browser(), address, answers)
    assert not was_previewed or "The cluster would" in form.preview()
    elsewhere(site.cluster, theirs)
    before = site.cluster.cib
    for text in (" ".join(form.errors().values()), form.preview(), form.run()):
        assert told in text
    assert site.cluster.cib == before


def test_a_change_of_something_else_is_no_conflict(site: Site) -> None:
    form = Filling(site.browser(), "/settings/property", {"option.batch-limit": "5"})
    elsewhere(site.cluster, "configure property last-lrm-refresh=1", "configure set web.port 81")
    form.save()


def test_a_user_who_may_only_read_gets_no_form(site: Site) -> None:
    form, before = Filling(site.browser(), "/edit/web", {"params.port": "81"}), site.cluster.serial
    site.cluster.may_change = False
    assert all("read-only access" in text for text in (form.errors()[""], form.preview(), form.run()))
    assert site.cluster.serial == before
    assert {form.browser.get(one).status for one in ("/add", "/add/resource", NEW_WEB, "/edit/web")} == {403}
    for address in ("/configuration", "/resource/web"):
        links = Reader(form.browser.get(address).text).links
        assert not [one for one in links if one.startswith(("/add", "/edit", "/settings"))]


@pytest.mark.parametrize("step", ["check", "question", "run"])
def test_a_form_of_another_site_is_refused(site: Site, step: str) -> None:
    form = Filling(site.browser(), "/edit/web", {"params.port": "81"})
    assert form.browser.post(f"/form/{step}", _xsrf="guessed", **form.fields).status == 403
    assert form.browser.post(f"/form/{step}", {"Origin": "http://other.example"}, **form.fields).status == 403


@pytest.mark.gate
def test_every_link_to_a_form_opens(site: Site) -> None:
    browser = site.browser()
    pages = ("/add", "/add/resource", "/add/resource?q=systemd:vpn@office", "/resource/web")
    links = {
        one for page in pages for one in Reader(browser.get(page).text).links if one.startswith(("/a", "/e", "/se"))
    }
    assert links > {"/add/resource/systemd%3Avpn%40office", *(f"/add/recipe/{name}" for name in web_recipes())}
    for address in links - {"/add", "/add/resource", "/add/device"}:
        assert Filling(browser, address).run().startswith("Not done"), address


def test_an_address_that_names_nothing_is_not_found(site: Site) -> None:
    browser = site.browser()
    names = (
        "add/x",
        "add/colocation/web%20--force",
        "add/recipe/..%2Fx",
        "add/resource/ocf:a:b",
        "add/resource/lsb:..%2Fx",
        "edit/node1",
        "settings/x",
    )
    assert {browser.get(f"/{name}").status for name in names} == {404}


@pytest.mark.parametrize(
    ("name", "commands"),
    [
        ("spare", ["configure delete spare"]),
        ("web", ["configure delete web --cascade"]),
        ("apps", ["configure ungroup apps", "configure delete apps cache queue"]),
        ("pings", ["configure delete pings", "configure delete pings ping"]),
        ("near", ["configure delete near"]),
    ],
)
def test_the_form_of_an_object_deletes_it(site: Site, name: str, commands: list[str]) -> None:
    browser = site.browser()
    assert Reader(browser.get(f"/edit/{name}").text).commands == commands
    assert "Done" in browser.post("/run", command=commands[-1]).text
    assert site.cluster.cib.find(name) is None


def test_emptied_rows_are_removed_but_a_resource_stays_watched(site: Site) -> None:
    for address, rows in (("/settings/fencing-levels", "level."), ("/edit/web", "operation.")):
        form = Filling(site.browser(), address)
        form.fields |= {key: "" for key in form.fields if key.startswith(rows)}
        form.save()
    assert site.cluster.cib.find("fencing_topology") is None
    (advised,) = site.cluster.cib.find("web").operations
    assert (advised.name, advised.interval_ms, advised.option("timeout")) == ("monitor", 10_000, None)


@pytest.mark.parametrize(("client", "timed"), [(MemoryClient, []), (Pacemaker, ["monitor", "start", "stop"])])
def test_a_unit_gets_timeouts_only_on_pacemaker(client: type[MemoryClient], timed: list[str]) -> None:
    advised = advised_operations(Session(client()), Agent("systemd", "", "nginx"))
    assert [one.name for one in advised if "100s" in repr(one)] == timed


@pytest.mark.parametrize(("key", "value"), [("pcmk_host_list", "node1 Node4"), ("pcmk_host_map", "node4:1")])
def test_a_wrong_node_is_told_beside_its_list(site: Site, key: str, value: str) -> None:
    answers = {"id": "fence-node4", "params.ip": "ups", f"params.{key}": value}
    remarks = Filling(site.browser(), "/add/resource/stonith:fence_test", answers).send("check").json["remarks"]
    assert [one["field"] for one in remarks if "is not a node" in one["text"]] == [f"params.{key}"]


def test_a_new_resource_can_do_without_a_monitor(site: Site) -> None:
    form = Filling(site.browser(), NEW_WEB, {"id": "shop", "params.port": "1"})
    assert "false" in form.options["operation.1.enabled"]
    form.fields["operation.1.enabled"] = "false"
    form.save()
    shop = site.cluster.cib.find("shop")
    assert isinstance(shop, Primitive)
    assert [one.option("enabled") for one in shop.operations if one.name == "monitor"] == ["false"]


def test_the_text_of_every_kind_of_object_is_accepted_until_that_object_changes(site: Site) -> None:
    taken = re.findall(r'data-edit="([^"]+)"', site.browser().get("/configuration").text)
    assert len(taken) == len(site.cluster.cib.objects)
    elsewhere(site.cluster, "configure set web.port 81")
    session = Session(site.cluster)
    check_texts(session, [one for one in taken if not one.endswith(" web")])
    with pytest.raises(Refused, match="has changed web since you took its text"):
        check_texts(session, taken)
