"""IP addresses: those of hosts, floating ones, and the sources of what a node sends."""
