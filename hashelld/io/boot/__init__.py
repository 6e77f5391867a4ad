"""Finds out whether a boot of this machine would start a resource without the cluster.

systemd is not asked: it knows only what it read at its last reload, whereas the next boot reads the files anew.
"""
