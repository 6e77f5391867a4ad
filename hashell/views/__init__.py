"""Shows the outcomes of commands as text or as JSON."""
