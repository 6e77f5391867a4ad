"""Fencing and unfencing, on the DC."""
