"""Fences a node through its devices or by watchdog."""
