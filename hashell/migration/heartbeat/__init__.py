"""Translates Heartbeat's ha.cf, authkeys and haresources to hashelld.toml and the configure language."""
