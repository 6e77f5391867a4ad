"""Upgrades configurations of Heartbeat 2, which are in Pacemaker's oldest schema (0.6), as Pacemaker itself did.

These modules are loaded only for a file that may be so old.
"""
