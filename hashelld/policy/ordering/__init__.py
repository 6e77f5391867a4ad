"""Decides which action waits for which."""
