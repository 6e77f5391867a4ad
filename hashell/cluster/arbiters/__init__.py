"""Adds, replaces and removes the arbiter or the quorum disk of a running cluster."""
