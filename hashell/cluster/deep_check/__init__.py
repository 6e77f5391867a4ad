"""`cluster readiness --deep`: validate resources on the nodes that may get them, and compare their files.

- Nodes in standby are checked, too. A validation has the start's timeout, unless `op validate-all` sets one.
- Compared are agents, init scripts, and the files named in parameters or their defaults; units, drop-ins, and the files
  in ExecStart, ExecStartPre, ExecStartPost and EnvironmentFile. Secrets are compared by value, and never shown.
- Runtime files and data directories are skipped, and so is the content of a fencing device's `identity_file`.
- For fencing devices, and for services on several nodes or on none, the newest file counts as correct.
"""
