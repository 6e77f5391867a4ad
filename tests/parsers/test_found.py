"""Texts that once ended in a traceback, or were misread."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.client.daemon import DaemonSocket
from hashell.client.pacemaker.corosync import read_votes
from hashell.client.shadow import FileShadows
from hashell.cluster.config_files import TOKEN_PREFIX, addresses_in, read_token
from hashell.errors import HashellError, Refused
from hashell.grammar.classify import classify
from hashell.grammar.lines import first_step
from hashell.grammar.pasted import statements
from hashell.migration.sources import Order, convert
from hashell.settings import read_settings, unused_settings
from hashelld.agents.shims.parse import understand
from hashelld.cib.xml.read import XmlRefused, read_xml
from hashelld.config.file import parse
from hashelld.config.problems import ConfigError
from hashelld.model.duration import parse_duration
from hashelld.model.text import XML, TextRefused, text_of
from hashelld.policy.plan import plan
from tests.parsers.samples import CASES
from tests.shell.memory import Shell
from tests.web.server.site import Browser, Site


HUGE = "9" * 5000
NODES = {"oak": ("192.0.2.1",), "elm": ("192.0.2.2",)}
INSTANCE = "vrrp_instance a {\ninterface eth0\nvirtual_router_id 1\nvirtual_ipaddress {\n192.0.2.9\n}\n}\n"


def imported(folder: Path, kind: str, **texts: str) -> str:
    """The errors and notices. A file `a_b` is called `a.b`; the first one is named."""
    for name, text in texts.items():
        (folder / name.replace("_", ".")).write_text(text)
    path = folder / next(iter(texts)).replace("_", ".")
    made = convert(kind, Order(path=str(path), own="oak", addresses=NODES, is_trial=True), lambda _: "")
    return "\n".join((*made.errors, *made.notices))


@pytest.mark.parametrize(
    ("kind", "text", "said"),
    [
        ("keepalived", "a {\n" * 3000, "old:33: this is nested more than 32 levels deep"),
        ("keepalived", "a {" * 3000, "old:1: this is nested more than 32 levels deep"),
        ("keepalived", "include old", "old:1: definitions, loops or included files expand without limit: more than 15"),
        ("keepalived", "include " + "{a,b}" * 500, "old:1: definitions, loops or included files expand without limit"),
        ("keepalived", f"$A={'${A}' * 20_000}\n$A", "old:2: definitions, loops or included files expand without limit"),
        ("corosync", "a {\n" * 3000 + "}\n" * 3000, "old:33: this is nested more than 32 levels deep"),
        ("cman", "<cluster>\n" + "<a>" * 3000, "old:2: "),
    ],
    ids=["blocks", "blocks in a line", "includes", "alternatives", "definitions", "sections", "elements"],
)
def test_an_import_refuses_depth_with_its_place(tmp_path: Path, kind: str, text: str, said: str):
    assert said in imported(tmp_path, kind, old=text)


@pytest.mark.parametrize(
    ("value", "said"),
    [
        ("a = " + "[" * 5000, "its lists or tables are nested too deeply"),
        ("a = " + "{a=" * 5000, "its lists or tables are nested too deeply"),
        ("a." * 400_000 + "a = 1", "it has more than 4000 dots"),
        (
            f" ['#]'.{'a.' * 3000}a]" + "".join(f"\nk{at}=1" for at in range(60_000)),
            "the name of a table has more than 50 dots",
        ),
        (f"a = {HUGE}", "a number has too many digits"),
        (f"a = 0x{HUGE}", "a number has too many digits"),
    ],
    ids=["lists", "tables", "keys", "header", "number", "hexadecimal"],
)
def test_toml_is_refused_with_its_cause_by_the_daemon_and_the_shell(value: str, said: str):
    text = f'b = "{"[" * 99}" # {"[" * 99}\n{value}\n'
    with pytest.raises(ConfigError, match=f"hashelld.toml: {said}"):
        parse(text, "hashelld.toml", "oak")
    with pytest.raises(Refused, match=f"hashelld.toml: {said}"):
        addresses_in(text)


@pytest.mark.parametrize("text", ["nodes = 1", "nodes = [1]"])
def test_the_shell_finds_no_nodes_in_a_value_of_another_type(text: str):
    assert addresses_in(text) == {}


@pytest.mark.parametrize(
    "body",
    [
        b'{"commands": ' + b"[" * 100_000,
        b'{"commands": ["\xff"]}',
        b'{"commands": ["configure location l web rule 1: %s a eq b %s"]}' % (b"( " * 400, b") " * 400),
    ],
    ids=["lists", "encoding", "rule"],
)
def test_the_api_refuses_a_body_that_cannot_be_read(body: bytes):
    headers = {"Authorization": "Bearer let-me-in", "Content-Type": "application/json"}
    with Site() as site:
        answer = Browser(site.port).ask("POST", "/api/v1/preview", body, headers)
    assert answer.status in (400, 409)
    assert "internal error" not in answer.text


DEEP = b"\x81\xa1a" + b"\x91" * 100_000 + b"\xc0"
"""A field that nobody knows, which is passed over level by level."""


def test_deep_msgpack_is_an_invalid_answer():
    with pytest.raises(Refused, match="sent an invalid answer"):
        DaemonSocket("socket").decoded(b"\x93\x01\x01" + DEEP)


def test_deep_msgpack_is_a_damaged_shadow(tmp_path: Path):
    shell = Shell(shadows=FileShadows(tmp_path))
    shell.run("cib new s")
    for path in tmp_path.iterdir():
        path.write_bytes(DEEP)
    with pytest.raises(Refused, match="The shadow s cannot be read"):
        FileShadows(tmp_path).find("s")


def test_huge_numbers_in_other_clusters_files_are_named(tmp_path: Path):
    keys = f"auth {HUGE}\n{HUGE} sha1 a\n"
    said = imported(tmp_path, "heartbeat", ha_cf=f"node oak elm\ndeadtime {HUGE}\nudpport {HUGE}", authkeys=keys)
    assert all(f"{place}: " in said for place in ("ha.cf:2", "ha.cf:3", "authkeys:1", "authkeys:2"))
    check = f"track_file f {{\nfile /run/f\ninit_file {HUGE}\n}}\n"
    assert "old:3: " in imported(
        tmp_path, "keepalived", old=check + INSTANCE.replace("eth0", "eth0\ntrack_file {\nf\n}")
    )
    assert read_votes(f"nodelist {{\nnode {{\nname: a\nquorum_votes: {HUGE}\n}}\n}}").voters == {"a": 1}


@pytest.mark.parametrize(
    "line",
    [
        f"history show -{HUGE}",
        f"history log --limit {'9' * 30}",
        f"simulate --date {'9' * 18}",
        "cluster quorum votes node1 ²",
        f"pcs stonith level add {HUGE} node1 web",
    ],
    ids=lambda line: line[:24],
)
def test_a_huge_or_odd_number_in_a_line_is_refused(line: str):
    with pytest.raises(HashellError):
        Shell().run(line)


def test_a_time_without_end_is_a_thousand_years():
    assert parse_duration("9" * 60 + "h") == parse_duration("P365000D")
    shell = Shell()
    shell.run(f"node standby node1 for {'9' * 19}min")
    assert "3026-" in shell.run("configure show").text


def test_a_rule_can_compare_with_a_huge_number():
    shell = Shell()
    shell.run("node attribute node1 set a 5")
    shell.run(f"configure location l web rule -inf: a integer:gt {HUGE} or a version:gt {HUGE} --force")
    assert plan(shell.session.applied_view()).actions == ()


def test_only_the_last_lifetime_of_an_attribute_counts():
    """The daemon reads these words itself."""
    words = ("-n", "a", "-v", "1", "-l", "reboot")
    assert understand(("crm_attribute", "-l", "typo", *words), "") == understand(("crm_attribute", *words), "")


@pytest.mark.parametrize("encoding", ["undefined", "idna", "punycode", "hex"])
def test_a_codec_of_python_is_no_encoding_of_xml(encoding: str):
    with pytest.raises(TextRefused, match=f"cannot be read in the encoding {encoding}"):
        text_of(f'<?xml version="1.0" encoding="{encoding}"?><!-- é --><cib/>'.encode(), XML)


def test_a_join_token_with_other_letters_is_damaged():
    with pytest.raises(Refused, match="damaged"):
        read_token(f"{TOKEN_PREFIX}abcé")


def test_a_set_without_resources_is_refused_since_no_statement_says_it():
    text = (CASES / "xml" / "order-sets.xml").read_text().replace("</rsc_order>", '<resource_set id="no"/></rsc_order>')
    with pytest.raises(XmlRefused, match=r"line \d+: .*<resource_set> has no <resource_ref>"):
        read_xml(text)


@pytest.mark.parametrize(
    "lines", [['primitive a Dummy description="see node# 5"'], ["primitive a Dummy \\", 'params run="a > b"']]
)
def test_what_looks_like_a_prompt_stays_in_the_middle_of_a_line(lines: list[str]):
    assert list(statements(lines)) == [(1, "".join(lines).replace("\\", ""))]


def test_a_command_can_follow_many_semicolons_in_values():
    command = f"configure primitive f stonith:fence_x params pcmk_host_map={'a:1;' * 100} run=a>b"
    step = first_step(f"{command}; status", "")
    assert (step.command, step.rest) == (command, "status")


def test_a_line_can_have_many_commands():
    assert len(classify("status;" * 2000, "")) == 2000


def test_settings_are_read_as_people_write_them_and_the_others_are_named(tmp_path: Path):
    path = tmp_path / "settings"
    path.write_text('Editing = "VI" # mine\nsocket = \'/run/a.sock\'\neditor = "/my programs/ed"\n\nwait = soon\nvi\n')
    assert read_settings(str(path)) == {"editing": "vi", "socket": "/run/a.sock", "editor": '"/my programs/ed"'}
    assert unused_settings(str(path)) == [
        f"{path}:5 is not used: expected one of off, on",
        f"{path}:6 is not used: expected OPTION = VALUE",
    ]
