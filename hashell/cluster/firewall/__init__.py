"""The one judge of firewalls: do the daemons reach each other's port, now and after a reboot?

Only a trial shows whether a port is open now, whatever blocks it. The rules of firewalld and ufw are read for the time
after a reboot, to name the command that opens the port, and where no trial could be made.
"""
