"""Imports keepalived.conf: addresses become resources, priorities scores, and checks node attributes.

- An instance without addresses or routes becomes a Dummy.
- `garp_master_refresh` becomes `arp_count_refresh` at each monitor. `arp_count` and `arp_interval` spread both bursts
  of `garp_master_repeat` over `garp_master_delay`.
- `ocf:hashell:Track` also watches the instance's interfaces. `ocf:hashell:Vrrp` is promoted where the address is, and
  also serves `nopreempt` on only some nodes, and a weighted `track_file`.
- If priorities tie and no node has the address, `state MASTER` wins, then the higher priority, then the higher address.
- With a single file, a `state MASTER` node is preferred, but a failed check outweighs this preference.
- Statements that keepalived 2.2 ignores are left out with a warning.
"""
