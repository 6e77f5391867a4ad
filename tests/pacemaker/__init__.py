"""The shell on Pacemaker.

`tests/pacemaker/` starts real Pacemaker clusters in network namespaces, runs the shell on them, and checks the result
with Pacemaker's own tools. It needs root and the packages `pacemaker` and `corosync`. `python -m
tests.pacemaker.previews` makes 50 random changes there, and compares each preview with what the cluster then does.
"""
