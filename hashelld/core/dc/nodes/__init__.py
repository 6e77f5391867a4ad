"""The nodes as the DC follows them: joins, losses, returns, votes, and their access to storage."""
