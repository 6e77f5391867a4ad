"""What the cluster would do: previews, simulations, and waiting until it is done."""
