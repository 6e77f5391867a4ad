"""Answers the requests of shells and of agents."""
