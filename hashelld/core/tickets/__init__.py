"""Tickets: what a request changes in the log, and whether a grant still counts."""
