"""Tests of the scripts for nodes."""
