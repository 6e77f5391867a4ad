"""Recurring monitors, and the signs of life between them."""
