"""Reads and writes the configure language. Pure."""
