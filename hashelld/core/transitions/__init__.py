"""Carries out a transition: which actions may begin, how many at once, and which stops wait."""
