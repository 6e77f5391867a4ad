"""What holds for every kind of import: the pause that is tolerated, and what the output leads with."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.cluster.config_files import timer_set_in
from hashell.errors import Refused
from hashell.migration.sources import KINDS
from hashell.outcomes import Listing, Message
from hashell.session.options import Options
from tests.shell.memory import Shell


CLASSIC = """\
logfile /var/log/ha-log
mcast eth0 225.0.0.1 694 1 0
ping 10.211.55.1
compression bz2
auto_failback on
node n1 n2
"""


def corosync(totem: str = "", nodes: int = 2) -> str:
    members = "".join(f"node {{\nname: n{at}\nring0_addr: 10.0.0.{at}\n}}\n" for at in range(1, nodes + 1))
    return f"totem {{\nversion: 2\n{totem}\n}}\nnodelist {{\n{members}}}\n"


def cman(totem: str = "", third: str = "") -> str:
    members = "".join(f'<clusternode name="{name}"/>' for name in ("n1", "n2", third) if name)
    return f'<cluster name="c" config_version="1"><totem {totem}/><clusternodes>{members}</clusternodes></cluster>'


def vrrp(lines: str = "", number: int = 7) -> str:
    address = f"virtual_ipaddress {{\n10.0.0.{number}/24\n}}"
    return f"vrrp_instance v{number} {{\ninterface eth0\nvirtual_router_id {number}\n{lines}\n{address}\n}}\n"


WITHOUT_TIMERS = {"heartbeat": CLASSIC, "corosync": corosync(), "cman": cman(), "keepalived": vrrp()}
PAUSES_MS = {
    "heartbeat": {
        CLASSIC: 30_000,
        f"{CLASSIC}keepalive 2\ndeadtime 10\ninitdead 10\nwatchdog /dev/watchdog\n": 10_000,
        f"{CLASSIC}keepalive 2\ndeadtime 5\n": 5_000,
        f"{CLASSIC}keepalive 1ms\ndeadtime 50ms\n": 50,
    },
    "corosync": {
        corosync(): 6_600,
        corosync(nodes=3): 8_030,
        corosync("token: 5000\nconsensus: 7500"): 12_500,
        corosync("token: 1000\ntoken_coefficient: 0", nodes=5): 2_200,
        corosync("token: 20"): 400,
    },
    "cman": {
        cman(): 12_000,
        cman(third="10.0.0.3"): 22_000,
        cman('token="5000"'): 6_000,
        cman('consensus="4800"'): 14_800,
    },
    "keepalived": {
        vrrp(): 4_000,
        vrrp("advert_int 5"): 20_000,
        vrrp("advert_int 0"): 4_000,
        vrrp("version 3\nadvert_int 0.01"): 400,
        vrrp("down_timer_adverts 9"): 10_000,
        "global_defs {\nvrrp_down_timer_adverts 5\n}\n" + vrrp(): 6_000,
        vrrp("advert_int 1") + vrrp("advert_int 2", number=8): 8_000,
    },
}


def command(folder: Path, kind: str, text: str, more: str = "") -> str:
    """Write the old cluster's files, and return the line that imports them."""
    old = folder / ("ha.cf" if kind == "heartbeat" else "old.conf")
    old.write_text(text)
    (folder / "haresources").write_text("n1 10.211.55.24/24/eth0/10.211.55.255 httpd\n")
    (folder / "authkeys").touch(0o600)
    (folder / "authkeys").write_text("auth 1\n1 sha1 s3cret\n")
    return f"cluster import {kind} {old} n1=10.0.0.1 n2=10.0.0.2 {more} --own n1 --dir {folder}/out"


@pytest.mark.parametrize(("kind", "case"), [(kind, case) for kind in KINDS for case in range(len(PAUSES_MS[kind]))])
def test_the_old_pause_is_tolerated_and_no_longer_one(tmp_path: Path, kind: str, case: int):
    text, pause_ms = list(PAUSES_MS[kind].items())[case]
    said = Shell().run(command(tmp_path, kind, text))
    assert isinstance(said, Message)
    timers = timer_set_in((tmp_path / "out" / "hashelld.toml").read_text())
    assert timers.pause_ms == pause_ms
    assert f"A pause of {pause_ms / 1000:g} s is tolerated" in said.notes[0]
    assert ("reconfigure --timers standard" in said.notes[0]) == (timers.deadtime_ms > 3_000)
    assert ("reconfigure --timers" in said.notes[0]) == (timers.deadtime_ms > 120)


def test_the_slowest_file_of_keepalived_counts(tmp_path: Path):
    (tmp_path / "n2.conf").write_text(vrrp("advert_int 3"))
    Shell().run(command(tmp_path, "keepalived", vrrp(), f"n2={tmp_path}/n2.conf"))
    assert timer_set_in((tmp_path / "out" / "hashelld.toml").read_text()).pause_ms == 12_000


@pytest.mark.parametrize("kind", KINDS)
def test_what_needs_no_decision_is_one_line_and_the_dry_run_and_json_have_it_all(tmp_path: Path, kind: str):
    line = command(tmp_path, kind, WITHOUT_TIMERS[kind])
    shown, said, for_programs = (
        Shell().run(f"{line} --dry-run"),
        Shell().run(line),
        Shell(options=Options(json=True, force=True)).run(line),
    )
    assert isinstance(shown, Listing)
    assert isinstance(said, Message)
    assert isinstance(for_programs, Message)
    timers, rest = said.notes
    assert "--dry-run" in rest
    assert "port 5409" in said.text
    assert set() < set(said.warnings) < set(for_programs.warnings)
    assert for_programs.warnings == for_programs.data["notices"]
    for part in (timers, "Without effect here:", *(one.partition(": ")[2] for one in for_programs.warnings)):
        assert part in shown.text


@pytest.mark.parametrize("kind", KINDS)
def test_a_failed_import_has_only_its_errors(tmp_path: Path, kind: str):
    line = command(tmp_path, kind, WITHOUT_TIMERS[kind]).replace("n2=10.0.0.2", "n2=10.0.0.1")
    with pytest.raises(Refused) as refused:
        Shell().run(line)
    first, *more = str(refused.value).splitlines()
    assert "address 10.0.0.1" in first
    assert all(one.startswith("nothing was imported") for one in more)


def test_a_failed_dry_run_has_the_notices_below_its_error(tmp_path: Path):
    with pytest.raises(Refused, match=r"(?s)\Aha.cf:7: Illegal directive.*ping becomes"):
        Shell().run(command(tmp_path, "heartbeat", f"{CLASSIC}colour red\n", "--dry-run"))
