"""The jobs of `crm_resource` that other tools share, or that are large: agents, moves, queries, cleanups."""
