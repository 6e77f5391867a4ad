"""`hashell resource …`: start, stop, move and clean up resources; their parameters and secrets."""
