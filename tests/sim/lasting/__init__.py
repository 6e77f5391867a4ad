"""Runs with faults that never heal: `python -m tests.sim --with lasting-faults`.

A random service gets one fault, on one node or on all, and nobody repairs it. Administrators work meanwhile. Unrelated
resources, the bystanders, are started, stopped, moved and killed. In half of the runs another one keeps failing.

Four promises are checked against what the machines really do:

- At most one copy runs: invariant 4 of `tests.sim.checks`.
- At least one: a dead service runs again, and `status` does not hide that it is dead (`availability`).
- No useless harm: each fencing has a gain, and each stop a cause (`harm`).
- Others go on: a bystander never waits for the broken resources (`bystanders`).

Each checker lists its allowances. A failure ends with the configuration and the story of its run.
"""
