"""Promotable clones: roles, succession, and the holds of lost primaries."""
