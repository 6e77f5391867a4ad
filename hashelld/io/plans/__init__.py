"""Runs plans within bounds on time and memory."""
