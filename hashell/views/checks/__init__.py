"""Shows the verdicts of `check`, of `cluster readiness`, and about fencing."""
