"""Messages between daemons and shells, and what is stored on disk."""
