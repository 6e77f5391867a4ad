"""Counts the ARP packets that enter a port of the switch, as a switch that inspects ARP does.

Prints "ready", and at the end of its input the highest count in one second. Run in the switch's namespace:
`python arpcount.py PORT`.
"""

from __future__ import annotations

import select
import socket
import struct
import sys


ALL, ARP, SO_TIMESTAMPNS = 0x0003, b"\x08\x06", 35


def main(port: str) -> None:
    times = []
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as wire:
        wire.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
        wire.bind((port, ALL))
        print("ready", flush=True)
        while wire in select.select([wire, sys.stdin], [], [])[0]:
            frame, notes, _, sender = wire.recvmsg(64, 64)
            if frame[12:14] == ARP and sender[2] != socket.PACKET_OUTGOING:
                seconds, nanoseconds = struct.unpack("ll", notes[0][2])
                times.append(seconds + nanoseconds / 1e9)
    print(max((sum(first <= at < first + 1 for at in times) for first in times), default=0))


if __name__ == "__main__":
    main(sys.argv[1])
