"""The state of the cluster as values: nodes, resources, failed actions and events."""
