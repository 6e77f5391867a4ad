"""Tests of --host."""
