"""hashelld and its resources under a real systemd."""
