"""The port through which a node runs the policy engine, and other work whose cost a configuration decides.

Such work may raise anything, take long, or never end (hashelld-safety(7), A plan that fails changes nothing). The core
has no clock to notice that, so the world runs the work. The work is a pure function, and may be interrupted anywhere.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, Generic, Protocol, TypeVar

from hashelld.model.ids import Millis


Given = TypeVar("Given")
Result = TypeVar("Result")
Result_co = TypeVar("Result_co", covariant=True)


class Job(Protocol[Result_co]):
    """Work that may go on beside the loop. If it does, the event `WorkEnded` tells of its end."""

    @property
    def has_ended(self) -> bool:
        """Is there a result, or a failure?"""

    @property
    def is_starved(self) -> bool:
        """Was the daemon found to get only a small part of a processor?"""

    def result(self) -> Result_co:
        """What the work has returned, once it has ended. Raises `Unplannable` if it has failed or exceeded a bound."""

    def cancel(self) -> None:
        """End it, because nobody needs the result."""


class Planning(Protocol):
    """Runs work within bounds."""

    def run(self, work: Callable[[Given], Result], given: Given, cpu_ms: Millis) -> Result:
        """Do the work now. Raises `Unplannable` if it fails, or takes more processor time than this."""

    def begin(
        self, work: Callable[[Given], Result], given: Given, cpu_ms: Millis | None = None, *, reads_node: bool = False
    ) -> Job[Result]:
        """Do the work now if it is quick, else beside the loop. Without `cpu_ms`, it has as much time as a plan.

        The work may read only values that never change. With `reads_node`, it sees everything as it is now.
        What it changes may be lost.
        """


class Finished(Generic[Result]):
    """A job that was done at once."""

    has_ended = True
    is_starved = False

    def __init__(self, outcome: Result | Exception) -> None:
        self._outcome = outcome

    def result(self) -> Result:
        """What the work has returned."""
        if isinstance(self._outcome, Exception):
            raise self._outcome
        return self._outcome

    def cancel(self) -> None:
        """Do nothing."""


class Unbounded:
    """Calls the work and catches nothing, so that tests show each bug of the engine."""

    def run(self, work: Callable[[Given], Result], given: Given, cpu_ms: Millis) -> Result:
        """Do the work."""
        return work(given)

    def begin(
        self, work: Callable[[Given], Result], given: Given, cpu_ms: Millis | None = None, *, reads_node: bool = False
    ) -> Job[Result]:
        """Do the work."""
        return Finished(work(given))


UNBOUNDED: Final[Planning] = Unbounded()
