"""Which nodes go on: modes of quorum, arbiters, votes and members."""
