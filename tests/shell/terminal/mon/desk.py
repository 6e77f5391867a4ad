"""`mon` without a terminal and without threads: keys go in, jobs run when the test says so, lines come out."""

from __future__ import annotations

from hashell.terminal.mon.drawing import Drawing
from hashell.terminal.mon.jobs import Done, Job, Looked
from hashell.terminal.mon.state import Monitor
from hashell.terminal.mon.worker import run_job
from hashell.views.theme import Theme
from hashelld.model.controls import clean
from tests.shell.memory import WEB, Shell


def many(count: int) -> str:
    """A configuration with this many more resources."""
    return WEB + "".join(f"primitive r{at:03} ocf:test:Dummy\n" for at in range(count))


class Desk:
    """A monitor of a cluster in memory."""

    def __init__(self, text: str = WEB, size: tuple[int, int] = (80, 24), **theme: bool) -> None:
        self.shell = Shell(text)
        self.size = size
        self.jobs: list[Job] = []
        self.ran: list[str] = []
        """The lines that may have changed something."""
        self.questions: list[str] = []
        """What commands have asked. The answer is no."""
        self.monitor = Monitor(Theme(width=size[0], **theme), self.jobs.append)
        self._drawing = Drawing(self.monitor)
        self.look()

    def look(self) -> None:
        """Tell the monitor the present status."""
        self.monitor.take(Looked(self.shell.run("status")))
        self.lines()

    def work(self) -> None:
        """Run all jobs."""
        while self.jobs:
            job = self.jobs.pop(0)
            self.ran += () if job.only_reads else job.lines
            results = run_job(job, self.shell.session, self.shell.client, self.monitor.take, self._ask)
            self.monitor.take(Done(job.ticket, results))
            self.look()

    def _ask(self, _ticket: int, question: str) -> bool:
        self.questions.append(question)
        return False

    def press(self, *keys: str, works: bool = True) -> str:
        """Press keys, and return the screen."""
        for key in keys:
            self.monitor.press(key)
            self.lines()
            if works:
                self.work()
        return self.text()

    def select(self, name: str) -> None:
        """Go down from the top to a node or a resource."""
        self.press("g", *["down"] * [item.name for item in self.monitor.items].index(name))

    def command(self, line: str) -> str:
        """Type a command, and return the screen."""
        self.monitor.command(line)
        self.work()
        return self.text()

    def lines(self) -> list[str]:
        """The screen, with its styles."""
        return self._drawing.screen(*self.size)

    def text(self) -> str:
        """The screen without styles."""
        return "\n".join(clean(line).rstrip() for line in self.lines())

    def words(self) -> str:
        """The screen as one line."""
        return " ".join(self.text().split())

    def marked(self) -> str:
        """The words of the selected line."""
        (line,) = (line for line in self.lines() if line.startswith("\x1b[7m"))
        return " ".join(clean(line).split())
