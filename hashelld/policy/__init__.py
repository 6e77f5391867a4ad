"""The policy engine: a pure function from the configuration and the status to a plan."""
