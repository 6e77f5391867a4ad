"""The commands of the level `resource`."""
