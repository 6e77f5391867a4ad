"""Converts cluster.conf of cman and rgmanager.

- A service becomes a group in rgmanager's start order.
- An unknown resource becomes nothing. With --partial, its service stays stopped.
- A node's fencing `port`, or its equivalent, becomes `pcmk_host_map` or `plug`.
"""
