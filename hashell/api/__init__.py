"""The ways into the shell: its command line, another host, and `hashell.connect()` of hashell-api(7)."""
