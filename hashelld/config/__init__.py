"""Reads and checks hashelld.toml."""
