"""Real database servers behind a cluster, with a client that proves that nothing acknowledged is lost. Needs root."""
