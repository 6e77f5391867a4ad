"""Broken clusters, and an administrator who does only what the shell prints."""
