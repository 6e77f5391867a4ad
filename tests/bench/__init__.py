"""Benchmarks.

hashell-figures(7) has the main results. Run one at a time, on an idle machine; `--help` shows how to choose parts,
sizes and the number of runs.

- `python -m tests.bench.failover`: How long a client gets no answer when a resource moves or a node dies, beside
  Pacemaker, Heartbeat and keepalived where they are installed. `--against COMMIT` adds the daemons of another commit.
  Needs root.
- `python -m tests.bench.imports`: How long a client gets no answer while Heartbeat or keepalived moves to hashelld.
  Needs root.
- `python -m tests.bench.failover --loopback`: How long a restart, a cold start and the loss of an idle node take.
- `python -m tests.bench.moves`: How long 200 planned moves of an address interrupt a client, alone and beside a writer
  that loads the disk. `--against COMMIT` adds the daemons of another commit. Needs root.
- `python -m tests.bench.noticing`: How soon a killed process, database or web server is noticed. Needs root.
- `python -m tests.bench.busy`: What each set of timers costs at rest, and whether busy cores make nodes look dead with
  the fast set.
- `python -m tests.bench.scale`: Load, standby, crash, one stop, `status`, idle processor time and memory, from 100 to
  1000 resources and up to 32 nodes. As root, Pacemaker runs beside it. `--against COMMIT` adds the daemons of another
  commit.
- `python -m tests.bench.commands`: The processor time that `status`, `check`, `resource stop` and `resource start` cost
  the shell and the daemons. `--against COMMIT` adds another commit, and `--mixed` fencing and a clone. The shell may
  take 1.3 times as much as in 0.2.0.
- `python -m tests.bench.walk`: The processor time of every command, Tab, the web pages and `hashell.connect()`,
  with 10 and 1000 resources of mixed kinds; the slowest come first. `--against COMMIT` adds another commit.
- `python -m tests.bench.fencing`: With fencing, the time from the loss of a node until its service runs elsewhere.
  Needs root.
- `python -m tests.bench.sick`: Copies, fencings and outage when a node is sick but alive, beside Pacemaker.
  `--against COMMIT` adds another commit. Needs root.
- `python -m tests.bench.networks`: Outage, copies and fencings when a network fails in part, beside keepalived and
  Pacemaker. `--against COMMIT` adds the daemons of another commit. Needs root.
- `python -m tests.bench.losing`: Whether a network that loses packets makes nodes look dead. Needs root.
- `python -m tests.bench.queries`: The processor time of an agent's `crm_mon` and other queries, beside a real
  Pacemaker. Needs root.
- `python -m tests.bench.readers`: How much three `check`s on a DC with half a core lengthen a failover. Needs root.
- `python -m tests.bench.soak`: Whether the memory of daemons and exporter levels off in 10,000 commits, or with
  `--failures 5000` in so many failures.
- `python -m tests.bench.idle`: Processor time and memory of an idle cluster.
- `python -m tests.bench.pages`: What open pages of `hashell web` cost the daemon in an hour; `--minutes` and `--pages`
  change the measurement.
- `python -m tests.bench.plan`: The policy engine, compared with `crm_simulate`.
- `python -m tests.bench.shell`: The shell, compared with crmsh. Single commands and Tab in bash may take a third of its
  processor time.
- `python -m tests.bench.pacemaker`: The same on a running Pacemaker cluster of three nodes. Needs root.
"""
