"""Finds out whether this node is cut off from the network of a floating address."""
