"""The daemon that runs on every node of a cluster.

The daemons elect one of them as DC. It plans what runs where, and the nodes carry out its orders. `core` decides
without any IO, and `io` does what `core` asks for. hashelld-architecture(7) shows how the parts work
together; hashelld-safety(7) has the rules that keep a cluster safe.
"""

__version__ = "0.6.0"
