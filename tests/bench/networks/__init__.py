"""The same faults on hashelld, keepalived and Pacemaker: a network fails in part. Needs root.

A cell is one fault in one layout on one stack, and gets new hosts. nginx runs on all of them. Only an address moves,
and it starts on node1. A client in the service's network asks for a page ten times a second. No figure comes from the
cluster:

- Outage: the seconds without an answer in the window that begins with the fault, or "down" if there was none in its
  last 5 s. Pauses of less than 0.3 s do not count. No fault is repaired, but a switch comes back by itself.
- Copies: the most hosts that had the address at once.
- Fencings: the hosts that were switched off. They stay off.
- Moves: how often a host got the address.

All stacks lose a silent node after 3 s, and none fails back. In a pair, the fencing of node1 is delayed by 5 s.

- hashelld has the timers `standard`, `ocf:hashell:Address`, and a link in each network.
- keepalived has `advert_int 1` and one instance, in the service's network. It does not fence.
- Pacemaker has `token: 3000`, IPaddr2, and a ring in each network. `ocf:pacemaker:ping` asks the gateway every 3 s, and
  the usual rule bans the address from a node that gets no answer.

Cells run side by side, and the next one starts only while the processors have time to spare. Each figure is of one
run, at a random phase of the timers: repeat a cell before you trust a small difference.

`--against COMMIT` adds the daemons of a commit as a further stack. The exit code is 1 if hashelld has two copies, stays
down where another stack comes back, or fences more than Pacemaker. Otherwise it is 3 if a cell could not be measured.
"""
