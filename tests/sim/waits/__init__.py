"""What the DC waits for, and how each wait ends or is shown."""
