"""The rules for taking over from a lost node: votes, fencing devices and watchdogs. The shell uses them, too."""
