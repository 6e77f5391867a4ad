"""Secrets: references to them, what counts as one, and how it is replaced by stars."""
