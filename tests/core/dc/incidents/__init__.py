"""The DC's record of incidents."""
