"""What a daemon hands to the next one about an instance that it runs."""

from __future__ import annotations

import msgspec

from hashelld.model.history import StopTerms
from hashelld.model.ids import ResourceId
from hashelld.model.resource import Agent


class StartRecord(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """How an instance was started or found."""

    resource: ResourceId
    agent: Agent
    parameters: dict[str, str] = {}
    hidden: dict[str, str] = {}
    """The parameters that are left out because they have a secret in clear text, each with a digest of its value."""
    meta: dict[str, str] = {}
    """What the agent was told about its clone."""
    digest: str = ""
    terms: StopTerms = StopTerms()
    is_promoted: bool = False
    is_doubtful: bool = False
    """The start, the first probe or a stop has failed, so a parameter may be wrong."""
    has_worked: bool = True
    """False: no operation has shown it running."""
    sign_gone: str = ""
    """What has happened to its main process or address, if the agent has not answered since."""
