"""The examples of hashell-monitoring(7) that notify people, typed as they are printed."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.labs.hosts.netns import Host
from tests.labs.hosts.server import UNITS
from tests.labs.loopback import ROOT
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.waiting import wait_until
from tests.manual.pages import examples_of


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs)]

MAIL = '#!/bin/sh\ntest ! -e /run/no-mail && grep -q HASHELL && echo "$2" >>/run/mailbox\n'


def example(tag: str, word: str) -> str:
    page = (ROOT / "man/hashell-monitoring.7.md").read_text()
    return next(text for _, its_tag, text in examples_of(page) if its_tag == tag and word in text)


def prepare(host: Host) -> None:
    host.write(f"{UNITS}/app.service", "[Service]\nExecStart=/bin/sleep 100000\n")
    host.write("/usr/local/bin/mail", MAIL, 0o755)


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HashelldLab]:
    with HashelldLab(tmp_path_factory.mktemp("lab"), Setup(deadtime_s=20, prepare=prepare)) as made:
        made.configure("primitive app systemd:app op monitor interval=20s\nlocation l app 100: node1\n")
        made.await_idle()
        yield made


def await_check(lab: HashelldLab, node: str, words: str) -> None:
    wait_until(lambda: words in lab.shell(node, "check").out, LIMIT_S, f"check says {words}", LOOK_S)


def mails(lab: HashelldLab, *nodes: str) -> list[str]:
    """The verdicts in the new messages, after the service has run once more on these nodes."""
    for node in nodes:
        lab.run(node, "systemctl", "reset-failed", "hashell-mail")  # systemd refuses a sixth start within 10 s.
        lab.run(node, "systemctl", "start", "hashell-mail")
    script = "cat /run/mailbox; rm /run/mailbox"
    return [line.partition(" (")[0] for node in nodes for line in lab.run(node, "sh", "-c", script).out.splitlines()]


def test_an_alert_is_a_finding_on_other_nodes_until_its_program_is_installed(lab: HashelldLab):
    lab.configure(example("crm", "log-alert"))
    lab.shell("node1", "resource", "restart", "app").ok()
    await_check(lab, "node2", "the alert journal was not delivered on node1: /usr/local/bin/log-alert: No such file")
    lab.run("node1", "sh", "-e", text=example("sh", "log-alert")).ok()
    lab.shell("node1", "resource", "restart", "app").ok()
    await_check(lab, "node2", "HASHELL OK")
    assert "resource node1 app stop" in lab.run("node1", "journalctl", "-t", "cluster").out
    lab.shell("node1", "configure", "delete", "journal").ok()


def test_each_change_of_the_verdict_sends_one_mail(lab: HashelldLab):
    nodes, dc = lab.running(), lab.dc()
    for node in nodes:
        lab.run(node, "sh", "-e", text=example("sh", "hashell-mail")).ok()
    wait_until(lambda: lab.run(dc, "test", "-e", "/run/mailbox").code == 0, 120 + LIMIT_S, "the timer has run", 2)
    for node in nodes:
        lab.run(node, "systemctl", "stop", "hashell-mail.timer").ok()  # From here on, the test chooses the moments.
    assert mails(lab, *nodes) == ["HASHELL OK"]

    lab.shell(dc, "--wait", "node", "standby", "node2", "node3").ok()
    lab.run(dc, "touch", "/run/no-mail").ok()
    assert mails(lab, dc) == []
    lab.run(dc, "rm", "/run/no-mail").ok()
    assert mails(lab, *nodes) == ["HASHELL WARNING Not ready"]
    lab.configure("primitive more ocf:hashell:Dummy op monitor interval=20s\n")
    lab.await_idle()
    assert mails(lab, dc) == []
    lab.shell(dc, "--wait", "node", "online", "node2", "node3").ok()
    assert mails(lab, *nodes) == ["HASHELL OK"]

    others = [node for node in nodes if node != dc]
    lab.cut_power(dc)
    lab.await_fenced(dc)
    lab.await_idle(*others)
    assert mails(lab, *others) == ["HASHELL WARNING Not ready"]
    lab.cut_power(others[0])
    await_check(lab, others[1], "HASHELL CRITICAL")
    assert len(mails(lab, others[1], others[1])) == 1
