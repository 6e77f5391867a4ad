"""The HTTP API for programs: the answers of the shell, in the form that its description promises."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from typing import Any

import pytest
from jsonschema import Draft202012Validator

from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashell.views.as_json import to_json
from hashelld.wire import client as wire
from tests.shell.memory import WEB, Shell
from tests.web.server.site import Answer, Browser, Site


TOKEN = {"Authorization": "Bearer let-me-in"}
READS = ("status", "cib", "history", "resources/web/why", "resources/apps/why", "health", "quorum")


@pytest.fixture
def site() -> Iterator[Site]:
    with Site() as made:
        yield made


@pytest.fixture
def program(site: Site) -> Browser:
    return Browser(site.port, site.streams)


def send(program: Browser, address: str, *commands: str, headers: dict[str, str] | None = None, **more: str) -> Answer:
    body = json.dumps({"commands": commands, **more})
    return program.ask(
        "POST", f"/api/v1/{address}", body, {**TOKEN, "Content-Type": "application/json", **(headers or {})}
    )


def check(program: Browser, address: str, answer: Answer, method: str = "get") -> None:
    """Compare an answer with the description of the API."""
    description = program.get("/api/v1/openapi.json").json
    operation = description["paths"][f"/api/v1/{address}"][method]
    (kind,) = operation["responses"][str(answer.status)]["content"]
    assert answer.headers["content-type"].startswith(kind)
    schema = operation["responses"][str(answer.status)]["content"][kind]["schema"]
    Draft202012Validator({**schema, "components": description["components"]}).validate(answer.json)


@pytest.mark.parametrize("address", READS)
def test_answers_are_as_described(program: Browser, address: str) -> None:
    answer = program.get(f"/api/v1/{address}", **TOKEN)
    assert answer.status == 200
    assert answer.json["schema"] == 1
    words = address.split("/")
    check(program, f"resources/{{name}}/{words[2]}" if len(words) == 3 else address, answer)


@pytest.mark.gate
def test_the_description_is_valid_and_open(program: Browser) -> None:
    description = program.get("/api/v1/openapi.json").json
    assert description["openapi"] == "3.1.0"
    for schema in description["components"]["schemas"].values():
        Draft202012Validator.check_schema(schema)
    assert description["components"]["schemas"]["StatusReport"]["description"] == "The status of the cluster."


def test_the_status_is_that_of_the_shell(program: Browser) -> None:
    answer = program.get("/api/v1/status", **TOKEN).json
    assert answer["instances"] == json.loads(to_json(Shell().run("status")))["instances"]


def test_an_answer_that_is_still_the_same_is_not_sent_again(program: Browser) -> None:
    first = program.get("/api/v1/cib", **TOKEN)
    assert first.headers["hashell-version"] == "3.node1:1"
    same = {**TOKEN, "If-None-Match": first.headers["etag"]}
    assert program.get("/api/v1/cib", **same).status == 304
    send(program, "run", "resource stop web")
    assert program.get("/api/v1/cib", **same).status == 200


def test_the_configuration_as_text_has_no_secrets(site: Site, program: Browser) -> None:
    site.cluster.by_somebody_else(read_cib(WEB.replace("port=80", "port=80 password=geheim"))[0])
    crm, xml = (program.get(f"/api/v1/cib?format={form}", **TOKEN) for form in ("crm", "xml"))
    assert "primitive web ocf:test:Web" in crm.text
    assert "<cib" in xml.text
    for text in (crm.text, xml.text, program.get("/api/v1/cib", **TOKEN).text):
        assert "password" in text
        assert "geheim" not in text


@pytest.mark.parametrize(
    ("address", "status"),
    [
        ("nothing", 404),
        ("resources/nix/why", 400),
        ("cib?format=pdf", 400),
        ("history?limit=x", 400),
        ("history?limit=0", 400),
    ],
)
def test_wrong_questions_are_refused(program: Browser, address: str, status: int) -> None:
    answer = program.get(f"/api/v1/{address}", **TOKEN)
    assert answer.status == answer.json["status"] == status
    assert answer.headers["content-type"] == "application/problem+json"
    assert answer.json["detail"]


def test_only_a_valid_token_opens_the_api(program: Browser) -> None:
    for headers in ({}, {"Authorization": "Bearer wrong"}, {"Authorization": "Basic bGV0LW1lLWlu"}):
        answer = program.get("/api/v1/status", **headers)
        assert answer.status == 401
        assert answer.headers["www-authenticate"] == "Bearer"
        check(program, "status", answer)


def test_a_page_needs_its_token_to_act(site: Site) -> None:
    browser = site.browser()
    body, headers = '{"commands": ["resource stop web"]}', {"Content-Type": "application/json"}
    assert browser.get("/api/v1/status").status == 200
    assert browser.ask("POST", "/api/v1/run", body, headers).status == 403
    own = {**headers, "Origin": browser.origin}
    assert browser.ask("POST", "/api/v1/run", body, own).status == 403
    assert site.cluster.serial == 1
    assert browser.ask("POST", "/api/v1/run", body, {**own, "X-Xsrf-Token": browser.token}).status == 200


def test_a_preview_changes_nothing(site: Site, program: Browser) -> None:
    answer = send(program, "preview", "resource stop web", "resource stop apps")
    check(program, "preview", answer, "post")
    assert {change["verb"] for change in answer.json["changes"]["changes"]} == {"stop"}
    assert answer.json["version"] == "3.node1:1"
    assert site.cluster.serial == 1


def test_commands_are_run_as_a_whole(site: Site, program: Browser) -> None:
    answer = send(program, "run", "resource stop web", "node standby node2", if_version="3.node1:1")
    check(program, "run", answer, "post")
    assert answer.json["undo"] == "undo 3.node1:2 --yes"
    failed = send(program, "run", "resource start web", "resource start nix")
    check(program, "run", failed, "post")
    assert failed.status == 400
    assert "target-role=Stopped" in format_cib(site.cluster.cib)


def test_a_conflict_tells_what_changed_and_who_did_it(site: Site, program: Browser) -> None:
    site.cluster.by_somebody_else(read_cib(WEB.replace("port=80", "port=81"))[0])
    answer = send(program, "run", "resource param web set port 82", if_version="3.node1:1")
    check(program, "run", answer, "post")
    assert (answer.status, answer.json["objects"], answer.json["by"]) == (409, ["web"], "eve")


@pytest.mark.parametrize(
    ("body", "status"),
    [
        ("", 400),
        ("{}", 400),
        ('{"commands": []}', 400),
        ('{"commands": "resource stop web"}', 400),
        ('{"commands": ["resource stop web"], "if_versoin": "1"}', 400),
        ('{"commands": ["resource stop web"], "if_version": "newest"}', 400),
        ('{"commands": ["configure save /tmp/x"]}', 409),
        ('{"commands": ["node fence node1"]}', 409),
    ],
)
def test_wrong_requests_change_nothing(site: Site, program: Browser, body: str, status: int) -> None:
    answer = program.ask("POST", "/api/v1/run", body, {**TOKEN, "Content-Type": "application/json"})
    assert answer.status == status
    check(program, "run", answer, "post")
    assert program.ask("POST", "/api/v1/run", body, TOKEN).status == 415
    assert site.cluster.serial == 1


def test_a_repeated_request_gets_the_first_answer(site: Site, program: Browser) -> None:
    key = {"Idempotency-Key": "monday"}
    first = send(program, "run", "resource stop web", headers=key)
    send(program, "run", "resource start web")
    assert send(program, "run", "resource stop web", headers=key).json == first.json
    assert "Started" in format_cib(site.cluster.cib)
    other = send(program, "run", "resource stop apps", headers=key)
    assert (other.status, other.json["detail"]) == (400, "This Idempotency-Key was used for another request.")


@pytest.mark.parametrize(("code", "status"), [("permission", 403), ("lost", 504), ("unsupported", 409)])
def test_the_codes_of_the_daemon_become_those_of_http(site: Site, program: Browser, code: str, status: int) -> None:
    site.cluster.refusal_of_changes = wire.Refused(code, "not now")
    answer = send(program, "run", "resource stop web")
    assert (answer.status, answer.json["code"]) == (status, code)
    check(program, "run", answer, "post")


def test_without_a_daemon_the_api_says_so(site: Site, program: Browser) -> None:
    site.cluster.leave()
    for answer in (program.get("/api/v1/status", **TOKEN), send(program, "run", "resource stop web")):
        assert (answer.status, answer.json["kind"]) == (503, "unreachable")


def test_events_go_on_where_they_ended(program: Browser) -> None:
    send(program, "run", "resource stop web")
    send(program, "run", "node standby node2")
    stream = program.events({**TOKEN, "Last-Event-ID": "3.node1:2"})
    missed = stream.until("node standby node2")
    assert not [data for _id, _name, data in missed if "resource stop" in data]
    assert missed[-1][0] == "3.node1:3"
    worker = threading.Thread(target=send, args=(program, "run", "resource start web"))
    worker.start()
    happened = stream.until("web is started")
    worker.join()
    assert json.loads(happened[-1][2])["about"] == "web"


def names(value: Any) -> set[str]:
    """All schemas that a description refers to."""
    if isinstance(value, dict):
        own = {value["$ref"].rpartition("/")[2]} if "$ref" in value else set()
        return own.union(*map(names, value.values()))
    return set().union(*map(names, value)) if isinstance(value, list) else set()


def test_every_schema_is_there_and_used(program: Browser) -> None:
    description = program.get("/api/v1/openapi.json").json
    assert names(description) == description["components"]["schemas"].keys()
