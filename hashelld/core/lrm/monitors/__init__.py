"""Recurring monitors: their first run, retries, late answers, and signs of life between them."""
