"""The one judge of firewalls: do the daemons reach each other's port, now and after a reboot?

Only a trial shows whether a port is open now, whatever blocks it. The rules of firewalld and ufw are read for the time
after a reboot, to name the command that opens the port, and where no trial could be made.

The commands that set up a node or an arbiter by ssh, restore a cluster, or change a port or an address make the trial:
on every link, with TCP and UDP, in both directions. If two nodes have no link that works, they change nothing without
--force. The trial needs ssh and Python on both machines; otherwise the port is reported as "not tried". A daemon that
runs logs the trial's few datagrams as `io.dropped`.

The rules of a firewall that is enabled are read even if it does not run. If the port depends on a rule that is not
understood, such as one with a set of addresses, that rule is named as not checked.
"""
