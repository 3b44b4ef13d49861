"""Process 1 of a host. It serves the lab's ssh and systemctl on a Unix socket.

A request is a user (none for systemctl) and a list of words, sent with the caller's three
standard descriptors. The answer is the exit status.
"""

import os
import socket
import sys
from threading import Thread

import children
import isolation
import journal
import units


def answer(connection: socket.socket) -> None:
    request, fds, _, _ = socket.recv_fds(connection, 1 << 18, 3)
    user, *words = os.fsdecode(request).split("\0")
    with connection:
        try:
            if user:
                status = children.Child(["bash", "-c", " ".join(words)], user, {}, stdin=fds[0],
                                        stdout=fds[1], stderr=fds[2]).wait()
            else:
                status, output = units.systemctl(words)
                os.write(fds[1], output.encode())
            connection.send(bytes([status if status >= 0 else 255]))
        except BrokenPipeError:
            pass  # the caller has timed out
        finally:
            for fd in fds:
                os.close(fd)


def serve() -> None:
    path = f"/run/lab/{socket.gethostname()}"
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
        listener.bind(f"{path}.new")
        listener.listen(128)
        os.chmod(f"{path}.new", 0o666)
        os.rename(f"{path}.new", path)
        while True:
            Thread(target=answer, args=(listener.accept()[0],)).start()


def main() -> None:
    if problems := isolation.problems():
        sys.exit("the host is not isolated: " + "; ".join(problems))
    journal.add("init", 1, "started")
    for target in (journal.serve_syslog, units.UNITS["daos_agent"].serve_notices, serve):
        Thread(target=target).start()
    children.reap_for_ever()


if __name__ == "__main__":
    main()
