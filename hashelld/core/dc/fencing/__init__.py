"""Fencing on the DC: what its plans ask for, what a takeover waits for, and nodes that survive it."""
