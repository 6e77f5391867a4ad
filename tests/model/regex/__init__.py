"""Tests of the regular expressions that users write."""
