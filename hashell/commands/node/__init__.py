"""`hashell node …`: standby, maintenance, attributes and fencing of nodes."""
