"""Pacemaker's commands, as far as agents and handlers call them: `crm_mon`, `cibadmin`, `crm_resource`…

They answer from the state of a hashell cluster, in the form that Pacemaker 2.1 prints and that scripts search. The
short queries that agents repeat all the time are answered by the daemon (`hashelld.agents.shims`).
"""
