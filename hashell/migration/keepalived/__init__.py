"""Imports keepalived.conf: addresses become resources, priorities scores, and checks node attributes."""
