"""What a systemd unit would leave behind or repeat after a move, and whether its death would be noticed."""
