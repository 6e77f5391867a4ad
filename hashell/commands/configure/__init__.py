"""`hashell configure …`: show the configuration, change a draft of it, and commit the draft."""
