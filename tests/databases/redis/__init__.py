"""Redis with replicas."""
