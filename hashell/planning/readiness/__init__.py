"""Would the cluster survive? Plans for the loss of each node, link, fencing device and arbiter, without IO.

A node that has failed to stop a service, or whose agent does not answer, may have been spared so far. It is fenced
before a failover of that service, so the row fails if this second loss costs the quorum.

Among equal nodes, the cluster may choose another one than the plan. On Pacemaker, votes, timers and links come from
corosync.
"""
