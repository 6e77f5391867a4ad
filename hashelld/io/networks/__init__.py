"""Asks the hosts in the networks of floating addresses."""
