"""A serving Heartbeat or keepalived, the real one under systemd, moves to hashelld by one command of a sudo user."""
