"""Heartbeats, messages and keys, on real sockets."""
