"""Finds conditions that lack a direct test.

`python -m tests.check.mutants` drops one condition at a time from consensus, fencing and the store, and prints those
that no direct test misses. It takes files, or `--sample 100`. Write a test for each that it prints, unless the
condition only narrows a type or saves work.
"""
