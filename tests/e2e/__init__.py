"""End-to-end tests.

The tests in `tests/e2e/` start real daemons. As root they also use network namespaces, in which they cut power and
links, and lose and delay packets.

- `python -m tests.e2e.liverun --minutes 5`: Changes clusters on loopback all the time, with slow and failing agents and
  daemons that end. The order of all agents is checked, and that cleanups and killed daemons interrupt nothing.
- `python -m tests.e2e.liverun.dry --seeds 500`: Checks the same order without daemons, and so much faster. Many stops
  fail, and fencing is off.
- `python -m tests.e2e.faultrun --minutes 5`: Runs a cluster in network namespaces under random faults. Needs root.

`tests/e2e/watchdogs/` cuts off and restarts nodes that only watchdogs fence, also during a live migration. The
processes of the resource show that it never runs twice. `tests/e2e/released/test_watchdogs.py` upgrades such a cluster
under a client.

`tests/e2e/systemd/` runs the daemon's service under a real systemd, and tries every type of unit against every way to
fail. `tests/e2e/systemd/everyday.py` is a table of everyday events that must do no harm.

`tests/e2e/sites/` runs two clusters and an arbitrator with the real boothd. It needs root, `booth-pacemaker` and `gcc`.

`tests/e2e/leaks/` plants a marked secret and an escape sequence in each text field of the model, in attributes, in
command lines and in what agents print. The second release stores them, and runs one of the nodes. Then it runs every
command, program, page, API route and export, and searches their output, their files and the logs. A new field or
command is tried by itself; a new class or route fails the test until it has an example there.

`tests/e2e/logins/` runs every command that uses ssh on servers. Their logins greet, have fish or csh, `RequestTTY
force`, `RemoteCommand` and `ProxyJump`, and root cannot log in. A new command that can reach ssh fails
`test_complete.py` until it has a row in `table.py`; the walk then fails until a step has tried it on every kind of
login.

`tests/e2e/remote_nodes/` runs a pair with a remote node on servers, and moves one from Pacemaker Remote and back. The
package `pacemaker-remote` conflicts with `pacemaker`, so `.ci/run` only copies its daemon to `/usr/local/sbin`.
"""
