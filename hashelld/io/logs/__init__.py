"""Where the daemon's log goes: stderr, systemd's journal, a file."""
