"""Joins, votes and access to storage, on the DC."""
