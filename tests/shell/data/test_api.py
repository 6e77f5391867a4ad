"""`hashell.connect()` on a file. `tests/e2e/clients/test_python.py` has running daemons."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import pytest

import hashell
from hashell.api.worker import off_main_thread
from hashell.errors import Refused, TimedOut, Unreachable, Usage
from tests.labs.loopback import environment
from tests.shell.data.manual import programs
from tests.shell.data.schema import check_schema
from tests.shell.every_line import LASTING, WEB
from tests.shell.lines import LINES, LOCAL, LOCAL_LEVELS


NEW = "primitive new ocf:hashell:Dummy\n"
ON_CLUSTER = sorted(LINES.keys() - LOCAL - LASTING - {"resource secret"})
"""The other commands work on this machine."""


@pytest.fixture
def cluster(run, tmp_path):
    with hashell.connect(cib=tmp_path / "cib.crm") as made:
        yield made


def ids(cluster: hashell.Cluster) -> list[str]:
    return [one["id"] for one in cluster.run("configure show type:primitive")["objects"]]


def python(code: str, folder: Path) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-c", code]
    return subprocess.run(command, cwd=folder, input="kept\n", capture_output=True, text=True, env=environment())


@pytest.mark.parametrize("line", ["configure show", "node show", "version", "resource stop web --dry-run", "help"])
def test_the_answer_is_what_json_prints(cluster, run, line):
    assert cluster.run(line) == json.loads(run("--json", *line.split())[1])


def test_apply(cluster):
    review = cluster.apply(NEW, dry_run=True)
    check_schema(review)
    assert (review["data"]["changed"], ids(cluster)) == (True, ["web", "db"])
    assert cluster.apply(NEW, if_version=review["data"]["version"])["data"]["objects"] == {"new": "created"}
    assert not cluster.apply(NEW)["data"]["changed"]
    with pytest.raises(Refused) as refused:
        cluster.apply(f"{NEW.strip()} meta priority=1", if_version=review["data"]["version"])
    assert refused.value.problems[0].code == "conflict"


@pytest.mark.parametrize(
    ("prune", "left"), [(False, "web db new"), ([], "web db new"), ("w*", "db new"), (["w*", "d*"], "new")]
)
def test_prune(cluster, prune, left):
    cluster.apply(NEW, prune=prune)
    assert ids(cluster) == left.split()


@pytest.mark.parametrize("options", [{"prune": ""}, {"prune": [""]}, {"if_version": ""}, {"wait": 0}, {"wait": -1.0}])
def test_empty_values_do_not_mean_everything(cluster, options):
    with pytest.raises(Usage):
        cluster.apply(NEW, **options)
    assert ids(cluster) == ["web", "db"]


def test_a_text_that_cannot_be_encoded(cluster):
    with pytest.raises(Usage, match="surrogate"):
        cluster.apply(f"{NEW}# \ud800")


def test_errors_have_the_problems_that_json_prints(cluster, run):
    with pytest.raises(Usage) as raised:
        cluster.run("resource stop nosuch")
    printed = json.loads(run("--json", "resource", "stop", "nosuch")[2])
    assert str(raised.value) == printed["text"]
    assert list(raised.value.problems) == [hashell.Problem(**one) for one in printed["problems"]]


def test_a_command_that_would_ask_needs_yes(cluster):
    with pytest.raises(Refused, match="--yes"):
        cluster.run("configure erase")
    cluster.run("configure erase --yes")
    assert ids(cluster) == []


@pytest.mark.parametrize(
    "line", ["status --watch", "events --follow", "resource logs web -f", "metrics --listen=nonsense"]
)
def test_a_command_that_does_not_end_is_refused(cluster, line):
    with pytest.raises(Usage, match="does not end by itself"):
        cluster.run(line)


def test_options_may_stand_before_the_command(cluster):
    before = ids(cluster)
    cluster.run("--dry-run -y configure erase")
    cluster.run("--dry-run --force configure primitive more ocf:hashell:Dummy")
    assert ids(cluster) == before
    with pytest.raises(Usage, match="--cib cannot come before the command"):
        cluster.run("--cib other.xml status")
    with pytest.raises(Usage, match="not possible from Python"):
        cluster.run("--yes mon")
    cluster.run("--yes configure erase")
    assert ids(cluster) == []


def test_the_files_of_a_simulation(cluster, tmp_path):
    cluster.run(f"configure save {tmp_path}/a.xml")
    answer = cluster.run(f"simulate {tmp_path}/a.xml {tmp_path}/none.xml")
    assert ["error" in one for one in answer["files"]] == [False, True]


@pytest.mark.parametrize(
    "line",
    [
        *("", "configure", "resource stop 'web", "mon", "web", "demo", "demo --script failover", "st --watch"),
        *("events --follow", "metrics --listen=127.0.0.1:0", "options set editing vi", "cib new x", "cib use x"),
    ],
)
def test_what_a_program_cannot_run(cluster, line):
    with pytest.raises(Usage):
        cluster.run(line)


def test_a_closed_cluster_and_one_that_is_not_there(cluster, tmp_path):
    cluster.close()
    with pytest.raises(Usage, match="closed"):
        cluster.status()
    with pytest.raises(Usage, match="not several"):
        hashell.connect(cib="a", socket="b")
    with hashell.connect(socket=tmp_path / "none") as absent:
        for call in (absent.status, absent.events):
            with pytest.raises(Unreachable):
                call()


def test_the_variables_of_the_shell_count(run, tmp_path):
    os.environ.update(HASHELL_SOCKET=str(tmp_path / "none"), CIB_file=str(tmp_path / "cib.crm"))
    with hashell.connect() as cluster:
        assert ids(cluster) == ["web", "db"]


def test_threads_share_a_cluster(cluster):
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda at: cluster.apply(f"primitive r{at} ocf:hashell:Dummy"), range(8)))
    assert len(ids(cluster)) == 10


def test_events_end_after_their_time(cluster):
    assert list(cluster.events(timeout=0)) == []


def test_events_end_with_their_cluster(cluster):
    events = cluster.events()
    cluster.close()
    assert list(events) == []


@pytest.mark.gate
def test_the_process_stays_as_it_is(run, tmp_path):
    code = f"""
import gc, os, signal, sys, hashell
def state():
    handlers = [signal.getsignal(one) for one in signal.valid_signals()]
    return handlers, dict(os.environ), gc.get_threshold(), gc.callbacks[:], sys.getrecursionlimit(), os.getcwd()
before = state()
with hashell.connect(cib="cib.crm") as cluster:
    cluster.apply({NEW!r} + "location l new 1: nosuch", wait=True)
    for line in ("status", "check", "verify", "simulate", "resource stop web --dry-run", "configure load update -"):
        cluster.run(line)
assert state() == before
assert input() == "kept"
"""
    done = python(code, tmp_path)
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")


def test_ctrl_c_reaches_the_work_and_waits_for_it():
    cleaned = []

    def work() -> None:
        try:
            os.kill(os.getpid(), signal.SIGINT)
            while True:
                threading.Event().wait(0.01)
        finally:
            cleaned.append(threading.current_thread().name)

    before = signal.signal(signal.SIGINT, signal.default_int_handler)  # A job in the background ignores it.
    try:
        with pytest.raises(KeyboardInterrupt):
            off_main_thread(work)
    finally:
        signal.signal(signal.SIGINT, before)
    assert cleaned == ["hashell"]


def test_the_import_loads_nothing(tmp_path):
    code = "import sys; old = {*sys.modules}; import hashell; print(*{*sys.modules} - old, hashell.errors.Usage.kind)"
    assert python(code, tmp_path).stdout.split() == ["hashell", "usage"]


@pytest.mark.gate
def test_the_programs_of_the_manual_pass_mypy(tmp_path):
    """mypy sees the package as an installed one, which counts only with `py.typed`."""
    for at, program in enumerate((*programs(), "import hashell\nhashell.connect().run(1)\nhashell.conect()\n")):
        (tmp_path / f"program{at}.py").write_text(program)
    done = python("from mypy.main import main; main(args=['--strict', '--no-error-summary', '.'])", tmp_path)
    assert [line.partition(": ")[0] for line in done.stdout.splitlines()] == ["program2.py:2", "program2.py:3"]


@pytest.mark.parametrize("name", [name for name in ON_CLUSTER if name.partition(" ")[0] not in LOCAL_LEVELS])
def test_no_command_prints_or_meets_a_bug(name, tmp_path, capfd):
    (tmp_path / "cib.crm").write_text(f"node node1\nnode node2\n{WEB}")
    with hashell.connect(cib=tmp_path / "cib.crm") as cluster, suppress(Refused, TimedOut, Usage):
        check_schema(cluster.run(LINES[name][-1].replace("{tmp}", str(tmp_path))))
    assert capfd.readouterr() == ("", "")
