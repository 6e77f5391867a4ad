"""`hashell cluster …`: set up, start, stop, test and convert a cluster; its nodes and quorum."""
