"""The names of resources for completion in bash."""

from __future__ import annotations

import pytest

from hashell.main import main
from hashelld.cib.xml.write import write_xml
from hashelld.model.ids import NO_VERSION
from hashelld.wire.client import CibIs, GetCib
from tests.shell.client.scripted_daemon import daemon, tell
from tests.shell.grammar.scene import cib_of


TEXT = """
node node1
primitive web ocf:heartbeat:Dummy params note='<primitive id="fake">' op monitor interval=10s
primitive db ocf:pacemaker:Stateful
primitive cache ocf:heartbeat:Dummy
rsc_template small ocf:heartbeat:Dummy
group apps web cache
clone dbs db meta promotable=true
bundle box docker image=x
primitive a-very-long-name-of-a-primitive-that-has-more-than-thirty-one-letters ocf:heartbeat:Dummy
location l web 100: node1
property stonith-enabled=false
"""


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "cib.xml"
    path.write_text(write_xml(cib_of(TEXT)), encoding="utf-8")
    return path


@pytest.mark.parametrize(
    ("line", "offered"),
    [
        ("resource start d", ["db", "dbs"]),
        ("resource start db d", ["dbs"]),
        ("resource start ache", ["cache"]),
        ("resource start nosuch", []),
    ],
)
def test_the_program_prints_the_same_names_as_completion(file, capsys, line, offered):
    assert main(["--cib", str(file), "--names", line]) == 0
    quick = [one.partition("\t")[0] for one in capsys.readouterr().out.splitlines()]
    assert main(["--cib", str(file), "--complete", line]) == 0
    assert quick == offered
    assert sorted(quick) == sorted(one.partition("\t")[0] for one in capsys.readouterr().out.splitlines())


def test_a_daemon_is_asked_only_for_its_configuration(tmp_path, capsys):
    asked, words = [], ["--socket", str(tmp_path / "s"), "--names", "resource start w"]

    def answer(ask):
        asked.append(ask.request)
        return [tell(ask, CibIs(NO_VERSION, "d", cib_of(TEXT)))]

    assert (main(words), *capsys.readouterr()) == (0, "", "")
    with daemon(words[1], answer):
        assert main(words) == 0
    assert (capsys.readouterr().out.split()[0], asked) == ("web", [GetCib()])
