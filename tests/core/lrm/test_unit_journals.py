"""The journal of a failed unit is read once, and nothing waits for it."""

from __future__ import annotations

import json

import pytest

from hashelld.agents.ocf import PROCESS, URL
from hashelld.cib.document import Cib
from hashelld.model.resource import Agent, Group, Primitive
from tests.core.lrm.lrm_rig import VIP, Rig, act, watch


UNIT = Agent("systemd", "", "app")
ACTIVE = "ActiveState=active\n"
KILLED = "ActiveState=failed\nResult=signal\nExitStatus=9\n"


def entry(message: object, **fields: str) -> str:
    return json.dumps({"__REALTIME_TIMESTAMP": "1", "MESSAGE": message, **fields}) + "\n"


def words(rig: Rig) -> list[str]:
    return [line for said in rig.lrm.last_words.of({VIP}) for line in said.lines]


def fail_start(rig: Rig, rc: int | None = 1) -> Rig:
    rig.order(act(agent=UNIT))
    assert rig.end("vip_start", rc, stdout=KILLED) == ["vip-journal"]
    return rig


@pytest.mark.parametrize("rc", [1, None])
def test_the_recovery_goes_on_while_the_journal_hangs(rc: int | None) -> None:
    rig = fail_start(Rig(), rc)
    assert rig.done[1].is_failed
    rig.order(act("stop", agent=UNIT))
    rig.end("vip_stop")
    before = rig.lrm.status()
    assert (rig.lrm.active(), rig.lrm.in_flight()) == (set(), ())
    rig.end("vip-journal", None)
    assert (rig.lrm.status(), words(rig)) == (before, [])


def test_the_lines_are_cleaned_and_logged_but_stay_out_of_the_status() -> None:
    rig = fail_start(Rig())
    rig.end("vip-journal", stdout='cut"}\n' + entry(None) + entry([*b"\x1b[31mno\x1b[0m disk\x07"]) + entry("no disk"))
    assert words(rig) == [note.fields["text"] for note in rig.said] == ["no disk"]
    assert rig.done[1].reason == "killed by signal 9"
    assert "no disk" not in repr(rig.lrm.status())


def test_a_line_without_an_id_belongs_to_the_run_that_had_begun_although_journald_stores_it_first() -> None:
    journal = ""
    for at, run in ((10, "earlier"), (20, "this")):
        times = {"_SOURCE_REALTIME_TIMESTAMP": str(at), "__REALTIME_TIMESTAMP": str(at + 2)}
        journal += entry(run, __REALTIME_TIMESTAMP=str(at + 1))
        journal += entry("Started", _PID="1", PRIORITY="6", INVOCATION_ID=run, **times)
    rig = fail_start(Rig())
    rig.end("vip-journal", stdout=journal)
    assert words(rig) == ["this"]


def test_a_late_answer_is_not_taken_for_the_cause_of_the_next_failure() -> None:
    rig = fail_start(fail_start(Rig()))
    rig.end("vip-journal", stdout=entry("old"))
    assert words(rig) == []


def test_only_a_new_failure_of_a_monitor_is_read_and_its_lines_stay_until_the_next() -> None:
    rig = Rig()
    rig.order(watch(agent=UNIT))
    for shown, begun in ((ACTIVE, []), (KILLED, ["vip-journal"]), (KILLED, []), (ACTIVE, [])):
        assert rig.end("vip_monitor", stdout=shown) == begun
        if begun:
            rig.end("vip-journal", stdout=entry("panic"))
        rig.at(rig.now + 20_000)
    assert words(rig) == ["panic"]
    rig.end("vip_monitor", stdout=KILLED)
    assert words(rig) == []


def read(*messages: object) -> list[str]:
    rig = fail_start(Rig())
    rig.end("vip-journal", stdout="".join(map(entry, messages)))
    return words(rig)


def test_an_error_is_kept_although_many_routine_lines_follow() -> None:
    routine = [f"closing worker {number}" for number in range(30)]
    assert read("FATAL: no licence", *routine) == ["FATAL: no licence", *routine[-9:]]
    assert read("no cache: No such file or directory", *routine, "FATAL: no licence")[0] == routine[-9]


def test_an_access_log_does_not_push_out_the_cause() -> None:
    requests = [f'::1 - - [09/Jan/2027 16:25:{second}] "GET / HTTP/1.1" 500 -' for second in range(10, 40)]
    error = 'no upstream, request: "GET / HTTP/1.1", host: "shop"'
    assert read("pool exhausted", error, *requests) == ["pool exhausted", error]


def test_a_repeated_line_that_is_the_last_stays_the_last() -> None:
    assert read("no login", "trying", "no login")[-1] == "no login"


@pytest.mark.parametrize(
    "line",
    [
        f"no login {'x' * 5000}",
        f"{'x' * 5000} no login",
        json.dumps({"trace": "x" * 2500, "error": "no login", "more": "x" * 2500}),
    ],
    ids=["first", "last", "json"],
)
def test_a_long_line_is_shortened_to_its_message(line: str) -> None:
    (kept,) = read(line)
    assert "no login" in kept
    assert len(kept) <= 400


@pytest.mark.parametrize(
    "message", ["no login " + '\u00e4"' * 99, [*b"no login \a", *b"x" * 99]], ids=["text", "bytes"]
)
def test_an_entry_that_the_script_has_cut_keeps_its_beginning(message: object) -> None:
    for end in range(100, 110):
        rig = fail_start(Rig())
        rig.end("vip-journal", stdout=entry(message)[:end] + "\n")
        assert words(rig)[0].startswith("no login")


def test_the_lines_of_a_failure_are_handed_on_once_for_its_incident() -> None:
    rig = fail_start(Rig())
    rig.end("vip-journal", stdout=entry("no disk"))
    assert [(one.ended_ms, one.lines) for one in rig.lrm.last_words.take_failures()] == [
        (rig.done[1].ended_ms, ("no disk",))
    ]
    assert rig.lrm.last_words.take_failures() == []


@pytest.mark.parametrize(
    ("members", "units"), [("other app vip later", ["app.service"]), ("vip app", []), ("other app", [])]
)
def test_a_url_that_fails_has_the_lines_of_the_unit_before_it(members: str, units: list[str]) -> None:
    rig = Rig()
    servers = (Primitive(id=name, agent=Agent("systemd", "", name)) for name in ("other", "app", "later"))
    rig.cib = Cib((*servers, Primitive(id=VIP, agent=URL), Group(id="all", members=tuple(members.split()))))
    rig.order(watch(agent=URL))
    rig.end("vip_monitor", 1, stderr="ocf-exit-reason:error 500")
    assert [one.argv[4] for one in rig.running.values()] == units
    if units:
        rig.end("vip-journal", stdout=entry("pool exhausted"))
        assert words(rig) == ["pool exhausted"]


def test_the_lines_of_a_program_are_treated_as_those_of_a_unit() -> None:
    rig = Rig()
    rig.order(watch(agent=PROCESS))
    rig.end("vip_monitor", 1, stdout="\x1b[31mbad\x1b[0m password=hunter22\a\n\n", stderr="ocf-exit-reason:exited")
    rig.at(rig.now + 20_000)
    rig.end("vip_monitor", stdout="hashell-watch-pid:77\n")
    assert words(rig) == [note.fields["text"] for note in rig.said] == ["bad password=******"]
    assert [one.lines for one in rig.lrm.last_words.take_failures()] == [("bad password=******",)]
    assert "bad" not in repr(rig.lrm.status())
