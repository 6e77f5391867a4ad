"""The client for a running Pacemaker cluster, which it reads and changes through Pacemaker's own tools."""
