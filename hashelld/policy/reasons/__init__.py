"""Says why a plan is as it is: why a resource moves, waits or cannot run."""
