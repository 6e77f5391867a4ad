"""Edits, upgrades and checks of a configuration that only the shell makes."""
