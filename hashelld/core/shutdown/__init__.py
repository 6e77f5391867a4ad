"""How a node stops: it leaves cleanly, follows `no-quorum-policy`, or fences itself."""
