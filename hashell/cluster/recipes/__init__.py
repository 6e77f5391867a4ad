"""The recipes of `hashell script`, and their preconditions."""
