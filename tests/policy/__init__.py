"""Tests of the policy engine.

- `tests/cases/plan/` has short descriptions of clusters, each with the expected plan. To add a case, write the
  description and run `pytest tests/policy/test_cases.py --rewrite`.
- `tests/properties/test_oracle.py` creates random clusters and compares placement and actions with Pacemaker's own
  `crm_simulate`. `tests/properties/clusters.py` leaves out what release 2.1.5 does differently from 3.0, and says why.
- `tests/properties/test_plan.py` checks properties of every plan: after it is carried out, nothing is left to do, and
  names do not matter.
- `tests/policy/resting/` and the simulator compare plans that leave out resting resources with whole plans. `python -m
  tests.policy.resting --seeds 500` does so on random clusters under random changes.
- `hashell simulate --json FILE` plans for any CIB of Pacemaker, for example for the test cases of its scheduler.
"""
