"""Plain values that all other parts share: resources, constraints, scores, options."""
