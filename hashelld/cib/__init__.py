"""The configuration (CIB) as a value: edits, checks, and questions about it."""
