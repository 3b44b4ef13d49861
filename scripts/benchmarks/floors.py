"""What this machine needs for the primitive steps of the work. Each is measured once a run, at its first use."""
import json
import os
import socket
import statistics
import tempfile
from functools import cached_property
from pathlib import Path

from .process import BenchError, accounted, output, seconds_of
from .table import Floor

# Not measured: DEFAULT_ELECTION_MS of src/replica.
ELECTION_TIMEOUT = Floor("election timeout", 1.0)


class Floors:
    def __init__(self, build: Path) -> None:
        self.build = build

    @cached_property
    def process(self) -> Floor:
        runs = accounted(self.build, 200, ["/bin/true"])
        return Floor("empty process", statistics.median(run.wall_ms for run in runs) / 1e3)

    @cached_property
    def signature(self) -> Floor:
        for line in output(["openssl", "speed", "-mr", "-seconds", "1", "rsa3072"]).splitlines():
            if line.startswith("+F2:"):
                return Floor("RSA signature", 1 / float(line.split(":")[3]))
        raise BenchError("openssl speed printed no figure for RSA-3072")

    @cached_property
    def fsync(self) -> Floor:
        with tempfile.TemporaryFile(buffering=0) as file:
            def append() -> None:
                file.write(bytes(4096))
                os.fsync(file.fileno())

            return Floor("fsync", statistics.median(seconds_of(append) for _ in range(100)))

    @cached_property
    def round_trip(self) -> Floor:
        """64 bytes there and back over loopback TCP, within one thread."""
        with socket.create_server(("127.0.0.1", 0)) as listener, \
                socket.create_connection(listener.getsockname()) as client, listener.accept()[0] as server:
            def exchange() -> None:
                client.send(bytes(64))
                server.send(server.recv(64))
                client.recv(64)

            return Floor("TCP round trip", statistics.median(seconds_of(exchange) for _ in range(5000)))


def fio_mib_per_second(directory: str, mode: str) -> float:
    """A file that was written before, 1 MiB at a time, 32 in flight, flushed at the end."""
    report = output(["fio", "--name=x", f"--filename={directory}/fio", f"--rw={mode}", "--bs=1M", "--size=512M",
                     "--direct=1", "--ioengine=io_uring", "--iodepth=32", "--overwrite=1", "--end_fsync=1",
                     "--output-format=json"])
    return float(json.loads(report)["jobs"][0][mode]["bw"]) / 1024
