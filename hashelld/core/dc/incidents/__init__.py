"""The DC's record of failures, fencings and outages, with their causes."""
