"""Converts old configurations, and keeps the schema that a document names true."""
