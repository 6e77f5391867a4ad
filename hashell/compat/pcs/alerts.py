"""`pcs alert`: programs that the cluster calls when something happens."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.compat.pcs.job import Changed, Job, Shown, check_new_id, free_id
from hashell.compat.pcs.line import joined, pairs, parts
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources.creating import attributes
from hashell.compat.pcs.resources.values import put, with_values, without
from hashelld.cib.document import Cib
from hashelld.cib.references import generated_id
from hashelld.model.administration import Alert, Recipient
from hashelld.model.resource import pairs_of


Given = tuple[dict[str, str], dict[str, str], dict[str, str]]


def _read(words: tuple[str, ...], known: tuple[str, ...]) -> Given:
    """The values of the alert itself, its options, and its meta attributes."""
    given = parts(words, ("options", "meta"), "main")
    main = pairs(joined(given, "main"))
    unknown = [name for name in main if name not in known]
    if unknown:
        listed = ", ".join(f"'{name}'" for name in known)
        raise PcsRefused(f"invalid option '{unknown[0]}', allowed options are: {listed}")
    if empty := [name for name in ("path", "value") if main.get(name) == "" and "id" not in known]:
        raise PcsRefused(f"{empty[0]} cannot be empty")
    return main, pairs(joined(given, "options")), pairs(joined(given, "meta"))


def _alerts(cib: Cib) -> list[Alert]:
    return [one for one in cib.objects if isinstance(one, Alert)]


def _alert(job: Job, name: str) -> Alert:
    found = job.cib.find(name)
    if not isinstance(found, Alert):
        raise PcsRefused(f"alert '{name}' does not exist")
    return found


def create(job: Job) -> Changed:
    """`alert create path=PATH [id=…] [description=…] [options …] [meta …]`."""
    if not job.words:
        raise PcsUsage
    main, options, meta = _read(job.words, ("description", "id", "path"))
    if not main.get("path"):
        raise PcsRefused("No path specified.")
    name = check_new_id(job.cib, main["id"], "alert-id") if main.get("id") else free_id(job.cib, "alert")
    made = Alert(
        id=name,
        path=main["path"],
        description=main.get("description") or None,
        params=attributes(options),
        meta=attributes(meta),
    )
    return Changed(put(job.cib, _ordered(made)))


def _ordered(alert: Alert) -> Alert:
    """The meta attributes stand before the options, as pcs writes them."""
    return replace(alert, layout=("meta", "attributes")) if alert.meta and alert.params else alert


def update(job: Job) -> Changed:
    """`alert update ALERT [path=…] [description=…] [options …] [meta …]`."""
    if not job.words:
        raise PcsUsage
    main, options, meta = _read(job.words[1:], ("description", "path"))
    found = _alert(job, job.words[0])
    changed = replace(
        found,
        path=main.get("path") or found.path,
        description=main.get("description", found.description) or None,
        params=with_values(found.params, options),
        meta=with_values(found.meta, meta),
    )
    return Changed(put(job.cib, changed if found.meta and found.params else _ordered(changed)))


def remove(job: Job) -> Changed:
    """`alert remove ALERT…`."""
    return without(job, Alert, "alert")


def named_recipients(alert: Alert) -> list[tuple[str, Recipient]]:
    """The recipients of an alert, with their ids as they stand in the XML."""
    named: list[tuple[str, Recipient]] = []
    unnamed = 0
    for one in alert.recipients:
        named.append((one.id or generated_id(f"{alert.id}-recipient", unnamed), one))
        unnamed += one.id is None
    return named


def recipient_add(job: Job) -> Changed:
    """`alert recipient add ALERT value=VALUE [id=…] [options …] [meta …]`."""
    if len(job.words) < 2:
        raise PcsUsage
    main, options, meta = _read(job.words[1:], ("description", "id", "value"))
    if not main.get("value"):
        raise PcsRefused("Recipient value '' is not valid." if "value" in main else "No recipient value specified.")
    found = _alert(job, job.words[0])
    _refuse_same(job, found, main["value"])
    used = {name for one in _alerts(job.cib) for name, _ in named_recipients(one)}
    if main.get("id") in used:
        raise PcsRefused(f"'{main['id']}' already exists")
    made = Recipient(
        id=check_new_id(job.cib, main["id"], "recipient-id") if main.get("id") else None,
        value=main["value"],
        description=main.get("description") or None,
        params=attributes(options),
        meta=attributes(meta),
    )
    return Changed(put(job.cib, replace(found, recipients=(*found.recipients, made))))


def _refuse_same(job: Job, alert: Alert, value: str) -> None:
    if any(one.value == value for one in alert.recipients) and not job.is_forced:
        raise PcsRefused(f"Recipient '{value}' in alert '{alert.id}' already exists, use --force to override")


def _owner(job: Job, name: str) -> tuple[Alert, Recipient]:
    for found in _alerts(job.cib):
        for recipient_id, one in named_recipients(found):
            if recipient_id == name:
                return found, one
    raise PcsRefused(f"recipient '{name}' does not exist")


def recipient_update(job: Job) -> Changed:
    """`alert recipient update RECIPIENT [value=…] [options …] [meta …]`."""
    if not job.words:
        raise PcsUsage
    main, options, meta = _read(job.words[1:], ("description", "value"))
    found, old = _owner(job, job.words[0])
    if main.get("value", old.value) != old.value:
        _refuse_same(job, found, main["value"])
    new = replace(
        old,
        value=main.get("value") or old.value,
        description=main.get("description", old.description) or None,
        params=with_values(old.params, options),
        meta=with_values(old.meta, meta),
    )
    recipients = tuple(new if one is old else one for one in found.recipients)
    return Changed(put(job.cib, replace(found, recipients=recipients)))


def recipient_remove(job: Job) -> Changed:
    """`alert recipient remove RECIPIENT…`."""
    if not job.words:
        raise PcsUsage
    gone = [_owner(job, name) for name in job.words]
    cib = job.cib
    for owner in {found.id: found for found, _ in gone}.values():
        doomed = [one for found, one in gone if found is owner]
        cib = put(cib, replace(owner, recipients=tuple(one for one in owner.recipients if one not in doomed)))
    return Changed(cib)


def shown(job: Job) -> Shown:
    """`alert [config]`."""
    found = ["Alerts:"]
    for one in _alerts(job.cib):
        found += [f" Alert: {one.id} (path={one.path})", *_values("  ", one.description, one)]
        found += ["  Recipients:"] if one.recipients else []
        for name, recipient in named_recipients(one):
            found += [
                f"   Recipient: {name} (value={recipient.value})",
                *_values("    ", recipient.description, recipient),
            ]
    return Shown("\n".join(found if len(found) > 1 else ["No alerts defined"]))


def _values(indent: str, description: str | None, owner: Alert | Recipient) -> list[str]:
    lines = [f"{indent}Description: {description}"] if description else []
    for title, sets_ in (("Options", owner.params), ("Meta options", owner.meta)):
        values = " ".join(f"{pair.name}={pair.value}" for pair in pairs_of(sets_))
        lines += [f"{indent}{title}: {values}"] if values else []
    return lines
