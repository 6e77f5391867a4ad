"""How an administrator asks a cluster about its database, and moves the primary."""

from __future__ import annotations

import json
from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager

from tests.databases.database import RESOURCE, Database
from tests.labs.loopback import Ran
from tests.labs.stacks.patroni import Patroni
from tests.labs.stacks.stack import Stack


class Controls(ABC):
    @abstractmethod
    def moving_to(self, node: str) -> AbstractContextManager[None]:
        """Ask for a switchover. What is left of the request is removed at the end of the block."""

    @abstractmethod
    def status(self) -> tuple[dict[str, str], Counter[str]]:
        """The role of the database on each node where the cluster says that it is active, and the fail counts."""

    @abstractmethod
    def describe(self) -> str:
        """The status for people."""


class Shell(Controls):
    """hashell, on hashelld or on Pacemaker."""

    def __init__(self, database: Database) -> None:
        self._database = database
        self._stack = database.stack

    @contextmanager
    def moving_to(self, node: str) -> Iterator[None]:
        hashell(self._stack, "resource", "move", self._database.moved_by_switchover, node, "--keep").ok()
        yield
        hashell(self._stack, "resource", "clear", self._database.moved_by_switchover).ok()

    def status(self) -> tuple[dict[str, str], Counter[str]]:
        instances = json.loads(hashell(self._stack, "--json", "status").out or "{}").get("instances", ())
        counts = {(one["resource"], node): count for one in instances for node, count in one.get("fail_counts", ())}
        failures: Counter[str] = Counter()
        for (_, node), count in counts.items():
            failures[node] += count
        roles = {node: one["role"] for one in instances if one["resource"] == RESOURCE for node in one.get("nodes", ())}
        return roles, failures

    def describe(self) -> str:
        return hashell(self._stack, "status").out


class PatroniApi(Controls):
    def __init__(self, stack: Patroni) -> None:
        self._stack = stack

    @contextmanager
    def moving_to(self, node: str) -> Iterator[None]:
        self._stack.switch_over(node)
        yield

    def status(self) -> tuple[dict[str, str], Counter[str]]:
        roles = self._stack.roles()
        return {node: "Promoted" if role == "leader" else "Unpromoted" for node, role in roles.items()}, Counter()

    def describe(self) -> str:
        return str(self._stack.roles())


def controls_of(database: Database) -> Controls:
    return PatroniApi(database.stack) if isinstance(database.stack, Patroni) else Shell(database)


def hashell(stack: Stack, *words: str) -> Ran:
    """Run the shell on the first node that runs the cluster's daemon."""
    return stack.shell(stack.running()[0], *words)
