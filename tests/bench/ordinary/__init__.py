"""Ordinary days on hashelld and Pacemaker: nothing is broken, so nothing should be disturbed. Needs root.

Three servers with systemd have a power switch, and a link in each of two networks: a private one, and that of the
clients and the gateway. One group runs on the DC: two floating addresses, ext4 on a shared disk, PostgreSQL through its
agent, and Redis and nginx as units. hashelld has the timers of `cluster init`, and Pacemaker its defaults. Their
configurations differ only in the agent of the first address, as those of the recipes do.

The days of a stack follow each other on one cluster, which is built anew after a disturbance. Each day ends with a calm
in which every monitor runs. No figure comes from the cluster:

- Moves: how often an address or a server turned up on another host.
- Restarts: how often a server had a new main process on the same host.
- Fencings: the hosts that went off. They stay off.
- Outage: the seconds in which a client of one of the servers was not served, for the worst of the three. A full port or
  a frozen disk causes that by itself, so it is no disturbance. "down" is one: a server was gone at the end.

A peak of load stays within a share of one processor and of the disks, which the host's daemons and services then have
to share with it. A step of the clock is not among the days, because all hosts have the clock of this machine.

`--against COMMIT` adds the daemons of a commit as a further stack. The exit code is 1 if hashelld disturbs a service on
a day on which Pacemaker does not, or was not asked. Otherwise it is 3 if a day could not be measured.
"""
