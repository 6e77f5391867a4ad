"""What this node lacks for the configured resources, and what its peers report of themselves."""
