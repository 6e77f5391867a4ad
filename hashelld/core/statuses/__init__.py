"""Statuses of nodes as they travel between daemons: whole at first, then as differences."""
