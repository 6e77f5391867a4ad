"""The networks in which the old cluster spoke become links. All importers share this, and none of it does IO.

- From keepalived come each instance's `interface`, `unicast_src_ip` and `unicast_peer`; from Heartbeat the interfaces
  of `bcast`, `mcast` and `ucast`; from corosync and cman each `ringN_addr`, `member` and `bindnetaddr`, the nodes'
  names and each `altname`.
- An address that the user names replaces the file's in the same network. One without a partner on another node is left
  out. A floating address or a link-local IPv6 address cannot be a link.
"""
