"""The steps of the walk, and what each costs."""

from __future__ import annotations

import signal
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from functools import cached_property, partial

import msgspec
import pexpect

from tests.bench.commands import LOOK_S, QUIET_MS, ms_of_daemons, ms_of_shells, ms_when_quiet
from tests.bench.usage import cpu_seconds
from tests.bench.walk.cluster import LIMIT_S, Walked
from tests.bench.walk.lines import CALLS, CHANGES, FIRST_TAB, LINES, PAGES, TABS
from tests.labs.loopback import Ran
from tests.web.server.site import Browser, hashell_web


EMPTY_CIB = "<cib><configuration/><status/></cib>"
PROMPT = r"\)[^#\r\n]*# "
CLEAR_LINE = "\x15"
MENU_LIMIT_S = 30.0


class Cost(msgspec.Struct, frozen=True):
    """Processor milliseconds: of the shell, prompt or web server, and of all daemons with their agents."""

    shell_ms: float
    daemons_ms: float
    trouble: str = ""
    """Why the step has not done what it should."""


class Walker:
    """Takes steps on a cluster. The prompt and the web server start when a step needs them."""

    def __init__(self, cluster: Walked, stack: ExitStack) -> None:
        self._cluster = cluster
        self._stack = stack

    def command(self, line: str) -> Cost:
        (self._cluster.folder / "empty.xml").write_text(EMPTY_CIB)
        return self._program(partial(self._cluster.shell, line), changes=line in CHANGES)

    def call(self, call: str) -> Cost:
        return self._program(partial(self._cluster.python, "-c", f"import hashell; hashell.connect().{call}"))

    def first_tab(self, line: str) -> Cost:
        return self._program(partial(self._cluster.python, "-m", "hashell", "--names", line), TABS[line])

    def tab_in_bash(self, line: str) -> Cost:
        """What bash runs to list the choices."""
        word = line.replace(":", " ").rpartition(" ")[2]
        words = ("-m", "hashell", "--tab", "bash", f"hashell {line}", word, "63", "120")
        return self._program(partial(self._cluster.python, *words), TABS[line])

    def open_prompt(self) -> Cost:
        daemons_ms = ms_of_daemons(self._cluster.daemons)
        return Cost(_ms_at_rest(self._prompt), ms_of_daemons(self._cluster.daemons) - daemons_ms)

    def tab_at_prompt(self, line: str) -> Cost:
        self._prompt.send(CLEAR_LINE)
        before_ms = _ms_at_rest(self._prompt)
        self._prompt.send(f"{line}\t")
        is_missing = self._prompt.expect_exact([TABS[line], pexpect.TIMEOUT], timeout=MENU_LIMIT_S)
        return Cost(_ms_at_rest(self._prompt) - before_ms, 0, f"no {TABS[line]}" if is_missing else "")

    def page(self, address: str) -> Cost:
        pid, browser = self._web
        daemons_ms, before_s = ms_of_daemons(self._cluster.daemons), cpu_seconds(pid)
        status = browser.get(address).status
        server_ms = (cpu_seconds(pid) - before_s) * 1000
        trouble = "" if status == 200 else f"status {status}"
        return Cost(server_ms, ms_of_daemons(self._cluster.daemons) - daemons_ms, trouble)

    def _program(self, run: Callable[[], Ran], expected: str = "", *, changes: bool = False) -> Cost:
        daemons_ms, shells_ms = ms_of_daemons(self._cluster.daemons), ms_of_shells()
        ran = run()
        trouble = "" if expected in ran.out else f"no {expected}"
        if ran.code and not ran.out.startswith("HASHELL WARNING"):
            trouble = f"exit {ran.code}: {' '.join((ran.err or ran.out).split())}"
        if changes:
            ms_when_quiet(self._cluster.daemons)
        return Cost(ms_of_shells() - shells_ms, ms_of_daemons(self._cluster.daemons) - daemons_ms, trouble)

    @cached_property
    def _prompt(self) -> pexpect.spawn:
        variables = {**self._cluster.variables, "TERM": "xterm-256color", "PROMPT_TOOLKIT_NO_CPR": "1"}
        prompt = pexpect.spawn(sys.executable, ["-m", "hashell"], env=variables, dimensions=(40, 120), timeout=LIMIT_S)
        self._stack.callback(_end, prompt)
        prompt.expect(PROMPT)
        return prompt

    @cached_property
    def _web(self) -> tuple[int, Browser]:
        server, browser = self._stack.enter_context(hashell_web(variables=self._cluster.variables))
        browser.limit_s = LIMIT_S
        return server.pid, browser


def steps() -> Iterator[tuple[str, Callable[[Walker], Cost]]]:
    """Each step with its name. The prompt and the web server follow the cluster, so they come after all changes."""
    for line in LINES:
        yield "; ".join(line.splitlines()), partial(Walker.command, line=line)
    for call in CALLS:
        yield f"connect().{call}", partial(Walker.call, call=call)
    yield f"first Tab in bash: {FIRST_TAB}", partial(Walker.first_tab, line=FIRST_TAB)
    for line in TABS:
        yield f"Tab in bash: {line}", partial(Walker.tab_in_bash, line=line)
    yield "open the prompt", Walker.open_prompt
    for line in TABS:
        yield f"Tab at the prompt: {line}", partial(Walker.tab_at_prompt, line=line)
    for address in PAGES.split():
        yield f"web {address}", partial(Walker.page, address=address)


def _end(prompt: pexpect.spawn) -> None:
    """`close` alone waits only for a moment, which is too short on a busy machine."""
    prompt.kill(signal.SIGKILL)
    prompt.wait()
    prompt.close()


def _ms_at_rest(prompt: pexpect.spawn) -> float:
    """What the prompt has used, once it hardly works. What it has drawn until then is dropped."""
    while True:
        before_ms = cpu_seconds(prompt.pid) * 1000
        with suppress(pexpect.TIMEOUT):
            while True:
                prompt.expect(r"(?s).+", timeout=LOOK_S)
        used_ms = cpu_seconds(prompt.pid) * 1000
        if used_ms - before_ms < QUIET_MS:
            return used_ms
