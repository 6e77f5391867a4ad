"""The stories. Each file has one kind of cluster, and what happens to it."""
