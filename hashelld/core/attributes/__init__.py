"""Transient attributes of nodes: agents on every node read and write them, and they outlive a daemon."""
