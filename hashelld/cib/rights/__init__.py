"""Access control: who may read and change which parts of the configuration and the cluster's status.

Roles, users and groups come from the configuration and work as in Pacemaker. A right applies to the XML elements that
an XPath, a reference or a type selects, and to everything inside them. If several rights apply, the one on the
innermost element counts; on the same element, `deny` overrides `write`, and `write` (which includes reading) overrides
`read`. Without a right, access is denied. If an element is not readable but contains readable parts, its id is visible
(for a node, its name).

`xpath` implements the supported part of XPath, and `rules` evaluates an account's roles. `reading` removes unreadable
parts from a configuration, `writing` checks changes, and `state` does both for the cluster's status. `secrets` masks
the secrets that an account may not change, and `fencing` knows the settings that need the right to fence.
"""
