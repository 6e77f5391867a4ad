"""The regular expressions that users write: those of POSIX, as in Pacemaker, and matched in bounded time.

Neither Python's engine nor the C library's will do: each takes exponential time or memory for some short patterns, and
a DC that does not finish its plan leaves the cluster without one.
"""
