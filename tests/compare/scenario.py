"""A scenario: a configuration, a line `---`, and one step on each line. `#` begins a comment.

Each name of a resource or attribute ends in `%`. That becomes a mark of the run, so that runs on one cluster do not
meet what earlier ones have left. `Recorder` is the agent. The steps:

    hashell WORDS…              run the shell; its exit code is compared
    configure TEXT              add to the configuration, or change it; `;` divides lines
    on NODE COMMAND             run a line with the commands that agents have; its output and exit code are compared
    break RESOURCE WHERE CODE   monitors return the code until the next stop or demote; 7 ends the resource
    fail RESOURCE WHERE ACTION CODE once|always     the action will return the code, or with `hang` not at all
    disarm                      actions succeed again
    repair                      so do monitors
    stop NODE…, start           end cluster daemons; boot all hosts and start all daemons
    cut NODE                    cut the power
    crash NODE                  kill hashelld and start it again; Pacemaker would be fenced, and is left alone

WHERE is a node, `all`, or the first node on which the resource is `Started` or `Promoted`.
"""

from __future__ import annotations

from pathlib import Path

import msgspec


SCRIPTS = Path(__file__).resolve().parent / "scripts"


class Scenario(msgspec.Struct, frozen=True):
    name: str
    configuration: str
    steps: tuple[str, ...]

    def __str__(self) -> str:
        return "\n".join([self.configuration.strip(), "---", *self.steps])


def parse(name: str, text: str) -> Scenario:
    lines = [line for line in text.splitlines() if line.strip() and not line.startswith("#")]
    at = lines.index("---")
    return Scenario(name, "\n".join(lines[:at]) + "\n", tuple(lines[at + 1 :]))


def script(name: str) -> Scenario:
    """The scenario in a file, or the one of this name in `scripts/`."""
    path = Path(name) if "/" in name else SCRIPTS / f"{name}.txt"
    return parse(path.stem, path.read_text())


def script_names() -> list[str]:
    return sorted(path.stem for path in SCRIPTS.glob("*.txt"))
