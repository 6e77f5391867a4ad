"""The commands of the level `cluster`."""
