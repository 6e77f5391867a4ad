"""The prompt and the full screen, which draw on the terminal themselves."""

from __future__ import annotations

import io
import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress

import pexpect
import pyte

from tests.e2e.leaks.judge import Judge
from tests.e2e.leaks.runner import COLUMNS
from tests.e2e.leaks.scene import LIMIT_S
from tests.labs.loopback import environment
from tests.labs.waiting import wait_until


_LINES = 150


@contextmanager
def terminal(judge: Judge, channel: str, *words: str) -> Iterator[pexpect.spawn]:
    """Run the shell until it ends. Everything that it has sent to the terminal is searched."""
    judge.begin()
    variables = environment(**judge.scene.variables, HOME=f"{judge.folder}/home", PROMPT_TOOLKIT_NO_CPR="1")
    command = [sys.executable, "-m", "hashell", *words]
    child = pexpect.spawn(command[0], command[1:], env=variables, encoding="utf-8", dimensions=(_LINES, COLUMNS))
    with closing(child):
        child.timeout, child.logfile_read = LIMIT_S, io.StringIO()
        yield child
        child.expect(pexpect.EOF)
    judge.search(channel, channel, child.logfile_read.getvalue())


def await_shown(child: pexpect.spawn, wanted: str) -> None:
    """Wait until the screen shows a text. It may arrive in pieces: characters that are there already are not sent."""
    screen = pyte.Screen(COLUMNS, _LINES)
    stream = pyte.Stream(screen)
    stream.feed(child.logfile_read.getvalue())

    def is_shown() -> bool:
        with suppress(pexpect.TIMEOUT):
            stream.feed(child.read_nonblocking(1 << 16, timeout=0))
        return any(wanted in line for line in screen.display)

    wait_until(is_shown, LIMIT_S, f"the screen shows {wanted}")


def look_at_the_full_screen(judge: Judge) -> None:
    """The overview, all problems, and the descriptions of a failed resource and of a node with attributes."""
    tag = {place: f"mk{at:03}" for at, place in enumerate(judge.scene.marks.places)}
    for keys, wanted in (
        ("p", "refused"),
        ("/failing\rG\r", "refused"),
        (":node show node2\r", tag["a transient attribute of node2"]),
    ):
        with terminal(judge, "mon", "mon") as child:
            await_shown(child, "x-plain")
            child.send(keys)
            await_shown(child, wanted)
            child.sendintr()


def type_at_the_prompt(judge: Judge) -> str:
    """Returns the history file. What is typed shows on the screen, so that mark is taken off the faults."""
    secret = judge.scene.marks.secret("a typed line")
    lines = (
        *("status", "configure show", "history log", "resource why failing", "describe failing"),
        f"resource param web set password {secret}",
        f"configure primitive x ocf:test:Web params port=1 password={secret} --dry-run",
        f"pcs resource update web password={secret}",
        f"configure alert a /bin/true to https://me:{secret}@host/ --dry-run",
        "version",
    )
    with terminal(judge, "the prompt") as child:
        for line in (*lines, "quit"):
            child.expect_exact("\x1b[?2004h")  # The prompt begins to read.
            child.send(f"{line}\r")
            child.expect_exact("\x1b[?2004l")
    judge.faults = [fault for fault in judge.faults if not fault.startswith("the prompt: secret of a typed line: ")]
    judge.scene.restore()
    return "".join(path.read_text() for path in (judge.folder / "home").rglob("history*"))
