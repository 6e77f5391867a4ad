"""Verifies the examples and links of the README and the manual, and makes the picture of the README."""
