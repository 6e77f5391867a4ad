"""Translates Heartbeat's ha.cf, authkeys and haresources to hashelld.toml and the configure language."""

from hashell.migration.heartbeat.translate import HeartbeatFiles, Imported, read


__all__ = ["HeartbeatFiles", "Imported", "read"]
