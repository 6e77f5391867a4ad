"""The invariants behind hashelld-safety(7), GUARANTEES.

The simulator checks these after every step, from outside the nodes (`tests/sim/checks/checkers.py`,
`tests/sim/checks/promises.py`, and with `--replans` also `tests/sim/checks/sequence.py` and
`tests/sim/checks/witness.py`). A failing run prints the number or letter. Without fencing in a cluster of two, and
after `force-start`, the first four are not promised. A node that is taken for off while `status` says UNSAFE may run
anything until it is back. The runs with all features also check `tests/sim/together/truth.py` and
`tests/sim/together/rest.py`.

- 1, S7, S8: At most one DC has an epoch number. A node votes once for each number.
- 2, S2, S4: An acknowledged commit is never lost or changed.
- 3, S3: The version that a node stores and shows never goes back.
- 4, S1: Unless `status` says UNSAFE, a resource is never active on two nodes, and a clone never has more than
  `clone-max` instances, or more than `promoted-max` promoted ones.
- 5, S6: Nothing starts on a node without quorum, and what runs there stops in time.
- 6, L3: No healthy node is fenced for another one's fault, unless every node that could be DC instead has as many bad
  links.
- 7, L1: When all faults are over, the cluster comes to rest: one DC, equal configurations, every resource active once.
- F1: Each fencing and each reset by a watchdog has a cause in what the machines really did.
- S5: What ran on a node that lost its power starts elsewhere only when the node is known to be off.
- S10: Members of a group start and stop in order.
- S11: After a failed stop nothing starts elsewhere before the node is off.
- S12: An operation has one result.
- S13: In maintenance nothing is started, stopped, promoted or demoted.
- S17: A daemon that starts probes a resource, or stops it successfully, before it starts it.
- S18: A node whose store has failed no longer votes or acknowledges.
- S19: A status or a picture that is put together from differences is the one that was sent.
- A2: A promoted instance is demoted before it is stopped.
- A3: With a mandatory order "A then B", B starts after A, and A does not stop before B. For the exceptions, see
  hashelld-policy(7), Promotion and Stuck resources.
- A4: The same holds between the members of a group on a node.
- A5: A resource has one agent at a time on a node.
- A6: In a cluster at rest, nothing is started, stopped or moved unless something is changed or fails.
- A7: A restarted daemon has its transient attributes, a rebooted node has none, and no status shows a private one.
- N1: Before an instance of a clone with `notify` starts, stops or changes its role, the healthy ones have been
  notified.
- N2: Afterwards, each that still runs is notified once.
- N3: The notifications before, the operations, and the notifications after them do not overlap.
- R1: A remote node is never DC, and fences no node.
- R2: A remote node is in no electorate, so it counts for no quorum.
- status: What `status` shows as known agrees with the agents: at once for the node that is asked, a moment later for
  others. A node that is shown as off runs nothing.
- L2: Nobody is fenced again and again, unless an agent keeps failing.
- L4: The cluster also comes to rest while faults stay. Voters that have a quorum and hear each other have a DC, which
  takes commits. What could run does run, or `status` says what it waits for.
- at-least-one, no-useless-harm, others-go-on: See `tests/sim/lasting/`.
"""
