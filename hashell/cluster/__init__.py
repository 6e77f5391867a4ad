"""Work on the nodes themselves: ssh, hashelld.toml, the service."""
