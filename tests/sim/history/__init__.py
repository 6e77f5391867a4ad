"""What a cluster tells afterwards: events, incidents and outages."""
