"""What `report` adds to the answers of the daemon: the journals of all nodes, and a timeline."""
