"""The simulator: `python -m tests.sim --help`.

The simulator runs whole clusters in one process and in virtual time. It loses messages, cuts networks, crashes nodes
and checks after every step that nothing runs twice and no change is lost.

A function that builds the same cluster for many tests has the decorator `built_once` (`tests/sim/snapshots.py`). Each
test then gets a copy, which behaves exactly as a new cluster does.

Each seed switches a random subset of all features on (`tests/sim/together/`): kinds of resources, of fencing and of
quorum, the work of administrators, and faults. Administrators work during the faults, and `status` is compared with the
truth all the time. At the end some faults stay, and nobody cleans up. Whatever could run must then run, or `status`
must say what it waits for.

A run has four episodes. Each has a main fault, which mostly outlasts a takeover by watchdogs. Administrators begin just
before it, before the cluster has noticed it, or while it lasts. A single run prints its disturbances with their
numbers; `--skip` leaves some out, and `--verbose` prints all that happens.

A search ends with a table of how often each pair of features has met, the pairs that never met, and the failures by
kind. A feature counts only if it had an effect in the run: a device was called, a resource migrated, a node applied its
`no-quorum-policy`. A new feature is a member of `Feature` in `tests/sim/together/features.py`.

- `python -m tests.sim --minutes 5`: Runs random clusters for five minutes.
- `python -m tests.sim --seed 42`: Repeats the cluster of one seed.
- `python -m tests.sim --seed 42 --shrink`: Leaves out features and disturbances for as long as the error stays, and
  prints the command for what is left.
- `python -m tests.sim --seeds 100 --on watchdogs,migration --off tickets --size 3`: Chooses features and the size for
  the seeds. `--help` lists the features.
- `python -m tests.sim --basic --seeds 100`: Runs clusters with five plain resources, heals all faults, and then demands
  that everything runs. `--nodes` and `--mode` choose among these.
- `python -m tests.sim.readiness.trial 0 100`: Compares what `cluster readiness` says of the loss of a node with what
  then happens, for 100 seeds from 0.
- `READINESS_CASES=all pytest -m slow tests/stacks/readiness`: Does the same on servers, as root, for 25 clusters in
  which one node lacks something. Without the variable, it takes five.
- `python -m tests.sim.timers.slow 1`: Runs each size, quorum mode and set of timers on slow disks and slow machines,
  with the seed 1.
- `python -m tests.sim.links.walk`: Cuts links for good, in every way among three and four nodes, and in 100 drawn ways
  that include one direction or only messages. Checks that the cluster comes to rest and runs its resources.
- `python -m tests.sim --with sbd --seeds 100`: Runs clusters that use one feature all the time: `sbd`, `arbiters`,
  `remote` or `tickets`.
- `python -m tests.sim --with lasting-faults --seeds 100`: Gives a service a fault that never heals. Checks that one
  copy runs again, that nothing is fenced or stopped in vain, and that other services go on (`tests/sim/lasting/`).
- `python -m tests.sim --replans --seeds 20`: Changes the cluster after single actions, with ordered resources and
  clones that notify. Then it checks that cleanups and restarted daemons interrupt nothing.

`--processes 1` uses one processor. A seed plays differently after each change of the core, so keep a fault as a direct
test or a scripted scenario. `tests/sim/seeds.txt` has seeds that once failed, each with that test. Of a test's random
seeds, only the first runs before the release tier (`tests/searches.py`). So search further after each change of
`hashelld/core/` or `hashelld/policy/`:

    pytest -n 2 tests/sim
    python -m tests.sim --seed 5001 --seeds 300
    python -m tests.e2e.liverun.dry --seeds 500
"""
