"""The local resource manager: runs the agents of this node, and reports their results."""
