"""The command that describes the output of `--json`."""

from __future__ import annotations

from hashell.grammar.registry import command
from hashell.outcomes import Listing, Outcome
from hashell.session.session import Session


@command("", "schema", examples=("schema", "schema > hashell.schema.json"))
def schema(session: Session) -> Outcome:
    """Print the JSON Schema of all that --json prints.

    It covers answers, events and errors, and needs no cluster.

    hashell-automation(7) explains the fields.
    """
    import json

    from hashell.views.schema import whole_schema

    return Listing(text=json.dumps(whole_schema(), indent=2), language="json")
