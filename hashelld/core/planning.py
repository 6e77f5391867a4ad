"""The port through which a node runs the policy engine, and other work whose cost a configuration decides.

Such work may raise anything, or never end (hashelld-safety(7), A plan that fails changes nothing). The core has no
clock to notice that, so the world runs the work. The work is a pure function, and may be interrupted anywhere.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, Generic, Protocol, TypeVar

from hashelld.model.ids import Millis


Given = TypeVar("Given")
Result = TypeVar("Result")
Result_co = TypeVar("Result_co", covariant=True)


class Job(Protocol[Result_co]):
    """Work that may go on beside the loop."""

    def result(self) -> Result_co | None:
        """None while it goes on. Raises `Unplannable` if it has failed, or has used up its time or memory."""

    def cancel(self) -> None:
        """End it, because nobody needs the result."""


class Planning(Protocol):
    """Runs work within bounds."""

    def run(self, work: Callable[[Given], Result], given: Given, cpu_ms: Millis) -> Result:
        """Do the work now. Raises `Unplannable` if it fails, or takes more processor time than this."""

    def begin(self, work: Callable[[Given], Result], given: Given, patience_ms: Millis) -> Job[Result]:
        """Do the work, but return after `patience_ms` at the latest."""


class Finished(Generic[Result]):
    """A job that was done at once."""

    def __init__(self, result: Result) -> None:
        self._result = result

    def result(self) -> Result:
        """What the work has returned."""
        return self._result

    def cancel(self) -> None:
        """Do nothing."""


class Unbounded:
    """Calls the work and catches nothing, so that the simulator is deterministic and shows each bug of the engine."""

    def run(self, work: Callable[[Given], Result], given: Given, cpu_ms: Millis) -> Result:
        """Do the work."""
        return work(given)

    def begin(self, work: Callable[[Given], Result], given: Given, patience_ms: Millis) -> Job[Result]:
        """Do the work."""
        return Finished(self.run(work, given, patience_ms))


UNBOUNDED: Final[Planning] = Unbounded()
