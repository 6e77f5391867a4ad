"""The only part of the daemon with sockets, processes, disks, clocks and randomness."""
