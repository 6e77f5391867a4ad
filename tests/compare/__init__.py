"""One scenario runs on hashelld and on a real Pacemaker, and what their agents experience is compared.

`tests/compare/` runs one scenario on both, with an agent that records each call, its variables, and what the cluster's
commands answer at that moment. After each step it compares these, the order that the configuration requires, the
running monitors, and `crm_mon` with its fail counts. It needs root, `pacemaker`, `corosync` and `fence-agents`.

- `python -m tests.compare --seeds 30 --first 100`: Runs 30 random scenarios, and prints each one that differs.
- `python -m tests.compare --seed 42`: Repeats one.
- `python -m tests.compare --script all`: Runs the scripts in `tests/compare/scripts/`. A name or a path runs one;
  `tests/compare/scenario.py` describes their steps.

Pacemaker has races of its own, so it gets up to three tries; hashelld gets one. `--traces DIR` keeps what was recorded,
and uses Pacemaker's part again. If Pacemaker restarts several instances of a clone to make room for a new one, the
scenario is reported, although hashelld is right. To allow a difference, add it to `tests/compare/allowed.py` and to the
table in hashelld-agent-interface(7).
"""
