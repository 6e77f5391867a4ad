"""Small models of rules of hashelld-safety(7), of which spin visits every state.

`tests/model_checks/watchdog_promise.pml` is a model of the rule "A watchdog counts only on a stored promise" of
hashelld-safety(7). The model checker spin visits all its states; it needs the packages `spin` and `gcc`. Change the
model whenever the rule changes: it does not run the daemon's code.

The model has three nodes and one resource. Crashes, exits, power cuts, cuts in one or both directions, elections and
live migrations come in any order and number. The only bound is the number of commits, each of which switches
maintenance on or off. The head of the file lists what the model assumes.

- `pytest tests/model_checks`: Searches two commits without migration, and migration without commits. Then it checks
  that the model fails without any one condition, and that three takeovers still happen.
- `python -m tests.model_checks --commits 2`: Searches commits and migration together: 7.2 million states, 35 s of
  processor time and 650 MB. Each further commit takes several times as much.
- `python -m tests.model_checks --without told_first`: Prints the shortest run that goes wrong without this condition.
  `--help` lists the conditions.
- `python -m tests.model_checks --takeover cold_start`: Prints the shortest run with this takeover.
"""
