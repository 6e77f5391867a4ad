"""`cluster replace`: a fresh machine takes the place of a dead node."""
