"""Takes a command back: finds it in the log, reverses its commits, and moves resources to where they were."""
