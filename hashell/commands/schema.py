"""The command that describes the output of `--json`."""

from __future__ import annotations

import json

from hashell.grammar.registry import command
from hashell.outcomes import Listing, Outcome
from hashell.session.session import Session
from hashell.views.schema import whole_schema


@command("", "schema", examples=("schema", "schema > hashell.schema.json"))
def schema(session: Session) -> Outcome:
    """Print the JSON Schema of the --json output.

    The schema covers results, events and errors. The command needs no cluster. hashell-api(7) explains the fields.
    """
    return Listing(text=json.dumps(whole_schema(), indent=2), language="json")
