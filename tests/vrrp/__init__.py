"""The same keepalived.conf and the same events, on real keepalived and on the cluster that is imported from it.

`tests/vrrp/` runs the same keepalived.conf twice: on keepalived, and on the cluster that `cluster import` and its
printed steps make of it. On both, a check fails, all checks fail, they recover, a check hangs, the node with the
address is lost and returns, and its daemon is stopped. After each event, the same hosts must have the same addresses
and routes, and the same scripts must have been called, with the same users and arguments. It needs root and
`keepalived`.

- `python -m tests.vrrp`: Runs all set-ups in `tests/vrrp/habits/`, and prints who has the address after each event. The
  release tier has eight of them.
- `python -m tests.vrrp haproxy my.conf`: Runs these. `tests/vrrp/habit.py` says how to write one.

keepalived has races of its own, so it gets up to three tries; hashelld gets one. The imported cluster gets longer
timers, for busy machines. In a namespace, keepalived is not told when a process ends, so for `track_process` the test
makes it reload. To allow a difference, add it to `tests/vrrp/verdict.py` and to hashell-migration(7).
"""
