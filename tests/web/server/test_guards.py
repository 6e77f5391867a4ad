"""Who comes in, and what is refused at the sign_in_method."""

from __future__ import annotations

import pytest

from hashell.errors import Refused, Usage
from hashell.web.server.context import Limits, ServerAddress
from hashell.web.server.serve import PORT, Place, opened, read_place
from hashell.web.server.sessions import SESSIONS_MAX, Person, Sessions
from tests.shell.memory import MemoryClient
from tests.web.server.site import Browser, Site


PLACES = ("/", "/resource/web", "/live", "/api/v1/status", "/api/v1/events")


def test_a_link_signs_in_one_browser(site: Site) -> None:
    key, first, second = site.key(), Browser(site.port), Browser(site.port)
    entered = first.sign_in(key)
    assert (entered.status, entered.headers["location"]) == (303, "/")
    assert "HttpOnly" in entered.headers["set-cookie"]
    assert "SameSite=Lax" in entered.headers["set-cookie"]
    assert "What runs where" in first.get("/").text
    refused = second.sign_in(key)
    assert refused.status == 401
    assert "This link was used already" in refused.text
    assert first.sign_in(key).status == 303, "whoever is signed in may open the link again"


@pytest.mark.parametrize("path", PLACES)
def test_nothing_is_shown_to_strangers(site: Site, path: str) -> None:
    for cookie in ("", f"hashell-{site.port}=guessed"):
        stranger = Browser(site.port)
        stranger.cookie = cookie
        answer = stranger.get(path)
        assert answer.status == 401
        assert "web" not in answer.text.replace("hashell web", "")


def test_signing_out_ends_the_session(site: Site) -> None:
    browser = site.browser()
    cookie = browser.cookie
    assert browser.post("/sign-out").status == 303
    browser.cookie = cookie
    assert browser.get("/").status == 401


@pytest.mark.parametrize("path", ["/question", "/run", "/sign-out"])
def test_forms_of_other_sites_are_refused(site: Site, path: str) -> None:
    browser = site.browser()
    command = {"command": "resource stop web"}
    for origin in ("", "null", "https://evil.example", f"https://127.0.0.1:{site.port}", "http://127.0.0.1:1"):
        assert browser.post(path, {"Origin": origin}, **command).status == 403
    assert browser.post(path, _xsrf="", **command).status == 403
    assert browser.post(path, _xsrf=site.browser().token, **command).status == 403, "the token of another session"
    assert site.cluster.serial == 1
    assert browser.get("/").status == 200


@pytest.mark.parametrize(
    "host", ["evil.example", "evil.example:80", "127.0.0.1.evil.example", "", "localhost.", "[::2]"]
)
def test_other_names_of_the_server_are_refused(site: Site, host: str) -> None:
    browser = site.browser()
    assert browser.get("/", Host=host).status in (400, 421)
    assert browser.get("/static/page.js", Host=host).status in (400, 421)


def test_a_forwarded_port_has_another_number(site: Site) -> None:
    assert site.browser().get("/", Host="localhost:9000").status == 200


@pytest.mark.parametrize("path", ["/", "/nothing", "/run", "/static/page.js", "/static/../server/serve.py", "/live"])
def test_every_answer_has_the_guarding_headers(site: Site, path: str) -> None:
    for browser in (site.browser(), Browser(site.port)):
        if path == "/live" and browser.cookie:
            continue
        headers = browser.get(path).headers
        policy = headers["content-security-policy"]
        assert "default-src 'none'" in policy
        assert "unsafe" not in policy
        assert headers["x-content-type-options"] == "nosniff"
        assert headers["cache-control"] == ("no-cache" if "page.js" in path else "no-store")


def test_nothing_acts_by_get(site: Site) -> None:
    browser = site.browser()
    for path in ("/run", "/question", "/sign-out", "/api/v1/run", "/api/v1/preview"):
        answer = browser.get(f"{path}?command=resource+stop+web&_xsrf={browser.token}")
        assert answer.status in (404, 405)
    assert site.cluster.serial == 1
    assert browser.get("/").status == 200


def test_only_files_of_the_page_are_served(site: Site) -> None:
    browser = site.browser()
    assert browser.get("/static/page.js").status == 200
    for name in ("../server/serve.py", "%2e%2e/values.py", "nothing.js", "", "page.js/../page.js"):
        assert browser.get(f"/static/{name}").status == 404


@pytest.mark.parametrize(
    "data",
    [
        b"POST /run HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999\r\n\r\n",
        b"GET / HTTP/1.1\r\nX: " + b"x" * 100_000 + b"\r\n\r\n",
        b"\x16\x03\x01 no http at all\r\n\r\n",
    ],
)
def test_large_and_broken_requests_are_refused(site: Site, data: bytes) -> None:
    assert site.first_words(data) in (b"", b"HTTP/1.1 400", b"HTTP/1.1 413", b"HTTP/1.1 431")
    assert site.browser().get("/").status == 200


@pytest.mark.parametrize(
    "data", [b"GET / HT", b"POST /run HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\nhalf"]
)
def test_half_a_request_does_not_stay(data: bytes) -> None:
    with Site(limits=Limits(request_s=0.2)) as site:
        assert site.first_words(data) in (b"", b"HTTP/1.1 400")


def test_addresses_that_others_reach_are_refused_without_tls() -> None:
    for text in ("0.0.0.0:80", "[::]:80", "10.0.0.1"):
        with pytest.raises(Refused, match="without TLS others could eavesdrop"):
            opened(read_place(text))


@pytest.mark.parametrize(
    ("text", "place"),
    [
        ("", Place()),
        (":80", Place(port=80, is_chosen=True)),
        ("127.0.0.1:80", Place(port=80, is_chosen=True)),
        ("localhost", Place(address="localhost")),
        ("[::1]:80", Place("::1", 80, is_chosen=True)),
        ("::1", Place("::1", PORT)),
        ("/run/web.sock", Place(path="/run/web.sock")),
    ],
)
def test_places_to_listen(text: str, place: Place) -> None:
    assert read_place(text) == place
    assert place.is_local


@pytest.mark.parametrize("text", ["node1:80", "127.0.0.1:99999", "127.0.0.1:x", "1.2.3:80", "[::1"])
def test_wrong_places_are_refused(text: str) -> None:
    with pytest.raises(Usage, match="not an address to listen on"):
        read_place(text)


def test_sessions_end_and_are_few() -> None:
    sessions = Sessions(b"secret")
    person = Person(user="adam", connect=MemoryClient, valid_s=10.0)
    made = sessions.open(0.0, "first", person)
    assert sessions.find(9.0, "first") is made
    assert sessions.find(10.0, "first") is None
    assert made.token != sessions.open(0.0, "second", person).token
    sessions.open(0.0, "other", Person(user="eve", connect=MemoryClient))
    for number in range(2 * SESSIONS_MAX):
        sessions.open(1.0, str(number), person)
    assert sessions.find(1.0, "first") is None
    assert sessions.find(1.0, str(2 * SESSIONS_MAX - 1)) is not None
    assert sessions.find(1.0, "other") is not None, "nobody signs another user out"


def test_with_tls_the_cookie_is_for_this_host_alone() -> None:
    assert ServerAddress(is_tls=True).cookie.startswith("__Host-")
