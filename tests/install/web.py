"""The web service on a machine with systemd: its certificate, its own user, and people who sign in with passwords."""

from __future__ import annotations

import json
import re

from tests.install.machines import Machine
from tests.labs.waiting import wait_until


PACKAGES = "python3-tornado openssl"
LIMIT_S = 60.0
ACCESS = """\
configure
property stonith-enabled=false enable-acl=true
role reads read cib read status
acl_target anna reads
commit
"""
BROWSER = """\
import http.client, json, re, ssl, sys, urllib.parse
name, password = sys.argv[1:]
trusted = ssl.create_default_context(cafile="/etc/hashell/web.pem")
def ask(method, path, cookie="", **form):
    server = http.client.HTTPSConnection("node1", 7630, context=trusted)
    headers = {"Cookie": cookie, "Origin": "https://node1:7630", "Content-Type": "application/x-www-form-urlencoded"}
    server.request(method, path, urllib.parse.urlencode(form), headers)
    answer = server.getresponse()
    return answer.status, (answer.getheader("Set-Cookie") or "").partition(";")[0], answer.read().decode()
status, cookie, refused = ask("POST", "/sign-in", user=name, password=password)
_, _, page = ask("GET", "/", cookie)
token = re.search('name="_xsrf" value="([0-9a-f]+)"', page)
_, _, done = ask("POST", "/run", cookie, command="node standby node1", _xsrf=token[1] if token else "")
print(json.dumps({"status": status, "refused": refused, "page": page, "done": done}))
"""
"""A browser that signs in, looks at the overview, and tries to change something."""


def check_web(host: Machine) -> None:
    """Follow what the service itself says until it runs, then sign in."""
    host.run("systemctl", "start", "hashell-web").ok()
    advice = wait_until(lambda: advice_of(host), LIMIT_S, "the service says what is missing", 0.2)
    host.run("sh", "-ec", advice).ok()
    host.run("systemctl", "restart", "hashell-web").ok()
    wait_until(lambda: host.run("hashell", "web", "link").code == 0, LIMIT_S, "the service runs", 0.2)
    assert "https://node1:7630/sign-in?key=" in host.shell("web", "link").ok().out
    host.run("sh", "-c", "echo 127.0.0.1 node1 >>/etc/hosts").ok()
    assert host.run("id", "-nG", "hashell-web").out == "hashell-web\n", "the service has no rights in the cluster"

    host.run("useradd", "--groups", "haclient", "anna").ok()
    host.run("useradd", "eve").ok()
    host.run("chpasswd", text="anna:correct horse\neve:battery\nroot:staple\n").ok()
    host.shell("-f", "-", text=ACCESS).ok()
    anna = sign_in(host, "anna", "correct horse")
    assert anna["status"] == 303
    assert 'class="who">anna, may only read' in str(anna["page"])
    assert "Done" not in str(anna["done"])
    wrong = [sign_in(host, *one) for one in (("anna", "wrong"), ("nobody-here", "wrong"), ("root", "staple"))]
    assert {(one["status"], error_of(one)) for one in wrong} == {
        (401, "The name or the password is wrong, or the account may not sign in.")
    }
    assert "user eve may not talk to hashelld" in error_of(sign_in(host, "eve", "battery"))
    host.run("systemctl", "reload", "hashell-web").ok()


def advice_of(host: Machine) -> str:
    """The commands in the service's refusal."""
    lines = host.run("journalctl", "-u", "hashell-web", "-o", "cat", "--no-pager").out.splitlines()
    return "\n".join([line for line in lines if line.startswith("  ")][:2])


def sign_in(host: Machine, name: str, password: str) -> dict[str, object]:
    found: dict[str, object] = json.loads(host.run("python3", "-c", BROWSER, name, password).ok().out)
    return found


def error_of(answer: dict[str, object]) -> str:
    found = re.search('class="error"[^>]*>([^<]*)<', str(answer["refused"]))
    return "" if found is None else found[1]
