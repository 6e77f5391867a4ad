"""Reads the results of past operations: what runs where, and what has failed."""
