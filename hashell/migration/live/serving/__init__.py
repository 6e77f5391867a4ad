"""Moves a serving cluster of Heartbeat or keepalived to hashelld, with one short restart of its services."""
