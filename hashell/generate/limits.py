"""The limits that a user can run into, and their page of the manual, hashell-limits(7).

Each limit is a constant beside the code that keeps it, so no command pays for this table. A row names its constant, and
the page takes the amount from there. `tests/limits/` tries every row at its limit and past it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import Enum, auto
from importlib import import_module
from typing import Final

import msgspec

from hashell.generate.markdown import page
from hashelld.io.plans.effort import PLAN_BYTES, PLAN_CPU_MS


class Unit(Enum):
    """What an amount counts."""

    THINGS = auto()
    BYTES = auto()
    CHARACTERS = auto()
    MILLISECONDS = auto()


class Limit(msgspec.Struct, frozen=True):
    """One row of the table. The texts are Markdown."""

    constant: str
    """The module and the name of the constant that holds the amount."""
    what: str
    past: str = ""
    """What happens past the limit; empty if the file, change or request is simply refused."""
    unit: Unit = Unit.THINGS

    @property
    def amount(self) -> int:
        """The most that is taken."""
        module, _, name = self.constant.rpartition(".")
        return int(getattr(import_module(module), name))

    @property
    def amount_text(self) -> str:
        """The amount with its unit: `32`, `15 MiB`, `4096 characters`."""
        for size, name in _STEPS[self.unit]:
            if self.amount % size == 0:
                return f"{self.amount // size} {name}"
        return str(self.amount)


_STEPS: Final = {
    Unit.THINGS: (),
    Unit.BYTES: ((1 << 20, "MiB"), (1 << 10, "KiB"), (1, "bytes")),
    Unit.CHARACTERS: ((1, "characters"),),
    Unit.MILLISECONDS: ((86_400_000, "days"), (60_000, "min"), (1_000, "s"), (1, "ms")),
}

_KEEPALIVED: Final = "hashell.migration.keepalived"
_LOGS: Final = "hashelld.core.requests.service_logs"

TOPICS: Final[dict[str, tuple[Limit, ...]]] = {
    "Nodes": (
        Limit("hashelld.config.limits.NODES_MAX", "Nodes in a cluster"),
        Limit("hashelld.config.limits.NODE_NAME_LENGTH_MAX", "A node's name", unit=Unit.CHARACTERS),
        Limit("hashelld.config.limits.LINKS_MAX", "Links per node"),
        Limit("hashelld.takeover.electorate.VOTES_MAX", "Votes per node"),
        Limit("hashelld.config.arbiters.TARGETS_MAX", "Ping nodes"),
        Limit("hashelld.wire.sector.PLACES_MAX", "Nodes on a quorum disk"),
        Limit("hashell.cluster.sbd.checks.DISKS_MAX", "SBD disks"),
        Limit("hashelld.config.limits.KEYS_MAX", "Cluster keys in use at once"),
        Limit("hashelld.config.limits.SOCKET_PATH_LENGTH_MAX", "The path of the socket", unit=Unit.BYTES),
        Limit("hashelld.wire.codec.ENVELOPE_BYTES_MAX", "A message between nodes",
              "It is not sent. The limits below keep messages smaller.", Unit.BYTES),
    ),
    "Configuration": (
        Limit("hashelld.cib.verify.sizes.CONFIGURATION_BYTES_MAX", "The configuration, as it is stored",
              "The commit is refused, unless it adds less than 1 KiB and stays below the next whole MiB.", Unit.BYTES),
        Limit("hashelld.wire.client.ASK_BYTES_MAX", "One commit", unit=Unit.BYTES),
        Limit("hashelld.core.requests.sizes.COMMIT_BYTES_PER_S_MAX", "One commit, for each second of `deadtime`",
              "The commit is refused if it is larger than 1 MiB.", Unit.BYTES),
        Limit("hashelld.cib.verify.sizes.INSTANCES_MAX", "Resources, with all instances of clones"),
        Limit("hashelld.cib.resources.COPIES_MAX", "`clone-max` and `replicas`", "The number is reduced to the limit."),
        Limit("hashelld.cib.verify.sizes.STATUS_BYTES_MAX",
              "The status, at about 200 bytes for each resource on each node", unit=Unit.BYTES),
        Limit("hashelld.model.ids.ID_LENGTH_MAX", "An id", unit=Unit.CHARACTERS),
        Limit("hashelld.model.rule.NESTING_MAX", "Levels inside a rule, or inside unknown XML"),
        Limit("hashelld.cib.xml.tree.DEPTH_MAX", "Levels of XML elements"),
        Limit("hashelld.model.regex.matching.PATTERN_LENGTH_MAX", "A pattern", unit=Unit.CHARACTERS),
        Limit("hashelld.model.regex.reading.NESTING_MAX", "Levels of parentheses in a pattern"),
        Limit("hashelld.model.regex.reading.COPIES_MAX", "Parts of a pattern, with its repetitions written out"),
        Limit("hashelld.model.regex.matching.STEPS_MAX", "Steps to match a pattern with one name"),
        Limit("hashelld.cib.rights.xpath.LENGTH_MAX", "XPath of a role", unit=Unit.CHARACTERS),
        Limit("hashelld.cib.rights.xpath.NESTED_MAX", "Parentheses in the XPath of a role"),
    ),
    "Planning": (
        Limit("hashelld.policy.state.build_items.ITEMS_MAX", "Resources and instances that are planned",
              "Planning fails."),
    ),
    "Status": (
        Limit("hashelld.io.boot.machine.BYTES_MAX", "A unit, script or fstab that is compared with resources",
              "The rest is not read, nor more than 20,000 words of a unit's scripts.", Unit.BYTES),
        Limit("hashell.planning.failures.output.QUESTIONS_MAX",
              "Failed resources whose output `status` fetches, counted once for each node",
              "The others show only their exit reason; `resource why` has the output."),
        Limit("hashell.status.findings.causes.TRACED_MAX", "Findings whose cause is looked for along constraints",
              "The others are shown as separate faults."),
    ),
    "Agents": (
        Limit("hashelld.cib.verify.environments.VALUE_BYTES_MAX", "A parameter or meta attribute, with its name",
              unit=Unit.BYTES),
        Limit("hashelld.cib.verify.environments.ENVIRONMENT_BYTES_MAX",
              "All values for one agent, with 30 bytes more for each", unit=Unit.BYTES),
        Limit("hashelld.cib.verify.environments.DEVICE_BYTES_MAX", "Parameters of a fence agent, without `pcmk_…`",
              unit=Unit.BYTES),
        Limit("hashelld.model.secrecy.references.SECRET_BYTES_MAX", "A secret file",
              "The operation fails.", Unit.BYTES),
        Limit("hashelld.config.limits.AGENTS_MAX", "Agents that run at once on a node", "The next is queued."),
        Limit("hashelld.config.limits.OUTPUT_BYTES_MAX", "Output of an agent", "Only the end is kept.", Unit.BYTES),
        Limit("hashelld.io.agents.signs.PROCESSES_MAX", "Watched processes of a resource",
              "Only the monitor notices when the others exit."),
        Limit("hashelld.io.agents.main_processes.PID_FILE_BYTES_MAX", "A pid file", "The watch does not use it.",
              Unit.BYTES),
        Limit("hashelld.core.alerts.alerts.WAITING_MAX", "Alerts that wait on a node",
              "The oldest are dropped, and the log says so."),
        Limit("hashelld.core.attributes.own.ATTRIBUTES_MAX", "Transient attributes of a node"),
        Limit("hashelld.core.attributes.own.ATTRIBUTE_LENGTH_MAX", "A transient attribute, with its name",
              unit=Unit.CHARACTERS),
        Limit("hashelld.core.attributes.own.ATTRIBUTES_BYTES_MAX", "Transient attributes of all nodes",
              "Each node has an equal share, and refuses what goes past it.", Unit.BYTES),
    ),
    "`resource logs`": (
        Limit("hashelld.wire.client.PRINTED_LINES_MAX", "Lines of one read",
              "`--lines` is refused. `--follow` skips the oldest, and says so."),
        Limit(f"{_LOGS}.READ_BYTES_MAX", "Text of one read", "The oldest lines are skipped, and a note says so.",
              Unit.BYTES),
        Limit(f"{_LOGS}.LINE_LENGTH_MAX", "A line", "It is cut.", Unit.CHARACTERS),
        Limit(f"{_LOGS}.READS_MAX", "Resources that a node reads at once", "The next waits for up to 3 s."),
    ),
    "Tickets": (
        Limit("hashelld.core.tickets.changes.TICKETS_MAX", "Tickets with a state"),
        Limit("hashelld.core.tickets.changes.NAME_LENGTH_MAX", "A ticket's name", unit=Unit.CHARACTERS),
        Limit("hashelld.core.tickets.changes.ATTRIBUTES_LENGTH_MAX", "The attributes of a ticket, with their names",
              unit=Unit.CHARACTERS),
    ),
    "Connections": (
        Limit("hashell.client.daemon.MESSAGE_BYTES_MAX", "A message to `hashell`", "The command fails.", Unit.BYTES),
        Limit("hashelld.config.limits.CLIENTS_MAX", "Shells and agents of root, on one node"),
        Limit("hashelld.config.limits.USER_CLIENTS_MAX", "Shells of any other user"),
        Limit("hashelld.config.limits.USERS_CLIENTS_MAX", "Shells of all other users together"),
        Limit("hashelld.core.clients.connections.USER_REQUESTS_MAX", "Waiting requests of a user other than root"),
        Limit("hashell.status.monitoring.exporter.CONNECTIONS_MAX", "Connections to `metrics --listen`",
              "The oldest connection of the busiest address is closed."),
        Limit("hashelld.wire.codec.TELL_BYTES_MAX", "A reply from hashelld", "The command fails.", Unit.BYTES),
    ),
    "Web service": (
        Limit("hashell.web.server.connections.CONNECTIONS_MAX", "Connections",
              "The oldest connection of the busiest address is closed."),
        Limit("hashell.web.server.context.USER_STREAMS_MAX", "Open pages and streams of one user", "Status 503."),
        Limit("hashell.web.server.context.USER_COMMANDS_MAX", "Running commands of one user"),
        Limit("hashell.web.server.serve.BODY_BYTES_MAX", "The body of a request",
              "Status 400, and the connection is closed.", Unit.BYTES),
        Limit("hashell.web.server.serve.HEADER_BYTES_MAX", "The headers of a request",
              "The connection is closed.", Unit.BYTES),
        Limit("hashell.web.server.api.LINES_MAX", "Commands in a request of the API", "Status 400."),
        Limit("hashell.web.server.api.KEY_LENGTH_MAX", "An `Idempotency-Key`", "Status 400.", Unit.CHARACTERS),
        Limit("hashell.web.server.api.KEYS_MAX", "Answers that are kept for their `Idempotency-Key`",
              "The oldest is dropped."),
        Limit("hashell.web.server.browser.COMMAND_LENGTH_MAX", "The commands of a form",
              "Status 400.", Unit.CHARACTERS),
        Limit("hashell.web.server.sessions.SESSIONS_MAX", "Sessions",
              "The oldest session of the user with the most sessions ends."),
        Limit("hashell.web.access.values.BYTES_MAX", "Name and password of a sign-in, as JSON", unit=Unit.BYTES),
        Limit("hashelld.core.clients.access_tokens.TOKENS_MAX", "Access tokens on a node"),
        Limit("hashelld.core.clients.access_tokens.OF_USER_MAX", "Access tokens of a user",
              "The next is refused; a sign-in replaces the oldest one."),
        Limit("hashelld.core.clients.access_tokens.PURPOSE_LENGTH_MAX", "The purpose of a token", unit=Unit.CHARACTERS),
        Limit("hashelld.wire.access_tokens.VALID_MS_MAX", "How long an access token is valid", unit=Unit.MILLISECONDS),
    ),
    "Files": (
        Limit("hashelld.config.limits.CONFIG_BYTES_MAX", "hashelld.toml", unit=Unit.BYTES),
        Limit("hashelld.config.limits.TOML_DOTS_MAX", "Dots in hashelld.toml"),
        Limit("hashelld.config.limits.TOML_HEADER_DOTS_MAX", "Dots in a line with a [table]"),
        Limit("hashelld.config.reading.BYTES_MAX", "Any other file, or standard input", unit=Unit.BYTES),
        Limit(
            "hashell.client.output.BYTES_MAX", "Output of a program that `hashell` runs, such as ssh",
            "The program is killed, and counts as failed.", Unit.BYTES,
        ),
        Limit(
            "hashelld.model.agents.metadata.METADATA_LENGTH_MAX", "Meta-data of an agent",
            "The agent counts as one without meta-data.", Unit.CHARACTERS,
        ),
        Limit("hashelld.config.limits.PATH_BYTES_MAX", "A path in hashelld.toml", unit=Unit.BYTES),
        Limit("hashelld.config.limits.DURATION_MS_MAX", "A time in hashelld.toml", unit=Unit.MILLISECONDS),
        Limit("hashelld.config.limits.CLUSTER_NAME_BYTES_MAX", "The cluster's name", unit=Unit.BYTES),
        Limit("hashelld.config.limits.ENVIRONMENT_BYTES_MAX", "`[agents] environment`", unit=Unit.BYTES),
        Limit("hashelld.cib.xml.tree.LENGTH_MAX", "A text in XML", unit=Unit.BYTES),
        Limit("hashelld.cib.xml.tree.ELEMENTS_MAX", "Elements in XML"),
        Limit("hashelld.io.peers.keys._FILE_BYTES_MAX", "A key file", unit=Unit.BYTES),
        Limit("hashell.cluster.recipes.facts.BYTES_MAX", "A server's file that a recipe checks",
              "That point is reported as not checked.", Unit.BYTES),
    ),
    "History": (
        Limit("hashelld.core.log.KEPT_ENTRIES", "Entries that `history log` and `rollback` can rely on",
              "Older ones are dropped, 200 at a time."),
        Limit("hashelld.core.earlier.BYTES_MAX", "Entries that are kept when agents' commits push them out",
              "Older ones are dropped.", Unit.BYTES),
        Limit("hashelld.core.clients.history.HISTORY_BYTES_MAX", "Entries that a command gets, with their changes",
              "Older ones are left out.", Unit.BYTES),
        Limit("hashelld.core.clients.earlier_nodes.COMMANDS_MAX", "Commands whose placement `undo` can restore",
              "It restores only the configuration."),
        Limit("hashelld.wire.log.COMMAND_LENGTH_MAX", "The command line of an entry", "It is cut.", Unit.CHARACTERS),
        Limit("hashelld.core.log.COMMIT_IDS_MAX", "Commits whose outcome a shell can ask for",
              "The oldest is dropped."),
        Limit("hashelld.config.limits.ASIDE_ROWS_MAX", "Entries that a store keeps aside", "The oldest are deleted."),
        Limit(
            "hashelld.core.incidents.OF_A_KIND_MAX",
            "Incidents of one kind",
            "The oldest is dropped; first those beyond 10 of one resource or node.",
        ),
        Limit("hashelld.core.incidents.AGE_MAX_MS", "Age of an incident, counted from the tenth newest",
              "It is dropped.", Unit.MILLISECONDS),
        Limit("hashelld.core.fencing.history.HISTORY_MAX", "Fencings in `status`",
              "The oldest is left out; it stays an incident."),
        Limit("hashelld.config.limits.LINES_KEPT", "Lines of the daemon's log in `report`", "The oldest are left out."),
        Limit("hashelld.config.limits.LINE_BYTES_MAX", "A line of the daemon's log", "It is cut.", Unit.BYTES),
    ),
    "Imports": (
        Limit("hashell.migration.account.DEPTH_MAX", "Levels in keepalived.conf or corosync.conf"),
        Limit(f"{_KEEPALIVED}.lines.DEPTH_MAX", "Levels of keepalived's includes, loops and definitions"),
        Limit(f"{_KEEPALIVED}.lines.LINES_MAX", "Lines of keepalived.conf after expansion"),
        Limit(f"{_KEEPALIVED}.lines.LENGTH_MAX", "Length of all these lines", unit=Unit.CHARACTERS),
        Limit(f"{_KEEPALIVED}.files.ALTERNATIVES_MAX", "Alternatives in the braces of one `include`"),
    ),
}  # fmt: skip
"""The rows, in the order of the page."""
_EVERYDAY: Final = (
    "hashelld.config.limits.NODES_MAX",
    "hashelld.config.limits.NODE_NAME_LENGTH_MAX",
    "hashelld.config.limits.LINKS_MAX",
    "hashell.cluster.sbd.checks.DISKS_MAX",
    "hashelld.cib.verify.sizes.CONFIGURATION_BYTES_MAX",
    "hashelld.model.secrecy.references.SECRET_BYTES_MAX",
    "hashelld.wire.access_tokens.VALID_MS_MAX",
    "hashelld.core.log.KEPT_ENTRIES",
    "hashelld.core.clients.earlier_nodes.COMMANDS_MAX",
    "hashelld.core.incidents.AGE_MAX_MS",
)
"""The limits that users are most likely to reach. They have their own list, before the others."""

_DESCRIPTION: Final = """\
These limits are fixed. A file, change or request that would exceed one is refused, with a message that names the limit.
Where something else happens, the list says so. A configuration that already exceeds a limit can still be read, changed
and reduced. A duration of more than 1000 years is treated as 1000 years."""
_NOTES: Final = f"""\
## PLANNING

A plan may use {PLAN_CPU_MS // 1000} s of CPU time and {PLAN_BYTES >> 20} MiB of memory. Beyond that,
planning fails: resources stay as they are, `status` shows `NO PLAN`, and commits are still accepted.

## LARGE CONFIGURATIONS

A resource with four parameters, six operations and a location takes about 800 bytes. Plans and checks run in the
background, but the daemon pauses while it reads a commit, or the whole configuration when a node joins. Set `deadtime`
to at least 400 ms per MiB of configuration, or a node may be declared lost.

## OPEN FILES

hashelld raises its soft limit on open files at startup; agents inherit the original limit. If the hard limit is below
about 5500, fewer agents can run at once, and the log shows how many (`io.few-files`).

Monitors are queued when 5/8 of the agent slots are in use, starts and other operations at 6/8, and stops at 7/8. The
rest is reserved for fencing. Time in the queue counts only towards the timeout of fencing."""
_SEE_ALSO: Final = "[hashell(1)](hashell.1.md), [hashelld.toml(5)](hashelld.toml.5.md)"


def limits() -> Iterator[Limit]:
    """All rows."""
    return (limit for rows in TOPICS.values() for limit in rows)


def limits_page() -> str:
    """hashell-limits(7)."""
    by_constant = {one.constant: one for one in limits()}
    others = (
        part
        for topic, of_topic in TOPICS.items()
        for part in (f"### {topic}", _listed(one for one in of_topic if one.constant not in _EVERYDAY))
    )
    parts = (
        "## DESCRIPTION",
        _DESCRIPTION,
        "## EVERYDAY LIMITS",
        _listed(by_constant[constant] for constant in _EVERYDAY),
        _NOTES,
        "## OTHER LIMITS",
        *others,
        "## SEE ALSO",
        _SEE_ALSO,
    )
    return page("hashell-limits", 7, "size limits, and what happens when they are exceeded", parts)


def _listed(rows: Iterable[Limit]) -> str:
    return "\n".join(_row(one) for one in rows)


def _row(limit: Limit) -> str:
    row = f"- {limit.what}: **{limit.amount_text}**."
    return f"{row} If exceeded: {limit.past}" if limit.past else row
