"""The agent ocf:hashell:Address, as a thread of the daemon and as a program; announcements of addresses."""
