"""Importing this ends the program on any system but Linux. It comes first, because later imports would fail there."""

import sys


if sys.platform != "linux":
    sys.exit("hashell needs Linux. On this system, run it in a Linux virtual machine or container.")
