"""Reads and writes Pacemaker's CIB XML, with its status section."""
