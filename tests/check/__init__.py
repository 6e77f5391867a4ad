"""The checks before a merge and before a release.

`.ci/run` decides what is merged, and has a budget of 35 minutes. It runs the usual checks as an ordinary user on a bare
Debian 13, and then the gate tier on Debian 12. It ends with the processor time of each directory and of the costliest
tests. Over the budget, mark the costliest test `release`.

`.ci/run` also installs what the tests need. That includes `.[ansible]`, which is large and no part of `.[test]`, and
two more Pythons (`python -m tests.install.pythons`), on which tests run the demo and the prompt. One has the lowest
version of each library that `pyproject.toml` admits. The other is conda-forge's build, which lacks `os.pidfd_open` and
other optional functions; it needs `micromamba`.

The release tier takes hours. Each file or story is recorded when it ends, with its result and its commit, in
`build/release/record.jsonl`; the logs are beside it. A run ends with what passed, failed, was skipped and remains.

- `python -m tests.check --all`: Runs everything.
- `python -m tests.check --all --minutes 60`: Continues the record: first what remains, then what failed or was skipped.
  It begins nothing after an hour. What has passed is left out, whatever its commit.
- `python -m tests.check --all tests/stacks pair/reboot`: Repeats these files and stories, for example after a fix.
"""
