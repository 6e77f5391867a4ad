"""A set-up of keepalived: one text for the files of all nodes.

`<101|100>` stands for 101 on node1 and 100 on node2. The hosts have eth0 in 10.211.55.0/24 and eth1 in 10.211.56.0/24.
A check is `killall`, `pgrep`, the process haproxy, the file /srv/down, or a script /etc/keepalived/check….sh. Any other
script /etc/keepalived/….sh records its calls. Lines that begin with `#:` direct the test:

    #: nodes 3              There are three nodes, not two.
    #: order node2 node1    keepalived starts in this order, and the events hit the first node first.
    #: given node1          The import gets only these nodes' files.
    #: fails cable          A failure is the loss of the link of eth1, not of the service.
    #: differs quorum       This difference of verdict.py is expected.
"""

from __future__ import annotations

import re
from pathlib import Path

import msgspec


FOLDER = Path(__file__).resolve().parent / "habits"
DIRECTIONS = ("nodes", "order", "given", "fails", "differs")


class Habit(msgspec.Struct, frozen=True, kw_only=True):
    """A set-up, with its directions."""

    name: str
    text: str
    nodes: tuple[str, ...]
    order: tuple[str, ...]
    given: tuple[str, ...]
    fails_by_cable: bool
    differs: tuple[str, ...]

    def file_of(self, node: str) -> str:
        """The keepalived.conf of a node."""
        return re.sub(r"<([^<>\n]*\|[^<>\n]*)>", lambda found: found[1].split("|")[self.nodes.index(node)], self.text)

    @property
    def scripts(self) -> set[str]:
        """The paths of the scripts that the files name."""
        return {path for node in self.nodes for path in re.findall(r"/etc/keepalived/[\w-]+\.sh", self.file_of(node))}

    @property
    def runs_to_decide(self) -> int:
        """After so many runs, each check has noticed a change."""
        return max(map(int, re.findall(r"\b(?:rise|fall)\s+(\d+)", self.text)), default=1)

    @property
    def preempt_delay_s(self) -> int:
        """The longest time for which a better node waits."""
        return max(map(int, re.findall(r"^\s*preempt_delay\s+(\d+)", self.text, re.MULTILINE)), default=0)


def names() -> list[str]:
    """The set-ups that come with the tests."""
    return sorted(path.stem for path in FOLDER.glob("*.conf"))


def read(name: str) -> Habit:
    """The set-up with this name, or in this file."""
    path = FOLDER / f"{name}.conf" if name in names() else Path(name)
    text = path.read_text()
    told = {word: tuple(rest.split()) for word, rest in re.findall(r"^#: (\w+) (.*)$", text, re.MULTILINE)}
    assert set(told) <= set(DIRECTIONS), f"{path}: the directions are {', '.join(DIRECTIONS)}"
    nodes = tuple(f"node{number + 1}" for number in range(int(told.get("nodes", ("2",))[0])))
    return Habit(
        name=path.stem,
        text=text,
        nodes=nodes,
        order=told.get("order", nodes),
        given=told.get("given", nodes),
        fails_by_cable=told.get("fails") == ("cable",),
        differs=told.get("differs", ()),
    )
