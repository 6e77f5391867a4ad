"""The classes of agents (OCF, LSB, systemd, fencing): their arguments, environment and exit codes, as values."""
