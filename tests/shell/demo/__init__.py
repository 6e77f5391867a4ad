"""Tests of the demo: its nodes, and that it leaves the machine alone."""
