"""The shells that are connected to this node, and their rights."""
