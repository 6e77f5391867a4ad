"""Who is to be told of which events: the alerts of the configuration, one entry for each recipient."""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.cib.document import Cib
from hashelld.core.alerts.messages import FENCING, NODES, RESOURCES, Message
from hashelld.model.administration import Alert
from hashelld.model.duration import parse_duration
from hashelld.model.ids import Millis
from hashelld.model.option import parse_boolean
from hashelld.policy.attributes import Attributes
from hashelld.policy.rules import Facts


TIMEOUT_MS: Final = 30_000
"""Pacemaker's default for an alert agent; the meta attribute `timeout` changes it."""
TIME_FORMAT: Final = "%H:%M:%S.%06N"
_BY_DEFAULT: Final = (NODES, FENCING, RESOURCES)


class Recipient(msgspec.Struct, frozen=True, kw_only=True):
    """One recipient of one alert, with what its agent needs."""

    alert: Alert
    value: str
    kinds: tuple[str, ...]
    attributes: tuple[str, ...]
    """Which node attributes it wants to know of; none named means all."""
    environment: dict[str, str]
    timeout_ms: Millis
    time_format: str

    def wants(self, message: Message) -> bool:
        """Is it to be told of this?"""
        return message.kind in self.kinds and (
            not message.attribute or not self.attributes or message.attribute in self.attributes
        )


class Recipients(msgspec.Struct, frozen=True):
    """All recipients, until the configuration changes or a date in one of its rules is reached."""

    cib: Cib
    recipients: tuple[Recipient, ...] = ()
    until_ms: int | None = None

    def is_current(self, cib: Cib, wall_ms: int) -> bool:
        """Are these still the recipients?"""
        return cib is self.cib and (self.until_ms is None or wall_ms < self.until_ms)


def recipients_of(cib: Cib, wall_ms: int) -> Recipients:
    """All recipients that are enabled. An alert without recipients has one without a value."""
    alerts = [found for found in cib.objects if isinstance(found, Alert)]
    if not alerts:
        return Recipients(cib)
    attributes, facts = Attributes(cib, wall_ms), Facts(wall_ms)
    found = [
        _recipient(
            alert,
            one.value if one is not None else "",
            {**attributes.resolve(alert.params, facts), **attributes.resolve(one.params if one else (), facts)},
            {**attributes.resolve(alert.meta, facts), **attributes.resolve(one.meta if one else (), facts)},
        )
        for alert in alerts
        if parse_boolean(attributes.resolve(alert.meta, facts).get("enabled", "true")) is not False
        for one in alert.recipients or (None,)
    ]
    return Recipients(cib, tuple(one for one in found if one is not None), attributes.wake_ms)


def _recipient(alert: Alert, value: str, environment: dict[str, str], meta: dict[str, str]) -> Recipient | None:
    if parse_boolean(meta.get("enabled", "true")) is False:
        return None
    return Recipient(
        alert=alert,
        value=value,
        kinds=alert.select or _BY_DEFAULT,
        attributes=alert.attributes,
        environment=environment,
        timeout_ms=parse_duration(meta.get("timeout", "")) or TIMEOUT_MS,
        time_format=meta.get("timestamp-format", TIME_FORMAT),
    )
