"""`hashell web`: the cluster in a browser.

- `hashell web` prints another sign-in link when one has been used. The open pages of a session end with it.
- The search of the overview finds resources by name, group, agent, role or node. The problems above it are always those
  of the whole cluster.
- Forms offer the monitors and timeouts that agents recommend. An edit keeps rules, resource sets, utilization and
  comments. The recipes are the built-in ones and those in /etc/hashell/scripts.
"""
