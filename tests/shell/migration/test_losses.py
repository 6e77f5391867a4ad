"""What the user sees of the account, and what happens when an import loses something."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from hashell.errors import Refused
from hashell.outcomes import Listing, Message
from hashell.views.as_json import to_json
from tests.shell.memory import Shell


CONF = """\
<cluster name="shop" config_version="3">
  <clusternodes><clusternode name="n1"/><clusternode name="n2"/></clusternodes>
  <fencedevices><fencedevice name="spare" agent="fence_apc" passwd="s3cret"/></fencedevices>
  <rm>
    <service name="web"
        colour="red">
      <oddity name="disk" password="s3cret"><ip address="10.0.0.9"/></oddity>
    </service>
  </rm>
</cluster>
"""
LOSS = "cluster.conf:7: oddity disk: no agent is known that does the same; the rest of web stays stopped"


@pytest.fixture
def line(tmp_path: Path) -> str:
    (tmp_path / "cluster.conf").write_text(CONF)
    return f"cluster import {tmp_path}/cluster.conf n1=10.0.0.1 n2=10.0.0.2 --own n1 --dir {tmp_path}/out"


def test_a_loss_is_an_error_that_names_its_line_and_the_way_on(line: str, tmp_path: Path) -> None:
    with pytest.raises(Refused, match=f"(?s){LOSS}.*--partial"):
        Shell().run(line)
    assert not (tmp_path / "out").exists()


def test_partial_writes_the_rest_and_keeps_the_service_stopped(line: str, tmp_path: Path) -> None:
    said = Shell().run(f"{line} --partial")
    assert isinstance(said, Message)
    assert said.warnings[0].startswith(f"LOST: {LOSS}")
    assert "UNSAFE" in said.warnings[1]
    assert said.warnings[-1].startswith("cluster.conf:6: colour (in service) is not carried over")
    assert "fencedevice" in said.notes[-1]
    assert "target-role=Stopped" in (tmp_path / "out" / "cman.crm").read_text()


def test_a_dry_run_shows_everything(line: str) -> None:
    shown = Shell().run(f"{line} --dry-run")
    assert isinstance(shown, Listing)
    assert shown.text.startswith(f"# LOST: {LOSS}")
    for part in ("Without --dry-run, this ends with an error", "Without effect here:", "[cluster]", "group web"):
        assert part in shown.text


@pytest.mark.parametrize("option", ["--dry-run", "--partial"])
def test_json_has_each_statement_and_no_password(line: str, option: str) -> None:
    outcome = Shell().run(f"{line} {option}")
    assert outcome is not None
    text = to_json(outcome).decode()
    data = json.loads(text)["data"]
    fates = {(one["line"], one["word"]): one["fate"] for one in data["account"]}
    wanted = {(1, "name"): "carried-over", (3, "passwd"): "no-effect", (6, "colour"): "unread", (7, "oddity"): "lost"}
    assert wanted.items() <= fates.items()
    assert data["losses"][0].startswith(LOSS)
    assert "s3cret" not in text


def test_a_service_of_an_unknown_kind_is_a_loss(line: str, tmp_path: Path) -> None:
    (tmp_path / "cluster.conf").write_text(CONF.replace("<rm>", '<rm><pvevm autostart="1" vmid="100"/>'))
    with pytest.raises(Refused, match=r"cluster\.conf:4: pvevm 100: no agent is known"):
        Shell().run(line)
