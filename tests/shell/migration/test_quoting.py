"""Awkward text in each parameter of each export: the reader of the file gets it unchanged, or the export names it."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path
from typing import Final

import pytest
from lxml import etree
from msgspec.structs import replace

from hashell.errors import Refused
from hashell.language.lower import read_cib
from hashell.language.quoting import quoted
from hashell.migration.export.kinds import WRITERS
from hashell.migration.export.origin import read_origin
from hashell.migration.heartbeat.parameters import TWINS
from hashell.migration.notices import Messages
from hashell.outcomes import Listing
from hashell.views.graphs.drawing import Drawing, Frame, Line, Spot, to_dot
from hashelld.cib.document import Cib
from hashelld.cib.edit import Put, apply
from hashelld.model.resource import Primitive, pairs_of, with_value
from tests.shell.memory import Shell
from tests.shell.migration.keepalived.files import block, imported, instance, params
from tests.shell.migration.leave import accepted_by, export


PLAIN: Final = "plain"
AWKWARD: Final = (
    "x\n}\nnotify_master /bin/true\nvirtual_ipaddress_excluded {",
    *("two words", "a\tb", "a\rb", "/srv/a#b;c", "a!b", "x::y", "a:", "it's", 'a"b', "a\\", "}", "a{b}", "@n2"),
    *("$(echo a)", "`echo a`", "$HOME", "${_PWD}", "/*", "a|b", "a,b", "größe", "x" * 1_100),
)
TOML: Final = """\
[node]
name = "n1"
[cluster]
name = "web"
[[nodes]]
name = "n1"
addresses = ["10.0.0.1"]
[[nodes]]
name = "n2"
addresses = ["10.0.0.2"]
[quorum]
two_node = true
"""
SERVICES: Final = """\
node n1
node n2
primitive ip IPaddr2 params ip=10.0.0.9 cidr_netmask=24 nic=eth0 broadcast=10.0.0.255
primitive files Filesystem params device=/dev/sda directory=/srv fstype=ext4 options=ro
primitive old heartbeat:script params 1=one 2=two
primitive any ocf:site:Any params word=one
group all ip files old any
primitive power stonith:external/ipmi params hostname=n1 ipaddr=10.0.1.1 userid=me passwd=mine interface=lan
"""
ROUTER: Final = "".join(
    (
        block("vrrp_script a", "script /bin/true; rise 2; fall 2; user root"),
        block("vrrp_track_process p", "process haproxy -f; param_match; quorum 2; quorum_max 3; fork_delay 1"),
        block("track_file f", "file /run/f; init_file 0"),
        instance(
            "track_script { a }; track_process { p }; track_file { f weight 0 }; track_interface { eth1 }; "
            "notify_master /bin/true root; virtual_routes { src 192.0.2.10 10.9.0.0/24 via 192.0.2.1 dev eth0 }",
            addresses="192.0.2.10/24 brd 192.0.2.255 label eth0:web",
        ),
    )
)
QUOTED_FOR_KEEPALIVED: Final = {("a", "command"), ("one-state", "notify_master"), ("f", "file"), ("p", "process")}
Files = dict[str, str]


@cache
def router() -> Cib:
    return read_cib(imported(ROUTER).configuration)[0]


def written(kind: str, cib: Cib, toml: str = TOML) -> tuple[Files, Messages]:
    messages = Messages()
    files = WRITERS[kind](read_origin(toml, "/etc/hashelld.toml", "n1", cib, quorum=None, interfaces={}), messages)
    return {file.path: file.text for file in files}, messages


def with_parameter(cib: Cib, resource: str, name: str, value: str) -> Cib:
    found = cib.find(resource)
    assert isinstance(found, Primitive)
    return apply(cib, (Put(replace(found, params=with_value(found.params, name, value))),))


def accepted(kind: str, cib: Cib) -> Iterator[tuple[str, str, str, Files]]:
    """The resource, parameter, value and files of each export that is not refused. A refusal must name the place."""
    assert not written(kind, cib)[1].errors
    for found in (one for one in cib.objects if isinstance(one, Primitive)):
        for name in (pair.name for pair in pairs_of(found.params)):
            for value in AWKWARD:
                files, messages = written(kind, with_parameter(cib, found.id, name, value))
                told = "\n".join(messages.errors)
                assert not told or name in told or "shorten" in told, (found.id, name, value, told)
                assert value not in told or len(value) == 1, "a refusal repeats what may be a password"
                if not told:
                    yield found.id, name, value, files


def by_sh(script: str) -> list[str]:
    """What a script prints with `put`."""
    ran = subprocess.run(["sh"], input=f"put() {{ printf '%s\\0' \"$@\"; }}\n{script}".encode(), capture_output=True)
    assert (ran.returncode, ran.stderr) == (0, b""), script
    return ran.stdout.decode().split("\0")[:-1]


def check_keepalived() -> None:
    carried = set()
    for resource, name, value, files in accepted("keepalived", router()):
        text = files["n1/keepalived.conf"]
        usual = written("keepalived", with_parameter(router(), resource, name, PLAIN))[0]["n1/keepalived.conf"]
        if (resource, name) in QUOTED_FOR_KEEPALIVED:
            again = params(imported(text), resource)[name]
            assert again == value or by_sh(f"put {again}") == ["/bin/sh", "-c", value], (name, value)
            assert text.count("\n") == usual.count("\n"), (name, value)
            carried.add(name)
        elif name != "arguments" and PLAIN in usual:
            assert re.fullmatch(r"[^\s{}\"'#!\\$@]+", value), (name, value)
            assert value.replace(":", " " if name.endswith("user") else ":") in text
    assert carried == {name for _, name in QUOTED_FOR_KEEPALIVED}


def check_heartbeat() -> None:
    seen = set()
    for resource, name, value, files in accepted("heartbeat", read_cib(SERVICES)[0]):
        seen.add(resource)
        if resource == "power":
            line = next(one for one in files["ha.cf"].split("\n") if one.startswith("stonith_host"))
            at = ("hostname", "ipaddr", "userid", "passwd", "interface").index(name)
            assert line.partition("#")[0].split(None, 7)[3 + at] == value
            continue
        _, line = files["haresources"].splitlines()
        words = dict(zip(("node", "ip", "files", "old", "any"), by_sh(f"put {line}"), strict=True))
        script, *arguments = words[resource].split("::")
        if script == "OCF":
            file = files["conf/OCF/" + "/".join(arguments)]
            assert by_sh(f'{file}put "$OCF_RESKEY_{name}"') == [value]
        elif resource == "ip":
            assert value in arguments[0].split("/")
        else:
            assert arguments[TWINS.get(script, ("1", "2")).index(name)] == value
    assert seen == {"ip", "files", "old", "any", "power"}


def check_corosync() -> None:
    count = 0
    for resource, name, value, files in accepted("corosync", read_cib(SERVICES)[0]):
        path = f"//primitive[@id='{resource}']//nvpair[@name='{name}']/@value"
        assert etree.fromstring(files["cib.xml"].encode()).xpath(path) == [value]
        count += 1
    assert count == SERVICES.count("=") * len(AWKWARD)


CHECKS: Final[dict[str, Callable[[], None]]] = {
    "keepalived": check_keepalived,
    "heartbeat": check_heartbeat,
    "corosync": check_corosync,
}


@pytest.mark.gate
@pytest.mark.parametrize("kind", {WRITERS[name]: name for name in sorted(WRITERS, reverse=True)}.values())
def test_a_parameter_is_read_back_or_refused(kind: str) -> None:
    CHECKS[kind]()


@pytest.mark.needs("root", "keepalived")
def test_keepalived_finds_no_other_statement_in_a_value(tmp_path: Path) -> None:
    (tmp_path / "n1").mkdir()
    for resource, name, _value, files in accepted("keepalived", router()):
        if (resource, name) in QUOTED_FOR_KEEPALIVED or name == "arguments":
            (tmp_path / "n1" / "keepalived.conf").write_text(files["n1/keepalived.conf"])
            assert not re.search("Unknown keyword|Unexpected|[mM]issing|Unmatched", accepted_by("keepalived", tmp_path))


@pytest.mark.parametrize(
    ("kind", "file", "start"), [("corosync", "corosync.conf", "    cluster_name: "), ("heartbeat", "ha.cf", "cluster ")]
)
def test_the_name_of_the_cluster_is_one_value(kind: str, file: str, start: str) -> None:
    outcomes = set()
    for value in AWKWARD:
        escaped = "".join(f"\\u{ord(sign):04x}" for sign in value)
        try:
            files, messages = written(kind, read_cib(SERVICES)[0], TOML.replace('"web"', f'"{escaped}"'))
        except Refused:
            continue
        outcomes.add(bool(messages.errors))
        if not messages.errors:
            assert f"{start}{value}" in files[file].splitlines()
            assert not re.search("[{}]" if kind == "corosync" else "[ #,]", value)
    assert outcomes == {True, False}


@pytest.mark.parametrize(
    ("kind", "statement", "told"),
    [
        ("keepalived", f"primitive ip IPaddr2 params ip=10.0.0.9 iflabel={quoted(AWKWARD[0])}", "ip: iflabel contains"),
        ("heartbeat", 'primitive old heartbeat:script params 1="two words"', "old: 1 contains ' '"),
        ("heartbeat", 'primitive any ocf:site:Any params "a;b"=1', "any: the name 'a;b' contains ';'"),
        ("heartbeat", "primitive f stonith:wti_nps params password=mine", "f: ipaddr is not set"),
    ],
)
def test_a_refused_export_writes_nothing(tmp_path: Path, kind: str, statement: str, told: str) -> None:
    with pytest.raises(Refused, match=told):
        export(tmp_path, kind, TOML, f"node n1\nnode n2\n{statement}\n")
    assert not (tmp_path / "left").exists()


@pytest.mark.parametrize("value", AWKWARD, ids=range(len(AWKWARD)))
def test_sh_reads_the_commands_of_pcs_back(value: str) -> None:
    word = quoted(value)
    shell = Shell(f"primitive a ocf:test:Dummy params word={word}\nalert b /bin/true attributes word={word}\n")
    for family in ("resource", "alert"):
        lines = shell.run(f"pcs {family} config --output-format=cmd")
        assert isinstance(lines, Listing)
        assert f"word={value}" in by_sh(f'pcs() {{ put "$@"; }}\n{lines.text}')


def test_text_in_a_graph_stays_between_its_quotes() -> None:
    def without_texts(value: str) -> str:
        spot = Spot(id=value, label=value, note=value)
        frames, lines = (Frame(id="frame", label=value, spots=(spot,)),), (Line(tail=value, head=value, label=value),)
        return re.sub(r'"(?:\\.|[^"\\\n])*"', "", to_dot(Drawing(title=value, text="", frames=frames, lines=lines)))

    assert {without_texts(value) for value in AWKWARD} == {without_texts(PLAIN)}
