"""Tests of `apply`."""
