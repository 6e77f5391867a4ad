"""Floating addresses: where they count, and how they are announced."""
