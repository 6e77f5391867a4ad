"""Ways to a cluster: a daemon of hashelld, a running Pacemaker, a CIB file; and the programs of this machine."""
