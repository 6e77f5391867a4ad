"""`cluster readiness --deep`: validate resources on the nodes that may get them, and compare their files."""
