"""Fencing with real baseboard controllers and switch ports."""
