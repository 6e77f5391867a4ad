"""Secrets that a configuration refers to (`password=secret:NAME`), and problems with their files on this machine."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator

import msgspec

from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import Cib, Object
from hashelld.model.administration import Alert
from hashelld.model.resource import AttributeSet, Primitive, Resource, Template, pairs_of
from hashelld.model.secrecy.references import SecretRefused, path_of, referred
from hashelld.model.secrecy.texts import REFERENCE
from hashelld.model.secrecy.values import texts_in


class Reference(msgspec.Struct, frozen=True):
    """A parameter that refers to a secret."""

    object: str
    parameter: str
    name: str


def references(objects: Iterable[Object]) -> tuple[Reference, ...]:
    """Every reference, in the order of the configuration."""
    return tuple(
        Reference(found.id, parameter, name)
        for found in objects
        if isinstance(found, Resource)  # Nothing else has parameters.
        for parameter, value in texts_in(_parameters(found), (REFERENCE.encode(),))
        if parameter and (name := referred(value)) is not None
    )


def _parameters(item: Resource) -> tuple[AttributeSet, ...]:
    operations = item.operations if isinstance(item, Primitive | Template) else ()
    return (*item.params, *(one for operation in operations for one in operation.params))


def flaws(cib: Cib, flaw_of: Callable[[str], str]) -> tuple[tuple[Reference, str], ...]:
    """The references to secrets that cannot be used on this machine, each with the reason."""
    found = ((one, _misnamed(one.name) or flaw_of(one.name)) for one in references(cib.objects))
    return tuple((one, why) for one, why in found if why)


def diagnostics(cib: Cib, flaw_of: Callable[[str], str]) -> list[Diagnostic]:
    """The same as diagnostics: an invalid name is an objection, an unusable file a warning."""
    found = [
        Diagnostic(
            severity=Severity.OBJECTION if _misnamed(one.name) else Severity.WARNING,
            code="secret",
            message=f"{one.object}: the secret of {one.parameter} cannot be used on this machine: {why}",
            hint="create the file on every node, with mode 0600",
            object=one.object,
            word=one.parameter,
        )
        for one, why in flaws(cib, flaw_of)
    ]
    return [*found, *(one for item in cib.objects if isinstance(item, Alert) for one in _of_alert(item))]


def _of_alert(alert: Alert) -> Iterator[Diagnostic]:
    """Warn about what looks like a reference, but is none."""
    for pair in pairs_of((*alert.params, *(one for recipient in alert.recipients for one in recipient.params))):
        if referred(pair.value or "") is not None:
            yield Diagnostic(
                severity=Severity.WARNING,
                code="secret",
                message=f"{alert.id}: its agent gets {pair.name}={pair.value} as it is: only resources have secrets",
                hint="let the agent read a file that only hacluster can read",
                object=alert.id,
                word=pair.name,
            )


def _misnamed(name: str) -> str:
    try:
        path_of("", name)
    except SecretRefused as refusal:
        return str(refusal)
    return ""
