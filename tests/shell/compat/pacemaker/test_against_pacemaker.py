"""The answers are those of Pacemaker's own tools for the same cluster, as far as scripts read them."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from msgspec.structs import replace

from hashell.compat.pacemaker.run import run
from hashell.compat.run import Answer
from hashelld.cib.moves import moves_of
from hashelld.cib.view import TicketState
from hashelld.cib.xml.status import read_view
from hashelld.cib.xml.tree import text_of
from hashelld.cib.xml.write_status import written_view
from hashelld.model.resource import pairs_of
from hashelld.model.score import parse_score
from tests.shell.compat.pacemaker.scene import BUSY, INHERITING, MIXED, VALUES, shown, view_of


pytestmark = pytest.mark.needs("crm_simulate")

CALM = """
cluster nodes=n1,n2,n3 fencing=no quorum=no
  primitive vip ocf:heartbeat:IPaddr2 params ip=10.0.0.9
  primitive w ocf:pacemaker:Dummy
  clone ws w
  property stop-all-resources=true
active vip on n2
active w on n1 n2
node n3 offline
"""
FAILED = """
cluster nodes=n1,n2 fencing=no
  primitive vip ocf:heartbeat:IPaddr2 params ip=10.0.0.9 op monitor interval=10s
  primitive a ocf:pacemaker:Dummy
  primitive b ocf:pacemaker:Dummy meta migration-threshold=3
  primitive c ocf:pacemaker:Dummy
  primitive w ocf:pacemaker:Dummy op monitor interval=10s
  clone ws w
  primitive idle ocf:pacemaker:Dummy
  clone idles idle meta target-role=Stopped
  property node-health-strategy=custom
attribute n2 #health-disk=yellow
active w on n1 n2
failed w monitor on n2 rc=1 count=2
did w stop on n2
active vip on n1
active a on n1
failed vip monitor on n1 rc=7 count=3
failed b start on n1 timeout=yes count=1000000 reason=slow_disk
failed c start on n2 rc=5 count=1000000
"""


@pytest.fixture(params=[MIXED, CALM, FAILED, BUSY], ids=["mixed", "calm", "failed", "busy"])
def file(request: pytest.FixtureRequest, tmp_path: Path) -> Path:
    path = tmp_path / "cib.xml"
    path.write_text(text_of(written_view(view_of(request.param), 7)))
    return path


def ours(file: Path, *words: str) -> Answer:
    """Run our tool."""
    return run("no-socket", words[0], words[1:], str(file))


def theirs(file: Path, *words: str) -> Answer:
    """Run Pacemaker's tool."""
    environment = {**os.environ, "CIB_file": str(file), "PATH": f"{os.environ['PATH']}:/usr/sbin"}
    ran = subprocess.run(words, env=environment, capture_output=True, text=True, timeout=60, check=False)
    return Answer(ran.stdout, ran.stderr, ran.returncode)


@pytest.mark.parametrize(
    "options",
    [
        *(
            "-1",
            "-1r",
            "-1 --include=none,nodes --node=n1",
            "-1rA",
            "-1rf",
            "-1rfAn",
            "-1n",
            "-1ro",
            "-1t",
            "-1D",
            "-s",
        ),
        *(
            "-1b",
            "-1rb",
            "-1bn",
            "-1R",
            "-1rRAf",
            "-1Rn",
            "-1 --include=none,counts,options",
            "-1 -U all -I nodes -I failures",
        ),
        *("-1rf --resource=a", "-1r --resource=db", "-1 --resource=w", "-1rf --resource=vip", "-1n --resource=g"),
        *("-1 --resource=nothing", "-1r --node=n2", "-1f --node=n1", "-1 --node=nobody"),
    ],
)
def test_crm_mon_prints_the_same(file: Path, options: str):
    found, wanted = (tool(file, "crm_mon", *options.split()) for tool in (ours, theirs))
    assert (shown(found.out), found.code) == (shown(wanted.out), wanted.code)


PINGING = """
cluster nodes=n1,n2,n3,n4 fencing=no
  primitive net ocf:pacemaker:ping params host_list="192.0.2.253 192.0.2.254" multiplier=100
  clone nets net
  primitive uplink ocf:pacemaker:ping params host_list="192.0.2.1 192.0.2.2 192.0.2.3" name=up
active net on n1 n2 n3
active uplink on n1
attribute n1 pingd=0 up=2 other=0
attribute n2 pingd=100 up=0
attribute n3 pingd=200
attribute n4 pingd=0
"""


def test_crm_mon_tells_the_same_of_connectivity(tmp_path: Path):
    file = tmp_path / "cib.xml"
    file.write_text(text_of(written_view(view_of(PINGING), 7)))
    found, wanted = (tool(file, "crm_mon", "-1", "--include=none,attributes").out for tool in (ours, theirs))
    assert found.strip() == wanted.strip()
    assert re.findall("Connectivity is (.*)", found) == ["lost", "degraded (Expected=3)", "degraded (Expected=200)"]
    trees = (ET.fromstring(tool(file, "crm_mon", "--output-as=xml").out) for tool in (ours, theirs))
    our_values, their_values = ([one.attrib for one in tree.iter("attribute")] for tree in trees)
    assert our_values == their_values


@pytest.mark.parametrize(("text", "has_work"), [(CALM, True), ("cluster nodes=n1 fencing=no", False)])
def test_crm_simulate_has_the_same_headings_and_actions(tmp_path: Path, text: str, has_work: bool):
    """azure-events-az takes the lines between the second and the third heading for pending actions."""
    file = tmp_path / "cib.xml"
    file.write_text(text_of(written_view(view_of(text), 7)))
    found, wanted = (tool(file, "crm_simulate", "-S", "-x", str(file)).out for tool in (ours, theirs))
    assert re.findall(r"(?m)^\w.*:$", found) == re.findall(r"(?m)^\w.*:$", wanted)
    summary = found.partition("Transition Summary:")[2].partition("Executing Cluster Transition:")[0]
    assert bool(summary.strip()) is has_work
    assert sorted(re.findall(".*Resource action.*", found)) == sorted(re.findall(".*Resource action.*", wanted))


@pytest.mark.parametrize(
    "options",
    [
        "-1X",
        "-X --inactive",
        "-1 --output-as=xml",
        "-Xn",
        "-X --resource=a",
        "-X --resource=dbs",
        "-X --node=n2",
        "-X -I none,dc",
    ],
)
def test_crm_mon_writes_the_same_xml(file: Path, options: str):
    found, wanted = (ET.fromstring(tool(file, "crm_mon", *options.split()).out) for tool in (ours, theirs))
    assert found.tag == wanted.tag
    for path in ("nodes//*", "resources//*", "node_attributes//*", "node_history//*", "failures//*", "summary/*"):
        assert [shape(one) for one in found.iterfind(path)] == [shape(one) for one in wanted.iterfind(path)]
    bans = [
        sorted(one.get("node", "") + one.get("resource", "") for one in root.iter("ban")) for root in (found, wanted)
    ]
    assert bans[0] == bans[1]


def shape(element: ET.Element) -> tuple[str, dict[str, str]]:
    """The tag and the attributes that agents read."""
    left_out = {"feature_set", "description", "locked_to"}
    left_out |= {"version", "mixed_version"}
    left_out |= {"type"} if element.tag == "stack" else {"time"} if element.tag == "last_update" else set()
    return element.tag, {name: value for name, value in element.attrib.items() if name not in left_out}


@pytest.mark.parametrize(
    "words",
    [
        "-W -r old",
        "-W -r vip",
        "-W -r b",
        "-W -r up",
        "-QW -r db",
        "-QW -r b",
        "-W -r g",
        "-W -r cgs",
        "-W -r c1",
        "-l",
        "-L",
        "-W -r nobody",
    ],
)
def test_crm_resource_answers_the_same(file: Path, words: str):
    found, wanted = ours(file, "crm_resource", *words.split()), theirs(file, "crm_resource", *words.split())
    assert (sorted(found.out.splitlines()), found.code) == (
        sorted(wanted.out.splitlines()),
        wanted.code,
    )


TIED = MIXED.replace(
    "  location no-master dbs rule role=Promoted -inf: #uname ne n1\n",
    """  location lg g 5: n1
  colocation vip-with-db inf: vip dbs:Promoted
  colocation g-with-vip 100: g vip
  colocation off-not-with-g -inf: off g
  rsc_template base ocf:pacemaker:Dummy params fake=template
  primitive made @base meta is-managed=false
""",
)


@pytest.fixture
def tied(tmp_path: Path) -> Path:
    path = tmp_path / "tied.xml"
    path.write_text(text_of(written_view(replace(view_of(TIED), tickets={"site": TicketState(is_granted=True)}), 7)))
    return path


@pytest.mark.needs("pacemaker:Dummy", "linbit:drbd")
@pytest.mark.parametrize("form", ["text", "xml"])
@pytest.mark.parametrize(
    "words",
    [
        *("-q -r vip", "-q -r made", "-w -r made", "-Y", "-Y -r b", "-Y -N n2", "-Y -r vip -N n1", "-Y -r off -N n2"),
        *("-a -r vip", "-A -r vip", "-A -r off", "-a -r a", "-a -r a --force", "-a --recursive -r dbs", "-l", "-L"),
        *("-W -r vip", "-W -r b", "-g ip -r vip", "--list-agents ocf:linbit", "--list-ocf-alternatives ping"),
    ],
)
def test_crm_resource_describes_the_same(tied: Path, words: str, form: str):
    found, wanted = (tool(tied, "crm_resource", f"--output-as={form}", *words.split()) for tool in (ours, theirs))
    assert (found.code, wanted.code) == (0, 0)
    if form == "text":
        assert found.out == wanted.out
        return
    trees = [
        [(*shape(one), (one.text or "").strip()) for one in ET.fromstring(ran.out).iterfind(".//*")]
        for ran in (found, wanted)
    ]
    assert trees[0] == trees[1]


@pytest.mark.parametrize("words", ["-1c", "-1 --include=none,tickets,bans", "-1 --neg-locations=other"])
def test_crm_mon_prints_the_same_tickets_and_bans(tied: Path, words: str):
    found, wanted = (tool(tied, "crm_mon", *words.split()) for tool in (ours, theirs))
    assert shown(found.out) == shown(wanted.out)


@pytest.mark.parametrize(
    "lines",
    [
        *("-B -r vip", "-B -r vip -N n2", "-B -r dbs", "-B -r dbs -N n2 --promoted", "-B -r b", "-B -r vip -N n9"),
        *("-M -r vip", "-M -r vip -N n2", "-M -r vip -N n1", "-M -r vip -N n1 -f", "-M -r vip -N n2 --force"),
        *("-M -r dbs -N n2 --master", "-B -r vip -N n2; -M -r vip -N n2", "-M -r vip -N n2 -u never"),
        *("-M -r vip -N n2 -f; -U -r vip -N n1", "-M -r vip -N n2 -f; -U -r vip -N n1 -f", "-B -r vip; -U -r vip"),
        *("-B -r vip; -U --expired", "-r g -m -p target-role -v Started", "-r g -m -p target-role -v Started -f"),
        *("-r g -m -d target-role", "-r db -m -d notify", "-r vip -p ip -v 10.0.0.1"),
    ],
)
def test_crm_resource_changes_the_same(tied: Path, lines: str):
    results, text = [], tied.read_text()
    for change in (ours, theirs):
        tied.write_text(text)
        codes = [change(tied, "crm_resource", *line.split()).code for line in lines.split("; ")]
        cib = read_view(tied.read_text(), 0).cib
        places = {(one.id, one.node, parse_score(one.score or ""), one.role == "Promoted") for one in moves_of(cib)}
        values = {
            (one.id, pair.name, pair.value) for one in cib.resources for pair in pairs_of((*one.meta, *one.params))
        }
        results.append((codes, places, values))
    assert results[0] == results[1]


@pytest.mark.parametrize("words", VALUES)
def test_crm_resource_finds_the_same_values(tmp_path: Path, words: str):
    path = tmp_path / "cib.xml"
    path.write_text(text_of(written_view(view_of(INHERITING), 7)))
    found, wanted = (tool(path, "crm_resource", *words.split()) for tool in (ours, theirs))
    assert found.out == wanted.out


@pytest.mark.parametrize(
    "words",
    [
        "-Q",
        "-Q -o nodes",
        "-Q -o status",
        "-Q -n",
        "-Q --xpath //node_state[@crmd='online']//nvpair",
        "-Q --xpath //nvpair[@name='rack']",
        "-Q -e --xpath //primitive",
        "-Q --xpath //nothing",
    ],
)
def test_cibadmin_answers_the_same(file: Path, words: str):
    found, wanted = ours(file, "cibadmin", *words.split()), theirs(file, "cibadmin", *words.split())
    assert (found.out, found.code) == (wanted.out, wanted.code)


@pytest.mark.parametrize(
    "words",
    [
        "-G -r vip -N n1",
        "-G -q -r b -N n1",
        "-G -r a -N n1",
        "-G -r vip -n monitor -I 10s -N n1",
        "-G -r vip",
        "-r vip",
    ],
)
def test_crm_failcount_answers_the_same(file: Path, words: str):
    found, wanted = ours(file, "crm_failcount", *words.split()), theirs(file, "crm_failcount", *words.split())
    assert found.code == wanted.code
    assert found.code or found.out == wanted.out


CONFIGURED = (
    '<cib epoch="1" num_updates="0" admin_epoch="0" validate-with="pacemaker-3.0"><configuration>'
    '<crm_config/><nodes/><resources><primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/></resources>'
    "<constraints>{}</constraints></configuration><status/></cib>"
)


@pytest.mark.parametrize(
    "constraint",
    [
        '<rsc_location id="near" rsc="web" node="n1" score="5"/>',
        '<rsc_location id="near" rsc="web" node="n1" score="high"/>',
        "<rsc_location",
    ],
)
def test_crm_verify_judges_the_same(tmp_path: Path, constraint: str):
    configured = tmp_path / "configured.xml"
    off = '<cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set>'
    text = CONFIGURED.format(constraint).replace("<crm_config/>", f"<crm_config>{off}</crm_config>")
    configured.write_text(text)
    found, wanted = (tool(configured, "crm_verify", "-x", str(configured)) for tool in (ours, theirs))
    assert found.code == wanted.code
    assert found.err == ("" if found.code == 0 else "\n".join(wanted.err.splitlines()[-2:]) + "\n")


def test_crm_verify_needs_a_configuration(tmp_path: Path):
    for words in ((), ("-x", str(tmp_path / "missing.xml"))):
        found, wanted = (tool(tmp_path / "none", "crm_verify", *words) for tool in (ours, theirs))
        assert (found.code, wanted.code) == (1, 1)


CONSTRAINT = '<rsc_location id="new" rsc="vip" node="n2" score="5"/>'
CHANGES = [
    ("-C", "-o", "constraints", "-X", CONSTRAINT),
    ("-C", "-o", "constraints", "-X", '<rsc_location id="l" rsc="vip" node="n2" score="5"/>'),
    ("-M", "--allow-create", "-o", "constraints", "-X", CONSTRAINT),
    ("-M", "-o", "constraints", "-X", CONSTRAINT),
    ("-M", "-X", '<rsc_location id="l" score="7"/>'),
    ("-R", "-o", "constraints", "-X", '<rsc_location id="l" rsc="vip" node="n2" score="5"/>'),
    ("-R", "-o", "constraints", "-X", CONSTRAINT),
    ("-D", "-X", '<rsc_location id="l"/>'),
    ("-D", "-X", '<rsc_location id="nothing"/>'),
    ("-D", "--xpath", "//rsc_location[@node='n3']"),
]


@pytest.mark.parametrize("words", CHANGES, ids=lambda words: " ".join(words[:4]))
def test_cibadmin_changes_the_same(tmp_path: Path, words: tuple[str, ...]):
    results = []
    for at, change in enumerate((ours, theirs)):
        file = tmp_path / f"{at}.xml"
        file.write_text(text_of(written_view(view_of(MIXED), 7)))
        ran = change(file, "cibadmin", *words)
        results.append((ran.code, read_view(file.read_text(), 0).cib))
    assert results[0] == results[1]


def test_a_patch_moves_a_change_from_one_file_to_another(tmp_path: Path):
    old, new, live = (tmp_path / name for name in ("old.xml", "new.xml", "live.xml"))
    for path in (old, new, live):
        path.write_text(text_of(written_view(view_of(MIXED), 7)))
    assert ours(new, "cibadmin", "-C", "-o", "constraints", "-X", CONSTRAINT).code == 0
    for made in (ours, theirs):
        patch = made(new, "crm_diff", "-o", str(old), "-n", str(new))
        assert patch.code == 1
        (tmp_path / "patch").write_text(patch.out)
        live.write_text(old.read_text())
        assert ours(live, "cibadmin", "--patch", "-x", str(tmp_path / "patch")).code == 0
        assert read_view(live.read_text(), 0).cib == read_view(new.read_text(), 0).cib
    assert ours(live, "cibadmin", "--patch", "-x", str(tmp_path / "patch")).code == 103, "the file has changed"
    assert ours(new, "crm_diff", "-o", str(new), "-n", str(new)).code == 0


def test_a_patch_without_versions_fits_a_file_that_has_changed(tmp_path: Path):
    old, new = tmp_path / "old.xml", tmp_path / "new.xml"
    for path in (old, new):
        path.write_text(text_of(written_view(view_of(MIXED), 7)))
    assert ours(new, "cibadmin", "-C", "-o", "constraints", "-X", CONSTRAINT).code == 0
    patch = ours(new, "crm_diff", "--no-version", "-o", str(old), "-n", str(new)).out
    assert ours(old, "crm_standby", "-N", "n1", "-v", "on").code == 0
    assert ours(old, "cibadmin", "--patch", "-X", patch).code == 0


def test_reading_what_was_written_gives_the_same_state():
    view = view_of(MIXED)
    read = read_view(text_of(written_view(view, 7)), None)
    for before, after in zip(view.nodes, read.nodes, strict=True):
        assert (after.node, after.online, after.unclean) == (before.node, before.online, before.unclean)
        assert after.status.attributes == before.status.attributes
        assert after.status.failures == before.status.failures
        assert len(after.status.operations) == len(before.status.operations)
