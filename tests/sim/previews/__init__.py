"""A preview is a promise: each command runs with --dry-run and then for real, and the agents must do what it said."""
