"""Installation and upgrades.

The tests in `tests/install/` install hashell on a bare Debian 12, from every kind of package. On Debian 13, they run
hashell-guide(7), the setups of hashell-databases(7), and the shell's tests on a live Pacemaker 3. A serving pair goes
from the last release on Debian 12 to this tree on Debian 13, as hashell-upgrading(7) says. Each recipe is set up
with Debian's real units.

The machines are namespaces with systemd. The tests need root, debootstrap, mirrors of Debian and PyPI, and about 10 GB
of memory.
"""
