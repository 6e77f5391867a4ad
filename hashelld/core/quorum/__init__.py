"""Who votes with how many votes, and whether a partition has quorum."""
