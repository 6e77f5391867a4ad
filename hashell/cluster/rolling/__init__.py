"""`cluster rolling`: patch and reboot one node after the other, while the services run on the others.

- A turn first waits for the operations of the node's resources, their other instances and their dependents.
- A service that was already failing again and again on all nodes gets only a warning. The run waits for its start only
  if something has to stop after it. One that works on one node and cannot start on another needs a cleanup or --force,
  because the run might stop its last good copy.
- If no new ssh login works after the command, the run fails at this node.
- If a service fails to start elsewhere, its node goes online again at once. A node on which a resource fails after
  patching returns to standby.
- The downtimes in the summary do not count the time that clients take to reconnect.
"""
