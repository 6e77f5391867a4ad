"""Failed operations: what the nodes report, their output, and the causes in words."""
