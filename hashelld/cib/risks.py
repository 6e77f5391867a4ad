"""The one table of settings with which a resource or a device loses data, runs twice, or gives a password away.

A change that brings one in needs --force. A configuration that has one already can be changed in any other way.

`undo`, `configure rollback`, `revert` and the `load` of a CIB that Pacemaker has run need no --force, and only warn.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from fnmatch import fnmatchcase
from typing import Final

import msgspec

from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import Cib
from hashelld.cib.holds import OPTION, lacks_hold
from hashelld.cib.resources import effective_agent
from hashelld.cib.second_copies import second_owner, uncut_address, unfenced_data
from hashelld.cib.unsupported import possible_values
from hashelld.model.agents.databases import POSTGRESQL
from hashelld.model.agents.units import UNIT_CLASSES
from hashelld.model.pattern import pattern
from hashelld.model.resource import Primitive


_ON, _OFF = frozenset({"1", "yes", "on", "true"}), frozenset({"0", "no", "off", "false"})
"""What the fencing agents read as a boolean."""
_RESTART: Final = pattern(r"""(?:^|\s)["']?--restart["']?(?:=|\s+)["']?([\w:-]+)""")

Finder = Callable[[Cib, Primitive], Iterator[str]]
"""Yields each risky setting of a primitive, in words that tell it from others."""


class Risk(msgspec.Struct, frozen=True):
    """A row of the table."""

    agents: tuple[str, ...]
    """Types of agents, with wildcards."""
    find: Finder
    harm: str
    advice: str
    is_for_pacemaker: bool = True
    """False if Pacemaker ignores what the advice asks for."""
    is_for_tools: bool = True
    """False if scripts for pcs, crmsh and Pacemaker's tools usually pass through this state."""
    classes: tuple[str, ...] = ("ocf", "stonith")


def _has(name: str, wanted: str) -> Finder:
    """Find a parameter whose value matches a pattern with wildcards, in upper or lower case."""

    def find(cib: Cib, primitive: Primitive) -> Iterator[str]:
        if any(fnmatchcase(value.strip('" ').lower(), wanted) for value in possible_values(cib, primitive, name)):
            yield f"with {name}={wanted.replace('*', '…')}"

    return find


def _switches(cib: Cib, primitive: Primitive, *names: str) -> list[set[str]]:
    """For each of these options of a fencing agent, the values that it may have."""
    return [{value.lower() for value in possible_values(cib, primitive, name)} for name in names]


def _without_tls(cib: Cib, primitive: Primitive) -> Iterator[str]:
    options = _switches(cib, primitive, "ssl", "ssl_secure", "ssl-secure", "ssl_insecure", "ssl-insecure")
    if not any(values <= _ON for values in options):
        yield "without ssl_secure=true"


def _insecure_by_mistake(cib: Cib, primitive: Primitive) -> Iterator[str]:
    """The agents only ask whether the option is given."""
    if any(values & _OFF for values in _switches(cib, primitive, "ssl_insecure", "ssl-insecure")):
        yield "with ssl_insecure=false"


def _restart_policy(cib: Cib, primitive: Primitive) -> Iterator[str]:
    for options in possible_values(cib, primitive, "run_opts"):
        policies = _RESTART.findall(options)
        if policies and policies[-1] not in ("no", "never"):
            yield f"with --restart={policies[-1]} in run_opts"


def _asynchronous(cib: Cib, primitive: Primitive) -> Iterator[str]:
    if any("async" in options.split(",") for options in possible_values(cib, primitive, "options")):
        yield "with the option async"


def _without_hold(cib: Cib, primitive: Primitive) -> Iterator[str]:
    if lacks_hold(cib, primitive):
        yield f"without {OPTION}"


RISKS: Final = (
    Risk(
        tuple(POSTGRESQL),
        _without_hold,
        "a lost primary may return with old data, and be promoted",
        f"add {OPTION}=true to the meta attributes of its clone; {OPTION}=false accepts the risk",
        is_for_pacemaker=False,
    ),
    Risk(
        ("fence_pve", "fence_docker", "fence_ilo*_ssh"),
        _has("method", "cycle"),
        "the agent reports success even if the reset is refused",
        "set method=onoff",
    ),
    Risk(
        ("fence_ipmilan", "fence_ipmilanplus", "fence_idrac", "fence_imm", "fence_ilo[345]"),
        _has("method", "cycle"),
        "the agent may report success before the node is off",
        "set method=onoff",
    ),
    Risk(
        ("fence_vmware_*", "fence_cisco_ucs", "fence_rhevm", "fence_skalar"),
        _without_tls,
        "the agent sends its password unencrypted",
        "add ssl_secure=true",
    ),
    Risk(("fence_xenapi",), _has("session_url", "http://*"), "the agent sends its password unencrypted", "use https"),
    Risk(
        ("fence_*",),
        _insecure_by_mistake,
        "the agent may act as with true, and send its password to whoever answers",
        "leave ssl_insecure out",
    ),
    Risk(
        ("docker", "podman"),
        _restart_policy,
        "the container can start without the cluster, as when a crashed node boots, and run twice",
        "leave --restart out: the cluster restarts the container",
    ),
    Risk(
        ("*",),
        unfenced_data,
        "two nodes that lose contact may both write its data",
        "configure a fencing device, and stonith-enabled=true: see man hashell-fencing",
        is_for_tools=False,
        classes=("ocf",),
    ),
    Risk(("*",), second_owner, "it can be active on two nodes", "keep only one", classes=("ocf", *UNIT_CLASSES)),
    Risk(
        ("*",),
        uncut_address,
        "the address stays active on a lost node while another one takes it over",
        "set fencing-device only on the resources that use the storage, and not on their group",
        classes=("ocf",),
    ),
    Risk(("exportfs",), _asynchronous, "a failover loses acknowledged writes", "use sync"),
)


def risks(before: Cib, after: Cib, *, is_pacemaker: bool, is_tool: bool = False) -> list[Diagnostic]:
    """An objection for each risky setting that `after` brings in, and a warning for each that `before` has, too.

    A setting stays known if its resource only gets another id. `is_tool`: another cluster's program makes the change.
    """
    found = list(_found(after, is_pacemaker=is_pacemaker))
    known = set(_found(before, is_pacemaker=is_pacemaker)) if found else set()
    renamed = Counter((row, setting) for name, row, setting in known if after.find(name) is None)
    diagnostics = []
    for name, row, setting in found:
        is_known = (name, row, setting) in known
        if before.find(name) is None and renamed[row, setting]:
            renamed[row, setting] -= 1
            is_known = True
        is_accepted = is_known or (is_tool and not row.is_for_tools)
        severity = Severity.WARNING if is_accepted else Severity.OBJECTION
        message = f"{name}: {setting}, {row.harm}"
        diagnostics.append(Diagnostic(severity, "risky-setting", message, hint=row.advice, object=name))
    return diagnostics


def _found(cib: Cib, *, is_pacemaker: bool) -> Iterator[tuple[str, Risk, str]]:
    """Each primitive with a row and a setting. A template counts through the primitives that are made from it."""
    rows = [row for row in RISKS if row.is_for_pacemaker or not is_pacemaker]
    for one in cib.resources:
        agent = effective_agent(cib, one)
        if not isinstance(one, Primitive) or agent is None:
            continue
        for row in rows:
            if agent.standard in row.classes and any(fnmatchcase(agent.type, wanted) for wanted in row.agents):
                yield from ((one.id, row, setting) for setting in dict.fromkeys(row.find(cib, one)))
