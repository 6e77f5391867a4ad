"""Converts cluster.conf of cman and rgmanager.

- A service becomes a group in rgmanager's start order. Identical services that are bound to one node each become a
  clone, and an `__independent_subtree` becomes resources that are colocated with the group.
- `nfsexport` and `nfsclient` become `nfsserver`, and one `exportfs` for each client. `clusterfs` becomes `Filesystem`.
- An unknown resource becomes nothing. With --partial, its service stays stopped.
- A node's fencing `port`, or its equivalent, becomes `pcmk_host_map` or `plug`.
"""
