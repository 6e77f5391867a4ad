"""Imported once by the process from which the capped ones are forked, so that each of them starts at once."""

from tests.limits import endless
from tests.limits.trial import all_trials


assert endless.COMMANDS
all_trials()
