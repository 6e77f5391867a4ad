"""The findings of a status and a configuration that a test has made."""

from __future__ import annotations

from hashell.outcomes import Finding
from hashell.status.overview import report_of
from hashelld.cib.document import Cib
from hashelld.wire.client import StatusIs


def examine(status: StatusIs, cib: Cib) -> tuple[Finding, ...]:
    """What a thorough search finds on a machine whose secrets are in order."""
    return report_of(status, cib, secret_flaw=lambda _name: "").findings
