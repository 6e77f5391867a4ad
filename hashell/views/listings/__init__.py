"""Shows configurations, XML and diffs: highlighted, and folded to the terminal's width."""
