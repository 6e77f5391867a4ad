"""A result that cannot work is never written in silence, and a dry run shows no password."""

from __future__ import annotations

import random
import re
import shutil
from pathlib import Path

import pytest

from hashell.errors import Refused
from hashell.language.lower import read_cib
from hashell.outcomes import Listing, Message
from hashell.session.options import Options
from hashelld.cib.diagnostic import errors
from hashelld.cib.verify.configuration import verify
from tests.shell.memory import Shell
from tests.shell.migration.changes import SAMPLES, order_of, without_resolver


GFS2 = 'name="shared" device="/dev/g" mountpoint="/g" fstype="gfs2"'
FENCED = '<clusternode name="{0}"><fence><method><device name="power" port="{0}"/></method></fence></clusternode>'
ODD = ("", "0", "-1", "9" * 20, "²", "n1", "a b", "it's", "a\\", "$x", "{", "}", '"', "meta", "x" * 300, "::1")


def line_for(folder: Path, services: str, agent: str = "fence_apc") -> str:
    nodes = f"<clusternodes>{FENCED.format('n1')}{FENCED.format('n2')}</clusternodes>"
    devices = f'<fencedevices><fencedevice name="power" agent="{agent}" passwd="s3cret"/></fencedevices>'
    (folder / "cluster.conf").write_text(f"<cluster>{nodes}{devices}<rm>{services}</rm></cluster>")
    return f"cluster import {folder}/cluster.conf n1=10.0.0.1 n2=10.0.0.2 --own n1 --dir {folder}/out"


@pytest.mark.parametrize(("tag", "first"), [("clusterfs", "shared-clone, web"), ("fs", "web")])
def test_all_services_that_need_gfs2_are_named_first_and_last(tmp_path: Path, tag: str, first: str) -> None:
    services = f"""<service name="web"><{tag} {GFS2}/><ip address="10.0.0.7"/></service>
    <service name="mail" depend="service:web"><ip address="10.0.0.8"/></service>
    <service name="other"><ip address="10.0.0.9"/></service>"""
    said = Shell().run(line_for(tmp_path, services))
    assert isinstance(said, Message)
    assert said.warnings[0].startswith(f"DOES NOT RUN: {first} and mail will stay stopped because of shared")
    assert said.text.endswith(said.warnings[0])


def test_gfs2_without_locking_is_mounted_on_one_node_only(tmp_path: Path) -> None:
    services = f'<service name="web"><clusterfs {GFS2} options="lockproto=lock_nolock"/></service>'
    said = Shell().run(line_for(tmp_path, services))
    assert isinstance(said, Message)
    assert "DOES NOT RUN" not in "".join(said.warnings)
    assert "clone" not in (tmp_path / "out" / "cman.crm").read_text()


def test_a_service_in_a_restricted_domain_without_nodes_is_named_first(tmp_path: Path) -> None:
    domain = '<failoverdomain name="d" restricted="1"><failoverdomainnode name="gone"/></failoverdomain>'
    services = f'<failoverdomains>{domain}</failoverdomains><service name="a" domain="d"><ip address="::9"/></service>'
    said = Shell().run(line_for(tmp_path, services))
    assert isinstance(said, Message)
    assert "DOES NOT RUN: a is restricted to d" in said.warnings[0]


def test_an_export_with_a_space_is_lost(tmp_path: Path) -> None:
    with pytest.raises(Refused, match="exportfs takes '/my data' for several directories"):
        Shell().run(line_for(tmp_path, '<service name="a"><nfsclient target="*" path="/my data"/></service>'))


def test_a_resource_must_not_have_the_address_of_a_node(tmp_path: Path) -> None:
    with pytest.raises(Refused, match=r"ip-10\.0\.0\.2 would take n2's own address away"):
        Shell().run(line_for(tmp_path, '<service name="web"><ip address="10.0.0.2"/></service>'))


def test_a_result_that_cannot_be_loaded_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(Refused, match="cannot be loaded: 'stonith:fence apc' is not an agent"):
        Shell().run(line_for(tmp_path, "", agent="fence apc"))


@pytest.mark.parametrize("is_asked_for", [False, True])
def test_a_dry_run_shows_passwords_only_on_request(tmp_path: Path, is_asked_for: bool) -> None:
    shown = Shell(options=Options(asks_for_secrets=is_asked_for)).run(f"{line_for(tmp_path, '')} --dry-run")
    assert isinstance(shown, Listing)
    assert ("s3cret" in shown.text, "******" in shown.text) == (is_asked_for, not is_asked_for)


@pytest.mark.gate
@pytest.mark.parametrize("sample", sorted(SAMPLES.glob("*/*")), ids=lambda path: path.name)
def test_a_sample_with_an_odd_word_can_be_loaded_or_is_refused(sample: Path, tmp_path: Path) -> None:
    folder, chance = shutil.copytree(sample, tmp_path / "copy"), random.Random(sample.name)
    order = order_of((folder / "words").read_text().split(), folder)
    texts = {path: path.read_text() for path in sorted(folder.rglob("*")) if path.is_file()}
    for path in texts:
        path.chmod(0o600)
    words = [(path, word) for path, text in texts.items() for word in re.finditer(r"[\w./:-]+", text)]
    for path, word in chance.sample(words, 10):
        path.write_text(texts[path][: word.start()] + chance.choice(ODD) + texts[path][word.end() :])
        made = without_resolver(sample.parent.name, order)
        cib, found = read_cib(made.configuration)
        assert made.losses or not errors([*found, *verify(cib)])
        path.write_text(texts[path])
