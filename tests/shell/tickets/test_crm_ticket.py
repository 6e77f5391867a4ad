"""`crm_ticket` and `crm_simulate`, as people and booth call them."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from hashell.compat.pacemaker.booth import is_without_end
from hashell.compat.pacemaker.run import run
from tests.shell.tickets.site import Site


def test_the_first_call_of_boothd_gets_4_even_without_a_daemon():
    assert run("no-socket", "crm_ticket", ("-g", "-t", "any-ticket-name")).code == 4


@pytest.mark.gate
@pytest.mark.parametrize(
    "words",
    [
        "-S owner -v-1 -S expires -v99999999999 -S term -v3",
        "-S owner --attr-value=-1 -S expires --attr-value=99999999999 -S term --attr-value=3 -S booth-cfg-name -vb",
    ],
    ids=["1.0", "1.2"],
)
def test_booth_grants_and_reads_back(words: str):
    site = Site()
    assert site.tool("crm_ticket -t T -q").code == 105
    assert site.tool(f"crm_ticket -t T -g {words}").code == 4
    assert site.tool("crm_ticket -t T -q").code == 105
    assert site.tool(f"crm_ticket -t T -g --force {words}").code == 0
    title, empty, state = site.tool("crm_ticket -t T -q").out.splitlines()
    assert (title, empty) == ("State XML:", "")
    found = dict(re.findall(r'([\w-]+)="(.*?)"', state))
    assert found.items() >= {"id": "T", "granted": "true", "owner": "-1", "expires": "99999999999", "term": "3"}.items()
    assert site.wait().runs()
    assert site.tool(f"crm_ticket -t T -r --force {words}").code == 0
    assert not site.wait().runs()


def test_attributes_standby_and_cleanup():
    site = Site().booth("-g")
    for line, code, out in (
        ("-S copy --attr-value='in sync'", 0, ""),
        ("-G copy --quiet", 0, "in sync\n"),
        ("-D copy", 0, ""),
        ("-G copy --quiet", 105, ""),
        ("-S standby -v yes", 0, ""),
        ("--get-attr standby", 0, "true\n"),
        ("-a", 0, ""),
        ("-G granted", 0, "true\n"),
        ("-S a -S b -v 1", 64, ""),
        ("-C", 4, ""),
        ("-C --force", 0, "Cleaned up T\n"),
        ("-q", 105, ""),
    ):
        answer = site.tool(f"crm_ticket -t T {line}")
        assert (answer.code, answer.out) == (code, out), line
    assert not site.wait().runs()


def test_a_grant_that_comes_too_late_says_so():
    site = Site()
    answer = site.tool("crm_ticket -t T -g --force -S owner -v7 -S expires -v99 -S term -v3")
    assert (answer.code, bool(answer.err), site.wait().runs()) == (0, True, False)


@pytest.mark.gate
def test_after_a_reboot_of_the_site_boothd_does_not_find_itself_as_the_owner():
    site = Site().booth("-g", lasts_s=6_000).rebooted()
    state = site.tool("crm_ticket -t T -q").out
    assert ('granted="false"' in state, "owner" in state, "expires" in state) == (True, False, False)


@pytest.mark.parametrize(
    ("files", "expires", "expected"),
    [
        (['ticket="T"\n  mode = MANUAL # by hand'], "99", True),
        (["ticket = __defaults__\nmode = manual\nticket = T"], "1000", True),
        (["ticket = T\nmode = manual"], "2000", False),
        (["ticket = U\nmode = manual\nticket = T"], "99", False),
        (["ticket = T\n# mode = manual"], "99", False),
        (["ticket = T\nmode = manual", "ticket = T"], "99", False),
        ([], "99", False),
    ],
)
def test_only_a_manual_ticket_has_no_end(tmp_path: Path, files: list[str], expires: str, *, expected: bool):
    for number, text in enumerate(files):
        (tmp_path / f"{number}.conf").write_text(text)
    assert is_without_end("T", expires, 1000, tmp_path) is expected


def test_a_simulated_grant_changes_nothing(tmp_path: Path):
    site = Site()
    out = site.tool(f"crm_simulate -O {tmp_path}/after --ticket-grant T --simulate --live-check").out
    assert re.search(r"db\t.*Started", out.partition("Revised Cluster Status:")[2])
    assert '<ticket_state id="T" granted="true"' in (tmp_path / "after").read_text()
    assert not site.wait().runs()
