"""The examples of the tour and of the README, typed in their order in a demo: each answers as the page shows."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from hashell.client.agents import InstalledAgents, default_places
from hashell.client.connect import choose, connect, keep_going
from hashell.client.demo_folder import demo_of
from hashell.demo.nodes import DemoCluster
from hashell.grammar.completion.complete import complete
from hashell.planning.waiting.wait import settle_all
from hashell.run import run_line
from hashell.session.session import Session
from hashell.settings import DEMO_FOLDER
from hashell.terminal.prompt.cluster_events import Watch
from hashell.terminal.prompt.toolbar import prompt_state
from hashell.views.render import written
from hashell.views.theme import Theme
from tests.manual.pages import TAB, Typed, examples_of, typed_in
from tests.tidy.sources import ROOT


MORE = "..."
VARYING = re.compile(r"\bDC(?: node\d)?|\d+\.node\d:\d+|\d+(?:\.\d+)? m?s\b")
"""Which node is DC, versions, and measured times."""


def examples(page: str) -> Iterator[Typed]:
    for example in examples_of((ROOT / page).read_text(encoding="utf-8")):
        if example.tag == "console":
            yield from typed_in(example.text)


def prompt_of(session: Session) -> str:
    watch = Watch(session.live_client.another, lambda: None)
    watch.on_connected(session.client)
    _style, mark = prompt_state(watch.report, trouble=watch.trouble)
    star = "*" if session.is_dirty else ""
    return f"hashell({watch.cluster}/{watch.status.node}{mark}){session.level}{star}#"


def lines_of(text: str) -> list[str]:
    return [" ".join(VARYING.sub("", line).split()) for line in text.splitlines() if line.strip()]


def fits(shown: str, answer: str) -> bool:
    """Is the answer what the page shows? A page that shows none leaves it all out."""
    wanted = (r"(?:.*\n)*" if line == MORE else re.escape(line) + "\n" for line in lines_of(shown or MORE))
    return re.fullmatch("".join(wanted), "".join(f"{line}\n" for line in lines_of(answer))) is not None


def at_the_prompt(session: Session, line: str) -> str:
    if line.endswith(TAB):
        session.forget()
        found = complete(line.removesuffix(TAB), len(line) - len(TAB), session)
        return "".join(f"{one.text}  {one.description}\n" for one in found)
    ran = run_line(session, line)
    assert ran.exit_code == 0, line
    settle_all(session, timeout_ms=60_000)
    return "" if ran.outcome is None else written(ran.outcome, Theme(has_colour=False, has_unicode=True, width=80))


def on_the_command_line(socket: str, folder: Path, line: str) -> str:
    environment = {**os.environ, "HASHELL_SOCKET": socket, "PYTHONPATH": str(ROOT)}
    command = [sys.executable, "-m", *shlex.split(line, comments=True)]
    done = subprocess.run(
        command, cwd=folder, env=environment, capture_output=True, text=True, check=False, timeout=180
    )
    assert done.returncode == 0, f"{line}: {done.stderr}"
    return done.stdout


@pytest.mark.slow
@pytest.mark.parametrize("page", ["man/hashell-tour.7.md", "README.md"])
def test_the_examples_answer_as_the_page_shows(demo: DemoCluster, tmp_path: Path, page: str) -> None:
    socket, found = demo.nodes[0].socket, list(examples(page))
    assert len(found) >= 4
    agents = InstalledAgents(default_places({DEMO_FOLDER: demo_of(socket)}))
    with closing(connect(choose({}, cib=None, socket=socket, cluster=None))) as client:
        session = Session(
            client, agents=agents, ask_user=lambda question: pytest.fail(f"the page does not show: {question}")
        )
        keep_going(client, lambda _text: None)
        for prompt, level, line, shown in found:
            if level is None:
                answer = on_the_command_line(socket, tmp_path, line)
            else:
                real = prompt_of(session)  # A busy machine may add a warning where the page shows none.
                assert prompt in (real, real.replace("!", "")), line
                answer = at_the_prompt(session, line)
            assert fits(shown, answer), f"{line}\n{answer}"


def test_an_answer_that_differs_is_found() -> None:
    assert fits("one\n...\nafter 5 ms\n", "one\ntwo\nafter 1.5 s\n")
    assert not fits("one\n...\nthree\n", "one\ntwo\n")
    assert not fits("one\n", "one\ntwo\n")
