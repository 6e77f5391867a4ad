"""The service of the stories. It runs on the machines, and stores rows in /srv/data.

A client sends a number and gets the machine's name when the row is on the disk; `rows` gets all of them. The service
reports its own life on the second serial port, which the lab hears whatever happens to the network.
"""

import os
import select
import signal
import socket


ADDRESS = ("10.0.0.100", 7000)
DATA = "/srv/data"
TICK_S = 0.25
STOP_S = 3.0
"""A real service needs time to stop, in which the machine must not take its network or its disk away."""

NAME = os.uname().nodename
COPY = os.urandom(4).hex()


def report(port, what):
    os.write(port, f"{COPY} {what}\n".encode())


def answer(line):
    """The file is opened for each row, as by a program that does not keep its file system busy."""
    with os.fdopen(os.open(f"{DATA}/rows", os.O_RDWR | os.O_CREAT | os.O_APPEND), "r+b") as rows:
        if line == b"rows":
            return b" ".join(rows.read().replace(b"\0", b" ").split())
        rows.write(b"\n" + line + b"\n")
        rows.flush()
        os.fsync(rows.fileno())
    return NAME.encode()


def serve(client):
    """Answer one line; False if the client has gone."""
    try:
        line = client.recv(64).strip()
        if line:
            client.sendall(answer(line) + b"\n")
    except (ConnectionError, TimeoutError):
        return False
    return bool(line)


def lacks():
    """What the service needs, and no longer has."""
    missing = [] if os.path.ismount(DATA) else [DATA]
    for address in (ADDRESS[0], f"10.0.0.{NAME[-1]}"):
        with socket.socket() as probe:
            try:
                probe.bind((address, 0))
            except OSError:
                missing.append(address)
    return missing


def main():
    port = os.open("/dev/ttyS1", os.O_WRONLY | os.O_NOCTTY)
    stops = []
    signal.signal(signal.SIGTERM, lambda *_: stops.append(True))
    server = socket.create_server(ADDRESS)
    clients = []
    report(port, "started")
    while not stops:
        for ready in select.select([server, *clients], [], [], TICK_S)[0]:
            if ready is server:
                clients.append(server.accept()[0])
            elif not serve(ready):
                clients.remove(ready)
                ready.close()
        report(port, "runs")
    for each in (server, *clients):
        each.close()
    select.select([], [], [], STOP_S)
    report(port, " ".join(["stopped", *lacks()]))


if __name__ == "__main__":
    main()
