"""What is known of resource agents, fencing agents and units: metadata, abilities, output."""
