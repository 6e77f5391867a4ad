"""Whole machines under qemu, each with its own kernel, disks and watchdog: `python -m tests.machines`."""
