"""Says why an operation has failed, in the words of the service.

The cause is chosen from the agent's output or the unit's journal. If it is not the last line, that follows after a
slash, or below the next step. A line of the journal is shortened to 400 characters.
"""

from __future__ import annotations

from collections.abc import Sequence

from hashelld.agents.ocf import PROCESS
from hashelld.agents.systemd_results import EXITED
from hashelld.cib.document import Cib
from hashelld.cib.resources import effective_agent
from hashelld.model.agents.telling_line import BETWEEN, is_routine, telling_line, without_stamps
from hashelld.model.agents.units import may_be_unit
from hashelld.model.history import LAST_WORDS, ActionResult, OpStatus
from hashelld.model.ids import without_number
from hashelld.policy.state.failures import cause_text


def words_for(cib: Cib, result: ActionResult, output: Sequence[str]) -> str:
    """What a service says in its start is the cause. What it said before it died may have nothing to do with that."""
    agent = effective_agent(cib, cib.find(without_number(result.resource)))
    is_service = may_be_unit(agent) or agent == PROCESS
    is_timeout = result.status is OpStatus.TIMED_OUT
    reason = without_stamps(result.reason.partition(LAST_WORDS)[2] if is_timeout else result.reason.strip())
    errors = [one for one in output if not is_routine(one) and without_stamps(one) not in reason]
    line = telling_line(output if is_service else errors)  # The reason of an agent has its last line.
    if is_timeout:
        last = BETWEEN.join(filter(None, (line, reason)))
        return f"its {result.operation} timed out{f'{LAST_WORDS}{last}' if last else ''}"
    if not line:
        return reason or f'the agent only says "{cause_text(result)}"'
    if reason in line:
        return line
    if is_service and errors and result.operation == "start":
        return line if reason.startswith(EXITED) else f"{line} ({reason})"
    if not is_service and is_routine(result.reason):
        return f"{line}{BETWEEN}{reason}"
    return f"{reason.removesuffix('.')}{LAST_WORDS}{line}"
