"""Agents as real processes, and what the daemon prepares for them."""
