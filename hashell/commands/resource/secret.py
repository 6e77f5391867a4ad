"""`resource secret`: move a parameter's value from the configuration into a file, and back."""

from __future__ import annotations

from typing import Annotated

from msgspec.structs import replace

from hashell.cluster.config_files import addresses_in
from hashell.cluster.machines import machines_of
from hashell.cluster.secrets import secrets_folder, secrets_of_devices, send_secrets
from hashell.configuration.changes import set_at_once
from hashell.configuration.objects import resource_of
from hashell.configuration.secret_references import flaws, references
from hashell.errors import Incomplete, Refused, Usage
from hashell.grammar.kinds import PrimitiveRef, choice
from hashell.grammar.registry import command
from hashell.grammar.value_kinds import ParameterName, ParameterValue
from hashell.grammar.words import join
from hashell.outcomes import Message, Outcome, Table
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.edit import Put, apply
from hashelld.cib.resources import parameters_of
from hashelld.model.resource import Primitive, value_of, with_value
from hashelld.model.secrecy.references import referred
from hashelld.model.wording import listed


Verb = Annotated[
    str,
    choice(
        "check:check the secret files of the resource on this machine",
        "stash:move a parameter's value into a file on every node",
        "set:write a new value into the file on every node",
        "unstash:move the value from the file back into the configuration",
    ),
]


@command(
    "resource",
    "secret",
    examples=(
        "resource secret fence1 check",
        "resource secret fence1 stash password",
        "resource secret fence1 set password VALUE",
        "resource secret fence1 unstash password",
    ),
    changes=True,
)
def resource_secret(
    session: Session,
    primitive: PrimitiveRef,
    action: Verb,
    name: ParameterName | None = None,
    value: ParameterValue | None = None,
) -> Outcome:
    """Keep a password in a file, not in the configuration.

    `stash` writes the value of any parameter to a file, copies the file to the other nodes over ssh, and sets the
    parameter to secret:RESOURCE-NAME. The resource restarts, and its agent receives the same value as before. The
    secret of a fencing device is also copied to the arbiter.

    `set` does the same with a new value, which never enters the configuration. If the parameter is stashed already,
    only its file changes: nothing restarts, and each agent that uses the file gets the value at its next call. Other
    commands refuse a new value for a stashed parameter.
    """
    if value is not None and action != "set":
        raise Usage(f"{action} takes no value. To write one: resource secret {primitive} set {name} VALUE")
    if action == "check":
        return _checked(session, primitive, name)
    if name is None:
        raise Incomplete("resource secret", f"the name of the parameter to {action}", f"RESOURCE {action} NAME")
    cib = session.applied().cib
    if action == "set":
        if value is None:
            raise Incomplete("resource secret", f"the new value of {name}", "RESOURCE set NAME VALUE")
        # The log knows the value only in this form of the line, without abbreviations and options.
        session.command_line = join(["resource", "secret", primitive, "set", name, value])
        return _set(session, cib, primitive, name, value)
    value = value_of(resource_of(cib, primitive).params, name)
    if value is None:
        raise Refused(f"{primitive} has no parameter '{name}' of its own.")
    if action == "stash":
        return _stash(session, cib, primitive, name, value)
    return _unstash(session, cib, primitive, name, value)


def _checked(session: Session, primitive: str, name: str | None) -> Outcome:
    found = session.cib().find(primitive)
    meant = [one for one in references([] if found is None else [found]) if name in (None, one.parameter)]
    wrong = dict(flaws(session.cib(), session.programs.secret_flaw))
    rows = tuple((one.parameter, one.name, wrong.get(one, "fine")) for one in meant)
    if any(one in wrong for one in meant):
        told = (f"{parameter} of {primitive} (secret:{secret}): {verdict}" for parameter, secret, verdict in rows)
        raise Refused("\n".join(told))
    note = "" if rows else f"{primitive} refers to no secret."
    return Table(columns=("parameter", "secret", "on this machine"), rows=rows, note=note)


def _stash(session: Session, cib: Cib, primitive: str, name: str, value: str) -> Message:
    if referred(value) is not None:
        raise Refused(f"{name} of {primitive} is {value} already.")
    secret = f"{primitive}-{name}"
    put = _put(cib, primitive, name, f"secret:{secret}")
    unreached = _write(session, apply(cib, (put,)), secret, value, (put,))
    said = set_at_once(session, (put,), f"{name} of {primitive} is secret:{secret}.")
    is_old = value_of(resource_of(cib, primitive).params, name) == value
    known = ("earlier versions in the history still contain it: change it soon",) if is_old else ()
    return replace(said, warnings=(*said.warnings, *known, *unreached))


def _set(session: Session, cib: Cib, primitive: str, name: str, value: str) -> Message:
    if referred(value) is not None:
        raise Usage(f"That names a secret file. To use it: resource update {primitive} {name}={value}")
    found = resource_of(cib, primitive)
    present = parameters_of(cib, found).get(name) if isinstance(found, Primitive) else value_of(found.params, name)
    secret = referred(present or "")
    if secret is None:
        return _stash(session, cib, primitive, name, value)
    unreached = _write(session, cib, secret, value, ())
    text = f"Changed {_uses(cib, secret)} on all nodes. Nothing restarts: agents get the value at their next call."
    return Message(text=text, data={"changed": True}, warnings=unreached)


def _uses(cib: Cib, secret: str) -> str:
    """The parameters that refer to a secret."""
    return listed(f"{one.parameter} of {one.object}" for one in references(cib.objects) if one.name == secret)


def _write(session: Session, cib: Cib, secret: str, value: str, edits: tuple[Put, ...]) -> tuple[str, ...]:
    """Write the file of a secret on all nodes, or raise `Refused`. `cib` includes `edits`. Returns warnings."""
    machines = machines_of(session)
    # The nodes of a demo share one folder.
    others = () if machines.demo else tuple(node for node in session.node_names() if node != session.status().node)
    if not machines.demo:
        machines.require_login("resource secret")
        machines.runner().require_root(others)
    arbiter = session.status().quorum.arbiter
    is_for_arbiter = arbiter not in (None, session.status().node) and secret in secrets_of_devices(cib)
    named = (*others, str(arbiter)) if is_for_arbiter else others
    where = f" and of {', '.join(named)}" if named else ""
    what = f"{_uses(cib, secret)} into a file of {'the demo' if machines.demo else 'this machine'}{where}"
    session.intend(f"write {what}", edits=edits, question=f"Write {what}?")
    path, trouble = session.programs.keep_secret(secret, value)
    troubles = [trouble] if trouble else [told for node in others if (told := _copied(session, path, value, node))]
    if troubles:
        said = "The configuration was not changed:" if edits else "Nothing was changed:"
        if not (edits or trouble):
            said = "This node has the new value, but not all others. Run the command again when this is mended:"
        raise Refused("\n".join((said, *troubles)))
    return _copied_to_arbiter(session, secret, value) if is_for_arbiter else ()


def _copied(session: Session, path: str, value: str, node: str) -> str:
    """Write the same file on another node; why that was not possible, or nothing."""
    folder, _, secret = path.rpartition("/")
    try:
        with session.progress.waiting(f"copying the secret to {node}"):
            send_secrets(machines_of(session).runner(), node, folder, {secret: value}, replaces=True)
    except Refused as refusal:
        return f"{node}: {refusal}"
    return ""


def _copied_to_arbiter(session: Session, secret: str, value: str) -> tuple[str, ...]:
    """An arbiter fences only if no node can, and ssh need not reach it. So a failure is only a warning."""
    machines, arbiter = machines_of(session), str(session.status().quorum.arbiter)
    try:
        with session.progress.waiting(f"copying the secret to {arbiter}"):
            way, host = machines.look_at(*addresses_in(machines.toml()).get(arbiter, ()), arbiter)
            if (service := host.service_of(machines.toml())) is not None:
                send_secrets(
                    machines.runner(), way, secrets_folder(host.files[service]), {secret: value}, replaces=True
                )
                return ()
        why = "its machine has no file of this cluster"
    except Refused as refusal:
        why = str(refusal)
    return (f"the arbiter {arbiter} cannot use the device until you copy the secret {secret} there ({why})",)


def _unstash(session: Session, cib: Cib, primitive: str, name: str, value: str) -> Message:
    secret = referred(value)
    if secret is None:
        raise Refused(f"{name} of {primitive} refers to no secret.")
    found, trouble = session.programs.secret(secret)
    if trouble:
        raise Refused(trouble)
    session.running.may_unstash = True
    put = _put(cib, primitive, name, found)
    return set_at_once(session, (put,), f"{name} of {primitive} is in the configuration again.")


def _put(cib: Cib, primitive: str, name: str, value: str) -> Put:
    found = resource_of(cib, primitive)
    return Put(replace(found, params=with_value(found.params, name, value)))
