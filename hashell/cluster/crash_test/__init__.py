"""Crash tests of a live cluster (`cluster crash-test`): break something on purpose, and check how it reacts."""
