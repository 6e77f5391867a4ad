"""Heartbeats, and which peers are alive, silent or lost."""
