"""SBD on the nodes: the disks, the file and the service of the program sbd, and the fencing device."""
