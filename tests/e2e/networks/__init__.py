"""Real daemons on networks that fail in part."""
