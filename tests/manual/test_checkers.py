"""Each checker accepts a correct example, and finds one small mistake in it."""

from __future__ import annotations

import pytest

from tests.manual.examples import mistakes_in
from tests.manual.pages import INLINE, broken_links


ADDRESS = "primitive vip ocf:hashell:Address params ip=192.0.2.9"
CASES = (
    ("sh", "for n in a b; do echo $n; done", "; done", ""),
    ("sh", "cat <<END\ntext\nEND", "\nEND", ""),
    ("sh", "hashell status", "hashell", "$ hashell"),
    ("sh", "hashell resource stop web  # it's a comment", "stop", "halt"),
    ("sh", "hashell resource stop web", " web", ""),
    ("sh", "hashell --json status >out 2>&1", "--json", "--jsn"),
    ("sh", "true && sudo A=b /usr/bin/hashell node standby \\\n  node1 --dry-run | less", "--dry-run", "--dry"),
    ("sh", 'names="crm_mon pcs"\nhashell tools install /usr/sbin $names', "crm_mon", "crm_moon"),
    ("sh", "out=$(hashell status)", "status", "nowhere"),
    ("sh", "ssh node1 'hashell status'", "status", "nowhere"),
    ("sh", "hashell cluster run 'hashelld check'", "check", "nowhere"),
    ("sh", "hashell configure location home web 100: node1", "100:", "many"),
    ("sh", f"hashell configure <<'END'\n{ADDRESS}\ncommit\nEND", "ip=", "address="),
    ("sh", f"hashell apply - <<'END'\n{ADDRESS}\nEND", "ip=", "address="),
    ("sh", "hashell script run virtual-ip id=vip ip=192.0.2.9", "virtual-ip", "virtual"),
    ("sh", "hashell script run virtual-ip id=vip ip=192.0.2.9", "id=", "colour="),
    ("sh", "hashell script run virtual-ip id=vip ip=192.0.2.9", " ip=192.0.2.9", ""),
    ("sh", "hashelld check", "check", "check --nothing"),
    ("sh", "pcs resource disable web", "resource", "resourse"),
    ("sh", "pcs resource disable web", "disable", "disabel"),
    ("sh", "hashell pcs resource disable web --wait", "--wait", "--autodelete"),
    ("sh", "crm -w resource stop web", "stop", "halt"),
    ("sh", "crm -w resource stop web", "-w", "-z"),
    ("sh", "crm resource move web node1 --force", "--force", "--forse"),
    ("sh", "python -m tests.check", "check", "nowhere"),
    ("crm", ADDRESS, "primitive", "primitiv"),
    ("crm", ADDRESS, "Address", "Adress"),
    ("crm", ADDRESS, " params ip=192.0.2.9", ""),
    ("crm", f"{ADDRESS} nic=eth0", "nic", "card"),
    ("crm", f"{ADDRESS}\ngroup site vip", "site vip", "site wip"),
    ("crm", f"{ADDRESS}\nlocation home vip 100: node1", "home vip", "home wip"),
    ("crm", "clone webs web meta clone-max=2", "=2", "=two"),
    ("crm", "location home web 100: node1", "node1", "node9"),
    ("crm", "location home web role=Started 100: node1", "Started", "Running"),
    ("crm", "property stonith-enabled=true", "enabled", "enable"),
    ("crm", "#: An address\n#: ip: which\nprimitive vip ocf:hashell:Address params ip={ip}", "ip={", "address={"),
    ("toml", '[watchdog]\nmode = "device"', "mode", "kind"),
    ("toml", '[cluster]\ntimers = "fast"', "fast", "quick"),
    ("toml", '[cluster]\ntimers = "fast"', '"', ""),
    ("python", "print(1)", ")", ""),
    ("json", '{"a": 1}', "1", "1,"),
    ("yaml", "a: [1]", "]", ""),
    ("yaml", "cmd: hashell apply - --wait {{ more }}", "--wait", "--linger"),
    ("ini", "[Service]\nUser=app", "]", ""),
    ("ini", "[Service]\nExecStart=/usr/bin/hashell metrics --listen :9664", "--listen", "--port"),
    ("console", "$ hashell status\noutput", "status", "nowhere"),
    ("console", "hashell(demo/node1!)configure*# commit", "configure*", "node"),
    ("console", "hashell(demo/node1)# status", "(demo/node1)", ""),
    ("text", "hashell resource stop RESOURCE", "RESOURCE", "web"),
    ("text", "resource stop RESOURCE", "RESOURCE", "web"),
    ("text", "group ID web", "ID", "site"),
    ("text", "#: needs file {config}", "file", "fiel"),
    ("text", "ls", "ls", "$ ls"),
    ("text", "17 3 * * * root hashell cluster backup /srv/x --force >/dev/null", "backup", "dump"),
    (INLINE, "hashell resource move RESOURCE [NODE]", "move", "shift"),
    (INLINE, "hashell cluster\nhealth --fencing", "--fencing", "--fence"),
    (INLINE, "hashell script run virtual-ip ip=ADDRESS", "ip=", "address="),
    (INLINE, "cluster add --arbiter", "--arbiter", "--witness"),
    (INLINE, "property stonith-enabled=true", "enabled", "enable"),
    (INLINE, "hashelld keygen", "keygen", "nowhere"),
)
"""The tag, a correct example, and a replacement that makes it wrong."""


def page_with(tag: str, text: str) -> str:
    return f"Type `{text}`.\n" if tag == INLINE else f"```{tag}\n{text}\n```\n"


@pytest.mark.parametrize(("tag", "text", "right", "wrong"), CASES)
def test_a_mistake_is_found(agents, tag, text, right, wrong):
    assert list(mistakes_in(page_with(tag, text), agents)) == []
    assert len(list(mistakes_in(page_with(tag, text.replace(right, wrong)), agents))) == 1


@pytest.mark.parametrize("page", ["```\nls\n```\n", "```bash\nls\n```\n", "```sh\nls\n", "1.\n   ```\n   ls\n   ```\n"])
def test_a_block_needs_a_known_tag_and_an_end(agents, page):
    assert list(mistakes_in(page, agents))


def test_a_block_can_use_the_ids_of_earlier_blocks(agents):
    first, second = page_with("crm", ADDRESS), page_with("crm", "primitive web ocf:hashell:Dummy\ngroup site vip web")
    assert list(mistakes_in(first + second, agents)) == []
    assert list(mistakes_in(second + first, agents))


def test_the_examples_of_a_generated_page_are_commands(agents):
    assert list(mistakes_in(page_with("text", "resource stop web"), agents, is_generated=True)) == []
    assert list(mistakes_in(page_with("text", "resource halt web"), agents, is_generated=True))


def test_broken_links_are_found(tmp_path):
    page = tmp_path / "hashell.7.md"
    good = "## ADD A NODE\n[hashell(7)](hashell.7.md#add-a-node) [here](#add-a-node) `tests/manual/`\n"
    page.write_text(f"{good}[file](hashell.1.md) [heading](#add) [hashell(1)](hashell.7.md) `hashell/nowhere`\n")
    assert list(broken_links(page)) == ["hashell.1.md", "#add", "hashell.7.md", "hashell/nowhere"]
