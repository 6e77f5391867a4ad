"""`hashell cluster init` on a terminal, or with --ssh: ask what is missing, set up all nodes, and start the cluster."""
