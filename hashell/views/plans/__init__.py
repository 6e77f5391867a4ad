"""Shows what the cluster would do: plans, simulations, and single actions."""
