"""Where resources are at home, which ones are away, and what brings them back."""
