"""Runs with faults that never heal: `python -m tests.sim --with lasting-faults`.

A random service gets one fault, on one node or on all, and nobody repairs it. It may have had another one before.
Agents mislead: a stop forgets its server, a server outlives its start, a process lives and serves nobody.
Administrators work meanwhile, and move things by hand in maintenance. Unrelated resources, the bystanders, are started,
stopped, moved and killed. In half of the runs another one keeps failing.

Four promises are checked against what the machines really do:

- At most one copy runs: invariant 4 of `tests.sim.checks` counts processes, also those that no agent sees.
- At least one: a client is served again, and `status` does not hide that a service is dead (`availability`).
- No useless harm: each fencing and each stop has a cause (`harm`).
- Others go on: a bystander never waits for the broken resources (`bystanders`).

Each checker lists its allowances. A run that meets a limit which the manual states is counted, and is no failure
(`limits`). A failure ends with the configuration and the story of its run.
"""
