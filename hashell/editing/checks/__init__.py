"""The checks that only the shell makes: against the metadata of agents, and for ignored settings."""
