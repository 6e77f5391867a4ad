"""Keeps systemd from starting resources without the cluster, and finds what else a boot of this machine would start.

Units are read from their files. systemd knows only what it read at its last reload, and only units that are in use.
"""
