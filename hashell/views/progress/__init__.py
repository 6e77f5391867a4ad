"""Shows what a long command has done, and what it waits for."""
