"""Writes the journal of a host: the output of its units, and /dev/log."""

import os
import re
import socket
import time

FILE = "/var/log/journal"


def add(identifier: str, pid: int | str, message: str) -> None:
    """A line is the time, the identifier and what journalctl prints, separated by tabs."""
    now = time.localtime()
    head = (f"{time.strftime('%F %T', now)}\t{identifier}\t"
            f"{time.strftime('%b %d %T', now)} {socket.gethostname()} {identifier}[{pid}]: ")
    with open(FILE, "a") as file:
        file.write("".join(f"{head}{line}\n" for line in message.splitlines()))


def serve_syslog() -> None:
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as log:
        log.bind("/dev/log")
        os.chmod("/dev/log", 0o666)
        while True:
            text = log.recv(65536).decode(errors="replace")
            if found := re.match(r"<\d+>.{15} ([^\s\[:]+)(?:\[(\d+)\])?: (.*)", text, re.S):
                add(os.path.basename(found[1]), found[2] or 0, found[3])
