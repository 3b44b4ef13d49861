"""usage: event_reads.py ADDRESS CERTS SERVER_PID FILE CURSOR

Deletes the history file of a leader, which then gets several reads after the cursor at once.
Prints how many of them are told that the history has never had the cursor's event.
"""
import os
import pathlib
import signal
import struct
import sys

import grpc

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "agent"))
import wire  # noqa: E402

READS = 16
DIVERGED = 4  # a field of the reply
OPTIONS = {"timeout": wire.PATIENCE, "metadata": (("x-daos-component", "admin"), ("x-daos-version", "2.8.0"))}

address, certs, pid, file, cursor = sys.argv[1:]
_, seq, uid, _ = (int(part, 16) for part in cursor.split("-"))
request = wire.pack((1, "daos_server"), (2, 1), (3, seq)) + struct.pack("<BQ", 4 << 3 | 1, uid)
credentials = grpc.ssl_channel_credentials(
    *(pathlib.Path(certs, name).read_bytes() for name in ("daosCA.crt", "admin.key", "admin.crt")))
channel = grpc.secure_channel(address, credentials, [("grpc.ssl_target_name_override", "server")])
read = channel.unary_unary("/admin.EventSvc/EventsRead", response_deserializer=wire.unpack)

assert not read(request, **OPTIONS)[DIVERGED]
os.kill(int(pid), signal.SIGSTOP)
os.unlink(file)
calls = [read.future(request, **OPTIONS) for _ in range(READS)]
os.kill(int(pid), signal.SIGCONT)
print(sum(call.exception() is None and bool(call.result()[DIVERGED]) for call in calls))
