"""The same faults on hashelld and Pacemaker: a node is sick, but alive. Needs root.

A cell is one fault on one stack. It gets new servers in namespaces, whose disks are in memory. All stacks have the
same configuration, and lose a silent node after 3 s. The service runs on the DC, which gets the fault. A fenced host
stays off, unless the fault says otherwise. No figure comes from the cluster:

- Copies: the most hosts that had the server (of PostgreSQL: a primary), the address or the file system at once.
- Fencings: how often a host was switched off, or reset itself.
- Outage: all the time in which a client got no page or could not write.

Cells that run side by side share the processors, which lengthens the outages on all stacks. For exact times, repeat a
fault with `--jobs 1`.

`--against COMMIT` adds the daemon and the shell of a commit as a further stack; give it once for each release. The exit
code is 1 if hashelld has more copies than any other stack, or stays down where any comes back. Otherwise it is 3 if a
cell could not be measured.

Each fault has a row in `expected.py`, to which a test of the release tier holds it.
"""
