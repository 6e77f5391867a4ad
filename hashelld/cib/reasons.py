"""Secrets in what agents said. hashelld masks them at the source; Pacemaker and files have not."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import chain

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.view import NodeView
from hashelld.model.history import ActionResult
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.values import secrets_in


def known_in(*cibs: Cib, more: Iterable[str] = (), names: Iterable[str] = ()) -> Known:
    """The secrets of these configurations, and `more`. The names of their objects, and `names`, stay readable."""
    readable = chain(names, (found.id for cib in cibs for found in cib.objects))
    secrets = (secret for cib in cibs for secret in cib.derived(secrets_in))
    return Known((*secrets, *more), readable)


def heard_nodes(nodes: tuple[NodeView, ...], cib: Cib) -> tuple[NodeView, ...]:
    """The nodes without secrets in the reasons of their operations."""
    return masked_nodes(nodes, known_in(cib, names=(view.node for view in nodes))) if has_reasons(nodes) else nodes


def masked_nodes(nodes: tuple[NodeView, ...], known: Known) -> tuple[NodeView, ...]:
    """The same for secrets that are known already."""

    def masked(results: tuple[ActionResult, ...]) -> tuple[ActionResult, ...]:
        return tuple(replace(one, reason=known.masked_free(one.reason)) if one.reason else one for one in results)

    def of_node(view: NodeView) -> NodeView:
        operations, past = masked(view.status.operations), masked(view.status.past_failures)
        return replace(view, status=replace(view.status, operations=operations, past_failures=past))

    return tuple(map(of_node, nodes))


def has_reasons(nodes: tuple[NodeView, ...]) -> bool:
    """Has an agent on these nodes given a reason?"""
    return any(one.reason for view in nodes for one in (*view.status.operations, *view.status.past_failures))
