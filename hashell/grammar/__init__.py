"""Turns lines into calls of commands; completion and help come from the same table of commands."""
