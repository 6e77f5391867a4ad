"""Moves a running cluster from Pacemaker to hashelld or back, while its resources run on.

The way back reuses corosync.conf, or generates it if the file is missing or names other nodes. A cluster that returns
from Pacemaker keeps its earlier hashelld.toml.
"""
