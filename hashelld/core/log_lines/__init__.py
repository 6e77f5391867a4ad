"""What the daemon logs for people: its events, and their sentences. Not the replicated log."""
