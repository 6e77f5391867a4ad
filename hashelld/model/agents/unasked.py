"""How a node reports that it cannot call the agent of a resource (hashelld-safety(7), "Could not ask" is no answer).

The report is a mark among the node's results: a cancelled operation with one of these names. Its `reason` says why. It
has a `digest` if only the configured parameters are at fault, and not those with which the resource runs.
"""

from typing import Final

from hashelld.model.history import OCF_ERR_INSTALLED, ActionResult, OpStatus


UNANSWERED: Final = "cannot-manage"
"""The resource is active on the node, and has to stay as it is. `rc` tells whether it was promoted."""
BARRED: Final = "cannot-start"
"""The node cannot start the resource as it is configured."""
UNPROBED: Final = "cannot-probe"
"""The node has not started the resource, but cannot tell whether somebody else has. `rc` is 5 if a file is gone."""
MARKS: Final = frozenset({UNANSWERED, BARRED, UNPROBED})

REFUSAL: Final = "refusal"
"""The cause of a mark: the agent could be called, and has refused."""
NO_PROCESS: Final = "no-process"
"""The daemon cannot make a process, so the node can start no resource at all."""
NO_SYSTEMD: Final = "no-systemd"
"""systemd does not answer, so the node can start no unit."""

NOTIFY_TIMED_OUT: Final = "notify-timed-out"
"""Reported in the same way, for a primary whose monitor has failed. Notifications have no results."""

TRIAL: Final = "meta-data"
"""The operation that shows whether an OCF agent can be called with some parameters. It changes nothing."""


def not_run(mark: ActionResult) -> ActionResult:
    """The answer to an order that was not carried out.

    It is a failed trial, so the DC abandons its plan, and concludes nothing about the resource.
    """
    return ActionResult(resource=mark.resource, operation=TRIAL, status=OpStatus.ERROR, reason=mark.reason)


def is_not_run(answer: ActionResult) -> bool:
    """Is this such an answer?"""
    return answer.operation == TRIAL and answer.is_failed


def is_lost_file(mark: ActionResult) -> bool:
    """Does it say that the node cannot probe, because an agent or secret is gone that it had?"""
    return mark.operation == UNPROBED and mark.rc == OCF_ERR_INSTALLED


def mark_text(mark: ActionResult, node: str) -> str:
    """What a mark says, as a clause about its resource."""
    if mark.cause == REFUSAL:
        return f"its agent on {node} {mark.reason}"
    return f"{node} cannot call its agent ({mark.reason})"
