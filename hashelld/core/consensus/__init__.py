"""Elects one DC for each epoch, and replicates the log."""
