"""`pcs constraint`, and rules."""
