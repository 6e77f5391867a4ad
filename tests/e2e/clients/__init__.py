"""What configuration management sends, on real daemons."""
