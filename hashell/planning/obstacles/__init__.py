"""What keeps the cluster from the goal of a command, and which commands end that."""
