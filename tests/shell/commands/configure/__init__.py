"""The commands of the level `configure`."""
