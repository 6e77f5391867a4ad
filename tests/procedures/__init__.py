"""Interrupted procedures.

`tests/procedures/` runs each procedure, such as `cluster rolling`, on servers: a pair with SBD, a quorum disk, an
arbiter, a remote node or a ticket. The command is killed, or gets Ctrl-C, after its first step. It is given again and
interrupted after its second step, and so on. A step is any script, commit or file that changes something, so a new one
is tried by itself. At the end the cluster must be ready, the service must never have run twice, and no node may have
been fenced. It needs root and `sbd`.

- `python -m tests.procedures`: Runs the whole walk. The release tier has one case of each procedure.
- `python -m tests.procedures 'replace/*' '*/sbd/kill'`: Runs these cases. One that fails leaves its commands and logs
  in a directory.
- `pytest tests/procedures/test_beside_troubles.py`: Runs procedures beside a slow start, with SIGHUP, and beside a
  service that keeps failing.
"""
