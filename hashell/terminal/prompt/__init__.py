"""The interactive prompt: completion, highlighting, hints and the bottom line."""
