"""Moves a serving cluster of Heartbeat or keepalived to hashelld, with one short restart of its services.

From the stop of the old cluster until a cluster serves again, Ctrl-C and a lost terminal are ignored. If Heartbeat had
a watchdog, the daemons restart with it at the end, while the services keep running. The store of the last failed import
stays in /var/lib/hashell/failed-import.
"""
