"""`cluster readiness --deep`. On real hosts: tests/e2e/test_deep_check.py."""
