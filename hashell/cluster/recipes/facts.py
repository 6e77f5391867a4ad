"""What is known about the machine of one node, and the shell script that finds it out.

The script is fixed and only reads. Paths and names reach it as values, so neither a recipe nor a value can
make it run anything. It needs only a POSIX shell and the base system: the node may run Pacemaker, without hashell.

Checks ask as if everything were known. A new question gets an empty answer and is noted; whoever runs the checks then
sends all new questions at once, and runs them again. So a file that includes other files costs one login per level.
"""

from __future__ import annotations

from typing import Final, Literal

from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.script import Script
from hashell.distributions import OS_RELEASE


BYTES_MAX: Final = 1024 * 1024
"""The longest configuration file that is read."""

Topic = Literal[
    "kind",
    "content",
    "names",
    "program",
    "driver",
    "unit",
    "addresses",
    "routes",
    "mounts",
    "fstab",
    "fstab_at",
    "filesystem",
    "tickets",
    "host_name",
    "drbd_module",
    "drbd_resource",
    "drbd_disks",
]

_SCRIPT: Final = Script.beside(__file__, "facts.sh").given(bytes_max=BYTES_MAX)


class Unknown(Exception):
    """A point cannot be checked. The text says why."""


class Unmet(Exception):
    """A precondition does not hold. The text says what is wrong."""


class Facts:
    """The answers of one node. Its questions raise `Unknown` if the node could not tell."""

    def __init__(self, node: str) -> None:
        self.node = node
        self._answers: dict[tuple[Topic, str], tuple[bool, bytes]] = {}
        self._open: dict[tuple[Topic, str], None] = {}

    def script(self) -> Script | None:
        """The script that answers the new questions; None if there are none."""
        return _SCRIPT.given(questions=[word for pair in self._open for word in pair]) if self._open else None

    def learn(self, answer: Answer) -> None:
        """Take the answer of `script`. Each fact ends with the exit code of its question."""
        if answer.code != 0:
            raise Unknown(answer.error)
        answers = [b"".join(row).rpartition(b"\n") for row in answer.rows("answer")]
        if len(answers) != len(self._open) or not all(code.isdigit() for _, _, code in answers):
            raise Unknown("its shell did not answer the questions")
        for question, (data, _, code) in zip(self._open, answers, strict=True):
            self._answers[question] = (code == b"0", data)
        self._open.clear()

    def data(self, topic: Topic, subject: str = "") -> bytes:
        """An answer as it came."""
        if "\0" in subject:
            raise Unmet(f"{subject!r} is not a name")
        if (topic, subject) not in self._answers:
            self._open[topic, subject] = None
            return b""
        is_known, data = self._answers[topic, subject]
        if not is_known:
            raise Unknown(data.decode(errors="replace").strip() or f"{subject} cannot be read")
        return data

    def os_release(self) -> str:
        """The text that names the node's operating system; empty if it is not known."""
        try:
            return self.data("content", OS_RELEASE).decode(errors="replace")
        except Unknown:
            return ""

    def lines(self, topic: Topic, subject: str = "") -> list[str]:
        """The lines of an answer that are not empty."""
        return [line for line in self.data(topic, subject).decode(errors="replace").split("\n") if line]

    def kind(self, path: str) -> str:
        """`file`, `folder`, `device` (a block device), `other` or `missing`; empty until the node has answered."""
        if not path.startswith("/"):
            raise Unmet(f"'{path}' is not an absolute path")
        return "".join(self.lines("kind", path))

    def require(self, path: str, kind: str) -> None:
        """Raise `Unmet` unless the path is of this kind."""
        found = self.kind(path)
        if found == "missing":
            raise Unmet(f"{path} does not exist")
        if found and found != kind:
            name = {"device": "block device", "folder": "directory"}.get(kind, kind)
            raise Unmet(f"{path} is not a {name}")

    def text(self, path: str) -> str:
        """The content of a configuration file, as a server reads it."""
        self.require(path, "file")
        data = self.data("content", path)
        if len(data) > BYTES_MAX:
            raise Unknown(f"{path} is longer than {BYTES_MAX} bytes")
        if data.startswith((b"\xef\xbb\xbf", b"\xff\xfe", b"\xfe\xff")) or b"\0" in data:
            raise Unmet(f"{path} has a byte order mark or is UTF-16; the server reads it only as UTF-8 without a mark")
        return data.decode(errors="replace")
