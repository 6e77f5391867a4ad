"""What the commands share that act on the machines of several nodes: their argument, and their errors."""

from __future__ import annotations

from typing import Annotated

from hashell.client.port import Ended
from hashell.cluster.ssh.answer import error_of
from hashell.errors import Refused
from hashell.grammar.kinds import Kind, node_candidates
from hashell.outcomes import Outcome


# Any name is accepted, because the daemon that knows the nodes may be down.
Machine = Annotated[str, Kind(name="node", help="a node's name, as ssh knows it", offer=node_candidates)]

Answers = list[tuple[str, Ended]]
"""The result of a command on each node."""


def refuse_failures(answers: Answers, outcome: Outcome) -> Outcome:
    """Return the outcome, or raise `Refused` with the errors of all nodes where the command failed."""
    errors = [f"{node}: {error_of(ended)}" for node, ended in answers if ended.code != 0]
    if not errors:
        return outcome
    fine = [node for node, ended in answers if ended.code == 0]
    raise Refused("\n".join((*errors, *((f"It succeeded on {', '.join(fine)}.",) if fine else ()))))
