"""Checks a whole configuration for errors and likely mistakes."""
