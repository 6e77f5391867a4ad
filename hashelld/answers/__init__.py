"""What `crm_mon`, `crm_resource` and `cibadmin` print about a cluster, as pure functions of its state.

The daemon answers its agents with these functions (`core/requests/queries.py`). The shell uses the same ones for CIB
files, for users with restricted rights, and for clusters that are too large for the daemon's loop.
"""
