"""Replaces the cluster key while all daemons run.

Each step ends on all nodes before the next begins, so every daemon and every key file accepts the keys with which the
others send. A node may therefore restart at any moment. The files and daemons are the only record: after an
interruption the command begins anew, with another key, which a machine that was removed meanwhile has never seen.
"""

from __future__ import annotations

from base64 import b64decode
from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from typing import Final

from hashell.cluster.config_files import KEY_BYTES, new_key
from hashell.cluster.procedures.recording import Recording
from hashell.cluster.reconfigure.change import SCRIPT_S
from hashell.cluster.reconfigure.nodes import Nodes
from hashell.cluster.waiting import await_status
from hashell.errors import Failed
from hashell.outcomes import Message
from hashell.refusals import refuse
from hashell.session.retry import Clock, NotYet
from hashell.session.session import Session
from hashelld.config.values import DaemonConfig
from hashelld.io.peers.keys import derive
from hashelld.model.ids import NodeId
from hashelld.model.wording import listed, stated
from hashelld.wire.client import StatusIs


ACCEPT, SEND, REMOVE = STEPS = (
    "Let all daemons accept a new key, and delete hashell's copies of the old one",
    "Let all daemons send with the new key",
    "Remove the old key",
)
_OUTDATED: Final = "Join tokens no longer work, and a restore brings the old key back: take a new backup."


def replace_key(
    session: Session, nodes: Nodes, configs: Mapping[str, DaemonConfig], within_s: float, run: Recording
) -> Message:
    """Check and, unless this is a dry run, carry out the steps on these nodes."""
    files = {node: _keys_in(text) for node, text in nodes.keys(configs).items()}
    known = {name: key for keys in files.values() for name, key in keys.items()}
    used, *others = _in_use(session.status(), files)
    data = {"changed": not session.options.dry_run, "needed": True, "nodes": list(configs), "settings": []}
    if session.options.dry_run:
        lines = (f"{number}. {step}" for number, step in enumerate(STEPS, start=1))
        text = "\n".join((f"Replace the key on {listed(configs)}. Nothing is restarted.", *lines, _OUTDATED))
        return Message(text=text, data=data | {"steps": list(STEPS)})
    session.intend(f"replace the cluster key on {listed(configs)}")
    run.turn()
    ((new, secret),) = _keys_in(new_key()).items()

    def load(step: str, *names: str) -> None:
        session.progress.event(step)
        keys = [secret if name == new else known[name] for name in names]
        failures = nodes.load_keys(configs, keys, known.values(), SCRIPT_S)
        if not failures and (late := await_status(session, step, partial(_loaded, configs, names), within_s, Clock())):
            failures = [late.reason]
        if failures:
            raise Failed(f"{'; '.join(failures)}\nThe old key may still be accepted. Fix that, and repeat the command.")

    load(ACCEPT, used, *others, new)
    load(SEND, new, used)
    load(REMOVE, new)
    return Message(text=f"The new key is the only one on {listed(configs)}.\n{_OUTDATED}", data=data)


def _keys_in(text: str) -> dict[str, str]:
    """The keys by their fingerprints. Other lines are dropped, which repairs a file that its daemon has refused."""
    found = {}
    for line in map(str.strip, text.splitlines()):
        with suppress(ValueError):
            if len(secret := b64decode(line, validate=True)) == KEY_BYTES:
                found[derive(secret).fingerprint] = line
    return found


def _in_use(status: StatusIs, files: Mapping[str, Mapping[str, str]]) -> list[str]:
    """The keys with which a daemon sends, or would after a restart. The first is this node's, which all accept."""
    loaded = {node: _keys_of(status, node) for node in (status.node, *files)}
    way = "start its daemon, or use cluster remove if it is gone for good"
    refuse(*(f"{status.node} does not hear {node}: {way}" for node, keys in loaded.items() if not keys))
    sent = [keys[0] for keys in loaded.values()]
    if not all(any(name in keys for keys in files.values()) for name in sent):
        refuse("no key file has the key that the daemons use: put the earlier file back on one node")
    firsts = (name for keys in files.values() for name in list(keys)[:1] if name in loaded[status.node])
    return list(dict.fromkeys((*sent, *firsts)))


def _loaded(configs: Mapping[str, DaemonConfig], names: tuple[str, ...], status: StatusIs) -> NotYet | None:
    late = [node for node in configs if _keys_of(status, node) != names]
    return NotYet(stated(late, "does not report the new keys (see io.keys-unread in the log there)")) if late else None


def _keys_of(status: StatusIs, node: str) -> tuple[str, ...]:
    check = status.checks.get(NodeId(node))
    return () if check is None else check.keys
