"""Links that fail, and stay bad."""
