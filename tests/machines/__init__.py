"""Whole machines under qemu, each with its own kernel, disks and watchdog: `python -m tests.machines`.

Run `python -m tests.machines` before each release, and after a change of the services, the package, the watchdog or the
way in which a daemon ends. It boots Debian 12 under qemu, with the package that it builds from this tree. Each machine
has its own kernel, disks, watchdog and IPMI controller, in a network that has no way out.

It needs root, an otherwise idle x86-64 computer, the repository's history, and the packages `qemu-system-x86`,
`qemu-utils`, `debootstrap`, `openipmi` and `openssh-client`. It uses KVM if the processor can, and else emulates.

- `guide`: hashell-guide(7) is typed as printed, on two fresh machines.
- `pair`: Two nodes with IPMI and a shared disk reboot, shut down, lose their power, are paused, and get wrong clocks.
  The standby also mounts that disk in its rc.local.
- `watchdog`: On three nodes that only watchdogs fence, the daemon is frozen, killed and stopped, the kernel crashes,
  and memory runs out. At last they get IPMI devices, and one loses its power together with its device.
- `sbd`: Two nodes fence each other by poison pills. Then the package is removed.
- `drbd`: DRBD is set up as hashell-drbd(7) prints it, and loses power and links.
- `postgresql`: rc.local starts the former primary of PostgreSQL on its held node.
- `guard`: A fenced standby boots with nginx and two layouts of PostgreSQL enabled, and the shared disk in its fstab.
- `update`, `rolling-update`: The package of the last release is updated while it serves, in both ways of the manual.

A client writes rows through the floating address all the time, and the service reports on a serial port when it runs.
qemu reports each reset, and the controllers each fencing. A story fails if the service has run twice, has lost an
acknowledged row, or has lost its address or disk before its end; or if a machine was reset or fenced that should not
be. After a disturbance, `status` on another node must name the node that serves the client. A power cut loses the page
cache. The disks have no volatile cache of their own, so a missing flush would not show.

- `python -m tests.machines`: Runs all stories, and prints their times and the client's longest waits.
- `python -m tests.machines sbd pair/reboot`: Runs these. `--help` lists all.
- `python -m tests.machines pair/reboot --stay`: Then keeps the machines running, and says how to log in.

The first run installs four systems in `build/machines/`; delete that directory to get newer Debian packages. The logs
are in `build/machines/logs/`. Under emulation, all stories take from 80 minutes to several hours. They mostly need one
processor, so runs of different stories can go side by side once the systems are there. But give `watchdog` two
processors of its own: with less, a killed daemon may not restart before its watchdog fires. The same goes for `guide`,
which keeps the default timers, and for `drbd` and the rolling stories, whose fence agents time out on a busy computer.
All stories but the guide use `timers = "vm"`. `python -m tests.check --all` runs them one after the other.
"""
