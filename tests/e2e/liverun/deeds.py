"""What happens to a live cluster: changes of an administrator, slow and failing agents, daemons that end."""

from __future__ import annotations

import io
import signal
from collections.abc import Callable
from contextlib import redirect_stderr, redirect_stdout
from random import Random

from hashell.client.zmq import ZmqClient
from hashell.errors import TimedOut, Unreachable
from hashell.main import main
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit
from hashelld.model.ids import NO_VERSION
from hashelld.wire.client import Answer, CibIs, GetCib, GetStatus, MakeCommit, Request, StatusIs
from tests.e2e.liverun.supervisor import Supervisor
from tests.e2e.liverun.toy import Toys
from tests.labs.loopback import LoopbackCluster
from tests.sim.stack import Stack


ANSWER_LIMIT_MS = 3_000
SLOWNESS_S = (0.0, 0.0, 0.3, 1.0, 3.0)
BACK_S = (0.05, 0.5, 1.5)
"""A killed daemon is started again after one of these times."""
EXIT_UNREACHABLE = 3
OPERATIONS = ("start", "stop", "promote", "demote", "monitor", "migrate_to", "migrate_from")


class Deeds:
    """Random deeds, and those that end all faults."""

    def __init__(
        self, cluster: LoopbackCluster, supervisor: Supervisor, toys: Toys, stack: Stack, random: Random
    ) -> None:
        self._cluster = cluster
        self._supervisor = supervisor
        self._toys = toys
        self._stack = stack
        self._random = random
        self._names = tuple(cluster.daemons)
        self.count = 0
        self._choices: tuple[tuple[int, Callable[[], object]], ...] = (
            (8, self._commit_nothing),
            (12, self._change),
            (4, self._clean_up),
            (4, self._stand_by),
            (5, self._move),
            (5, self._slow_down),
            (2, self._fail),
            (3, self._kill_resource),
            (1, self._kill_daemon),
            (1, self._stop_dc),
        )

    def act(self) -> None:
        """Do one of them."""
        self.count += 1
        self._random.choices(self._choices, [weight for weight, _ in self._choices])[0][1]()

    def end_all(self) -> None:
        """No more faults: all daemons run, all nodes are online, and all resources are wanted."""
        self._toys.calm()
        self._toys.note("calm")
        self._supervisor.hurry()

    def restore(self) -> bool:
        """Undo what was changed. False if the cluster refuses it now."""
        done = [self._shell("node", "online", name) == 0 for name in self._names]
        for unit in self._stack.units:
            self._shell("resource", "clear", unit.name)
        done.append(self._commit(self._stack.restore))
        return all(done) and self._shell("resource", "cleanup") == 0

    def probe_all(self) -> bool:
        """Find resources that have died, and forget all failures. False if the cluster refuses it now."""
        return all(self._shell("resource", "cleanup", part) == 0 for part in self._stack.parts)

    def act_harmlessly(self) -> None:
        """Do something that is no reason to interrupt any resource."""
        self.count += 1
        self._random.choice((self._commit_nothing, self._clean_up, self._clean_up, self._kill_daemon))()

    # -- asking

    def ask(self, name: str, request: Request) -> Answer | None:
        """A node's answer; None if it does not answer."""
        client = ZmqClient(str(self._cluster[name].socket))
        try:
            return client.ask(request, ANSWER_LIMIT_MS)
        except (Unreachable, TimedOut):
            return None
        finally:
            client.close()

    def _present(self) -> str:
        absent = self._supervisor.absent()
        return self._random.choice([name for name in self._names if name not in absent])

    def _shell(self, *words: str) -> int:
        """Run the shell as a user does, but in this process, because that is fast."""
        said, code = io.StringIO(), EXIT_UNREACHABLE
        for name in self._random.sample(self._names, len(self._names)):
            if (
                name not in self._supervisor.absent() and code == EXIT_UNREACHABLE
            ):  # A daemon that is starting does not answer yet.
                with redirect_stdout(said), redirect_stderr(said):
                    code = main(["--socket", str(self._cluster[name].socket), *words])
                self._toys.note("hashell", *words, f"on {name}: exit {code}")
        if code not in (0, EXIT_UNREACHABLE):
            self._toys.note("it said", *said.getvalue().splitlines()[:3])
        return code

    def _commit(self, change: Callable[[Cib], tuple[Edit, ...]]) -> bool:
        name = self._present()
        known = self.ask(name, GetCib())
        cib, version = (known.cib, known.version) if isinstance(known, CibIs) else (Cib(), NO_VERSION)
        edits = change(cib)
        if not edits or version == NO_VERSION:
            return version != NO_VERSION
        answer = self.ask(name, MakeCommit(id=f"live{self._random.random()}", base=version, edits=edits))
        ids = " ".join(getattr(getattr(edit, "object", edit), "id", "?") for edit in edits)
        self._toys.note("commit", ids, f"on {name}:", type(answer).__name__)
        return type(answer).__name__ == "Committed"

    # -- deeds

    def _commit_nothing(self) -> None:
        self._shell("configure", "property", f"cluster-recheck-interval={60 + self.count}s")

    def _change(self) -> None:
        self._commit(self._stack.change)

    def _clean_up(self) -> None:
        self._shell("resource", "cleanup", *self._random.choice(((), (self._random.choice(self._stack.parts),))))

    def _stand_by(self) -> None:
        self._shell("node", self._random.choice(("standby", "online", "online")), self._random.choice(self._names))

    def _move(self) -> None:
        name = self._random.choice(self._stack.units).name
        if self._random.random() < 0.5:
            self._shell("resource", "clear", name)
        else:
            self._shell("resource", "move", name, self._random.choice(self._names))

    def _slow_down(self) -> None:
        part, operation = self._random.choice(self._stack.parts), self._random.choice(OPERATIONS)
        seconds = self._random.choice(SLOWNESS_S)
        self._toys.note("slow", part, operation, str(seconds))
        self._toys.slow_down(part, operation, seconds)

    def _fail(self) -> None:
        """A stop may fail, too. Without fencing the resource then waits for a cleanup."""
        part, operation = self._random.choice(self._stack.parts), self._random.choice(OPERATIONS)
        after = self._random.choice(("half", "nothing"))
        self._toys.note("fail", part, operation, after)
        self._toys.fail_once(part, operation, after)

    def _kill_resource(self) -> None:
        part, node = self._random.choice(self._stack.parts), self._random.choice(self._names)
        self._toys.note("kill", part, node)
        self._toys.kill(part, node)

    def _kill_daemon(self) -> None:
        self._end_daemon(self._random.choice(self._names), signal.SIGKILL)

    def _stop_dc(self) -> None:
        """The DC leaves the cluster cleanly, and comes back."""
        told = self.ask(self._present(), GetStatus())
        if isinstance(told, StatusIs) and told.dc is not None:
            self._end_daemon(told.dc, signal.SIGTERM)

    def _is_complete(self) -> bool:
        """Do all nodes follow one DC? Only then a daemon may end, so that the others keep their quorum."""
        told = [self.ask(name, GetStatus()) for name in self._names]
        dcs = {status.dc if isinstance(status, StatusIs) else None for status in told}
        return len(dcs) == 1 and None not in dcs

    def _end_daemon(self, name: str, number: signal.Signals) -> None:
        if not self._supervisor.absent() and self._is_complete():
            self._toys.note("signal", name, number.name)
            self._supervisor.end(name, number, self._random.choice(BACK_S))
