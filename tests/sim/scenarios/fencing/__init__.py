"""Fencing by devices, by fabric and by watchdog."""
