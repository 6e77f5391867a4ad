"""Real database servers behind a cluster, with a client that proves that nothing acknowledged is lost. Needs root.

`tests/databases/` runs PostgreSQL (with PAF and with pgsql), MariaDB Galera and Redis from Debian's packages on three
hosts in namespaces, with fencing. `test_pair.py` runs pgsql on two. It types the commands of hashell-databases(7) as
printed; only `apt-get` is replaced. It needs root.

A client outside of the hosts writes through the floating address all the time. After each step of a day, every row that
was acknowledged must be on every server, and `status` must agree with what the servers say. At no time may two servers
be primaries, two hosts have the address, or a healthy node be fenced. A killed host keeps its page cache, so this tests
order and fencing, not `fsync`.

- `python -m tests.databases`: Runs a day of each database, and prints the client's longest wait in each step: the
  median, if the step was taken several times. `--json` has all values.
- `python -m tests.databases paf redis --times 2`: Runs two days of each of these. The others are `pgsql` and `galera`.
- `python -m tests.databases --random 22`: Runs random events, with no help but the commands that `status` prints. The
  release tier does so for all four.
- `python -m tests.databases.soak`: Runs such events and the work of an administrator for two hours, with nginx on a
  shared disk beside PAF. Also checks that a daemon's memory and open files stay level.
- `python -m tests.databases --against COMMIT`: Also runs the days of that commit.
- `python -m tests.databases --pacemaker`: Runs each day on Pacemaker, too.
- `python -m tests.databases paf --patroni`: Runs PostgreSQL on Patroni, too: with its default timers, and tuned.
  `--ttl` sets the `ttl` of the tuned one.
- `python -m tests.databases --rounds 3`: Takes the steps three times within each day.
- `python -m tests.databases paf --timeline`: Shows what happened when in each step on hashelld: operations, fencing,
  and the client's wait.
- `python -m tests.databases paf --step power-cut`: Takes only this step. `--help` lists the steps and more options.

The client writes for up to 10 seconds before a step, so that accidents are not in step with the monitors. The rounds
are spread evenly over that time. While the client waits, only the servers are asked for their state, not the cluster.

Patroni needs the packages patroni, etcd-server and python3-etcd. Its day has a switchover, a killed server and a power
cut, with PAF's settings of PostgreSQL and synchronous replication. It does not fence, and two of its hosts may have the
address for a moment. `tests/labs/stacks/patroni.py` gives the reasons for its configuration.

A day takes about five minutes, and two run at a time. If one fails, its directory with the hosts' logs is kept. The
release tier has a short day of PAF.
"""
