"""Drawings of the configuration and of transitions."""
