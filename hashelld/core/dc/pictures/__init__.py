"""The state of the cluster on its way from the DC to the members: whole at first, then as differences."""
