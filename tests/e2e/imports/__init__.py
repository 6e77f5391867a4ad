"""Heartbeat and keepalived move to hashelld: from their files, or while the real ones serve."""
