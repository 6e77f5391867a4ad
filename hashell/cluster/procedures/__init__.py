"""The record that a procedure keeps while it runs, so that others know of it and any node can go on with it.

Any node can resume once the original shell has exited, but an import resumes only on its own node. Until the procedure
ends, what would disturb it needs --force: see hashell-maintenance(7), UNFINISHED PROCEDURES.

`cluster start` remains possible, and so does `cluster replace` after the shell has exited. The restrictions do not
apply to agents, Pacemaker's own tools, or users whose ACLs hide the record. Backups, exports, `load`, `apply` and
`rollback` ignore the records.
"""
