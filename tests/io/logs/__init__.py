"""The daemon's log, on real streams and files."""
