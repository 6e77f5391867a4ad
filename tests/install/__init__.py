"""Installation and upgrades.

The tests in `tests/install/` install hashell on a bare Debian 12, from every kind of package, and run each block of
hashell-guide(7) on two machines with Debian 13. They also upgrade a serving pair to Debian 13, and repeat the tests of
PostgreSQL and Pacemaker there. They need root and debootstrap.
"""
