"""Ordinary days on hashelld and Pacemaker: nothing is broken, so nothing should be disturbed. Needs root."""
