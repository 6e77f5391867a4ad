"""The proofs that a resource has stopped."""
