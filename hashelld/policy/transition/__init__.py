"""Chooses the actions that can run, and writes them as a transition."""
