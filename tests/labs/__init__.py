"""Real clusters for tests and benchmarks.

All but the first need root.

- `tests/labs/loopback.py`: Daemons on loopback addresses, and the shell against them.
- `tests/labs/hosts/`: Hosts in namespaces, with switches, power controllers and a client; also hosts with systemd and
  sshd. `tests/labs/hosts/faulty.py` has networks that fail in part.
- `tests/labs/pacemaker.py`: Corosync and Pacemaker on such hosts.
- `tests/labs/stacks/`: Hosts with fencing that run either hashelld or Pacemaker, behind one interface.
- `tests/labs/stacks/servers.py`: The same on hosts that run systemd and sshd, and can reboot or get a new disk. A
  laptop logs in to them.

Tests wait for a condition with `tests/labs/waiting.py`. `tests/labs/worlds.py` has other networks, names and locales.
"""
