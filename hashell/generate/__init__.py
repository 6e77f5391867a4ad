"""Writes the man pages and the shell completions: `python -m hashell.generate`."""
