"""Installation and upgrades.

The tests in `tests/install/` install hashell on a bare Debian 12, from every kind of package, and run each block of
hashell-guide(7) on two machines with systemd. They need root and debootstrap.
"""
