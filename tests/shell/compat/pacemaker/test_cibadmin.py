"""`cibadmin`, `crm_diff`, `crm_rule`, `crm_ticket` and `crm_error` do with a file what Pacemaker's own programs do."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.compat.pacemaker.cluster import LiveCluster
from hashell.compat.pacemaker.run import answered, run
from hashell.compat.pacemaker.xml.changes import difference_of
from hashell.compat.run import USAGE, Answer
from hashell.language.lower import read_cib
from hashelld.cib.xml.document import read_document
from hashelld.cib.xml.tree import read_tree, text_of
from hashelld.cib.xml.write import write_xml
from tests.shell.compat.pacemaker.sent import PURGE
from tests.shell.memory import Shell


CONFIGURATION = """
node 1: n1 attributes rack=1
node 2: n2 utilization cpu=2
property stonith-enabled=false dc-version=2 cluster-name=shop batch-limit=3
rsc_defaults resource-stickiness=5
primitive a ocf:pacemaker:Dummy params fake=1 meta is-managed=true op monitor interval=10s
primitive b ocf:pacemaker:Dummy
primitive c ocf:pacemaker:Dummy meta is-managed=false
group g b c
tag both a g
location past a rule $id=over 1: date lt 2020-01-01
location future a rule $id=later 1: date gt 2090-01-01
location present a rule $id=now 1: date in start=2000-01-01 years=90
location racks a rule $id=timeless 1: defined rack
location year a rule $id=once 1: date spec years=2019
rsc_ticket needs A: a
"""
TICKETS = """<status><tickets><ticket_state id="A" granted="true" last-granted="1700000000"/></tickets></status>"""
NEW = '<primitive id="d" class="ocf" provider="pacemaker" type="Dummy"/>'


def file_with(path: Path, configuration: str = CONFIGURATION) -> Path:
    path.write_text(write_xml(read_cib(configuration)[0]).replace("<status/>", TICKETS))
    return path


def ours(file: Path, line: str) -> Answer:
    name, *words = shlex.split(line)
    return run("no-socket", name, tuple(words), str(file))


def theirs(file: Path, line: str) -> Answer:
    environment = {**os.environ, "CIB_file": str(file), "PATH": f"{os.environ['PATH']}:/usr/sbin"}
    ran = subprocess.run(shlex.split(line), env=environment, capture_output=True, text=True, timeout=60, check=False)
    return Answer(ran.stdout, ran.stderr, ran.returncode)


XPATHS = (
    PURGE,
    "//primitive[meta_attributes/nvpair[@name='is-managed' and @value='false']]",
    "//nvpair[@name='fake']/../..",
    "//group/primitive[last()]",
    "(//primitive)[2]/following-sibling::*/@id",
    "//*[self::group or self::tag][count(*) > 1]",
    "//nvpair[@value > 2]/ancestor::*[@id][1]",
    "//primitive[not(*)]\n| //node[@id=2]",
    "//primitive[position() > 5]",
)
QUERIES = (
    *(f"cibadmin -Q --xpath {shlex.quote(xpath)}" for xpath in XPATHS),
    *(
        f"crm_rule -c -r {rule}"
        for rule in ("over", "later", "now", "timeless", "once", "absent", "over -d 2019-05-05")
    ),
    *(f"crm_ticket {words}" for words in ("-l", "-w", "-q", "-t A -q", "-t A -c", "-t A -G granted", "-t Z -l")),
    *("crm_ticket -t A -G x", "crm_ticket -t A -G x -d 5"),
    *("crm_error -l -X", "crm_error -l -n -X", "crm_error -n -X 105 1", "crm_error -n 2", "crm_error 105"),
)


@pytest.mark.needs("cibadmin")
@pytest.mark.parametrize("line", QUERIES)
def test_the_same_answer(tmp_path: Path, line: str):
    file = file_with(tmp_path / "cib.xml")
    found, wanted = ours(file, line), theirs(file, line)
    assert (found.out.rstrip("\n"), found.code) == (wanted.out.rstrip("\n"), wanted.code)


CHANGES = (
    f"cibadmin --force --delete-all --xpath {shlex.quote(PURGE)}",
    "cibadmin --delete --xpath '//rsc_location[rule/date_expression]'",
    "cibadmin --scope crm_config --delete --xpath \"//nvpair[@name='batch-limit']\"",
    "cibadmin -D -o nodes -X '<tag id=\"both\"/>'",
    f"cibadmin -C -o resources -X '<resources>{NEW}</resources>'",
    'cibadmin -M -X \'<nvpair id="a-instance_attributes-fake" value="value++"/>\'',
    "cibadmin -R -o constraints -x {other}",
    'cibadmin -R -A "//rsc_ticket" -X \'<rsc_ticket id="new" rsc="a" ticket="Z"/>\'',
    *(
        "crm_ticket -t A -s",
        "crm_ticket -t A -r -f",
        "crm_ticket -t A -S owner -v 1",
        "crm_ticket -t A -D last-granted",
    ),
)


@pytest.mark.needs("cibadmin")
@pytest.mark.parametrize("line", CHANGES)
def test_the_same_change(tmp_path: Path, line: str):
    other, results = file_with(tmp_path / "other.xml", "primitive z ocf:pacemaker:Dummy"), []
    for program in (ours, theirs):
        file = file_with(tmp_path / "cib.xml")
        assert program(file, line.replace("{other}", str(other))).code == 0
        document = read_document(file.read_text())
        results.append((document.cib, document.status))
    assert results[0] == results[1]


@pytest.mark.needs("cibadmin")
def test_the_empty_configuration_is_one_for_pacemaker(tmp_path: Path):
    file = tmp_path / "cib.xml"
    file.write_text(ours(file, "cibadmin --empty pacemaker-3.0").out)
    assert 'validate-with="pacemaker-3.0"' in file.read_text()
    assert theirs(file, f"cibadmin -C -o resources -X '{NEW}'").code == 0


@pytest.mark.parametrize("program", [ours, pytest.param(theirs, marks=pytest.mark.needs("cibadmin"))])
def test_a_patch_without_versions_leaves_the_changes_of_others(tmp_path: Path, program):
    def changed(text: str) -> str:
        text = text.replace("fake=1", "fake=2").replace("group g b c", "group g c b").replace(" dc-version=2", "")
        return f"{text}op_defaults timeout=5\n"

    by_others = CONFIGURATION.replace("batch-limit=3", "batch-limit=9").replace("is-managed=true", "is-managed=false")
    old, new = file_with(tmp_path / "old"), file_with(tmp_path / "new", changed(CONFIGURATION))
    patch = difference_of(read_tree(old.read_text()), read_tree(new.read_text()))
    patch.children = patch.all("change")
    (tmp_path / "patch").write_text(text_of(patch))
    live, wanted = file_with(tmp_path / "live", by_others), file_with(tmp_path / "wanted", changed(by_others))
    assert program(live, f"cibadmin --patch -x {tmp_path / 'patch'}").code == 0
    assert set(read_document(live.read_text()).cib.objects) == set(read_document(wanted.read_text()).cib.objects)


REFUSED = {
    "cibadmin -d -A '//primitive['": "XPath",
    "cibadmin -d -A 'count(//primitive)'": "must be elements",
    "cibadmin -d -A '//primitive[unknown()]'": "XPath",
    "cibadmin -d -A '//resources/text()'": "only elements and attributes",
    "cibadmin -d -A /cib": "cannot be deleted",
    "cibadmin -d -A //lrm_resource": "only the configuration",
    "cibadmin -R -X '<status/>'": "only the configuration",
    "cibadmin -M -X '<cib remote-tls-port=\"1\"/>'": "only the configuration",
    "cibadmin -Q -o resource": "is not a section",
    f"cibadmin -C -X '{NEW}'": "--scope",
}


@pytest.mark.parametrize("line", REFUSED)
def test_what_a_cluster_would_not_carry_out_is_refused(line: str):
    shell, (name, *words) = Shell(), shlex.split(line)
    answer = answered(LiveCluster(shell.session), name, tuple(words))
    assert (answer.code, shell.client.serial) == (USAGE, 1)
    assert REFUSED[line] in answer.err


TICKET_DAY = """\
-t B -q; -t B -l; -t B -C; -t B -D a; -t B -q; -t A -g; -t A -r; -t A -S granted -v true; -t A -S a; -g -f;
-t A -g --force -S owner -v-1 -S expires -v99 -S term -v3; -t A -q; -q; -L; -l; -t A -G owner --quiet; -t A -G id;
-t A -r --force -S owner --attr-value=5 -S booth-cfg-name --attr-value=booth; -t A -q; -t A -v 1 -S a; -t A -S e -v '';
-t A -S b -v 2 -D a -D term; -t A -q; -t A -s -g -f -S last-granted -v 5; -L; -t A -C; -t A -a -r -f; -t A -q; -t A -C;
-t A -q; -t C -s; -l; -L; -w; -t A -c; -t C -c; -t C -G granted; -t C -G standby; -t C -C -f; -t Z -C -f; -l"""


@pytest.mark.needs("cibadmin")
def test_a_ticket_goes_through_the_same_states(tmp_path: Path):
    mine, real = file_with(tmp_path / "ours.xml"), file_with(tmp_path / "theirs.xml")
    for words in TICKET_DAY.split(";"):
        found, wanted = ours(mine, f"crm_ticket {words}"), theirs(real, f"crm_ticket {words}")
        assert found.code == wanted.code, words
        parts = [sorted(re.split(r", |[()]", one.out.rstrip("\n"))) for one in (found, wanted)]  # -L has no order.
        assert found.code or parts[0] == parts[1], words


@pytest.mark.parametrize("words", ["-t B -g", "-t A -r", "-t A -C", "-t A -D granted", "-t B -S granted -v yes"])
def test_a_ticket_changes_hands_only_by_force(tmp_path: Path, words: str):
    file = file_with(tmp_path / "cib.xml")
    before = file.read_text()
    assert (ours(file, f"crm_ticket {words}").code, file.read_text()) == (4, before)
    assert ours(file, f"crm_ticket {words} --force").code == 0


def test_there_is_no_dc_version_without_a_dc_even_if_one_is_stored():
    shell = Shell("node node1\nproperty dc-version=2.1.5 cluster-name=shop")
    shell.client.status = replace(shell.client.status, dc=None)
    shown = answered(LiveCluster(shell.session), "cibadmin", ("-Q", "-o", "crm_config")).out
    assert ("dc-version" in shown, 'value="shop"' in shown, 'value="hashelld"' in shown) == (False, True, True)
