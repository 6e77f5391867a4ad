"""The client for a running Pacemaker cluster, which it reads and changes through Pacemaker's own tools.

Pacemaker before 3.0 occasionally decides differently from the previews. For example, 2.1.5 stops a clone everywhere if
it must not run with a resource on one node. On Pacemaker 3, the history is shorter, because changes of node attributes
also use up its copies of the CIB.
"""
