"""Other clusters' commands, with their names and their output, for scripts, monitoring systems and habits.

`hashell tools install` writes them into a folder. Pacemaker's own are in `pacemaker/`: agents use them, too.
"""
