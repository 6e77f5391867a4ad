"""Decides which actions each resource and node needs."""
