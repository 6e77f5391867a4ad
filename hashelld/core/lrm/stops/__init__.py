"""Stops that go wrong: proofs by processes, repeats, and limits for units."""
