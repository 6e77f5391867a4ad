"""Keeps passwords that the configuration has in clear text out of the records on disk. The log has them already."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from hashelld.cib.digest import digest
from hashelld.model.secrecy.texts import secrets_of_value
from hashelld.model.secrecy.values import SIGNS, texts_in
from hashelld.wire.started import StartRecord


def without_secrets(record: StartRecord) -> StartRecord:
    """The record as it may be written."""
    hidden = {name: digest(value) for name, value in record.parameters.items() if secrets_of_value(name, value)}
    rest = {name: value for name, value in record.parameters.items() if name not in hidden}
    return replace(record, parameters=rest, hidden=record.hidden | hidden)


def with_secrets(records: Sequence[StartRecord], log: object) -> list[StartRecord]:
    """The records with the values that are found in the stored log. Others stay hidden."""
    texts = {text for _name, text in texts_in(log, SIGNS)} if any(one.hidden for one in records) else set()
    values = {digest(text): text for text in texts}
    return [
        replace(
            one,
            parameters=one.parameters | {name: values[key] for name, key in one.hidden.items() if key in values},
            hidden={name: key for name, key in one.hidden.items() if key not in values},
        )
        for one in records
    ]
