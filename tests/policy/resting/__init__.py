"""Partial plans must equal whole ones.

`python -m tests.policy.resting --seeds 500` changes 500 random clusters, in about three minutes and without daemons. It
compares each plan that leaves out resting resources, or is kept while time passes, with a whole plan. Then it prints
how often each feature was left out. Run it after a change of `hashelld/policy/`; `--seed 42` repeats one cluster. A new
feature gets a row in `tests/policy/resting/configuration.py`.
"""
