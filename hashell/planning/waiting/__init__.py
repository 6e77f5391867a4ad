"""Waiting until the cluster has done what a command asked for, and saying what it does meanwhile."""
