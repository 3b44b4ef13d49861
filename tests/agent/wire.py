"""Enough of protobuf and dRPC to be a client of daos_agent."""
import os
import socket
import struct
from collections import defaultdict

CREDENTIALS, ATTACH, EXIT, CONNECT, DISCONNECT, TELEMETRY = 101, 206, 233, 235, 236, 247
SUCCESS, FAILURE, UNKNOWN_METHOD, BAD_CALL, BAD_PAYLOAD = 0, 2, 4, 5, 6
HEADER = struct.Struct("QQII")
PATIENCE = 60


def varint(n):
    n &= 2**64 - 1
    out = bytearray()
    while n > 127:
        out.append(n & 127 | 128)
        n >>= 7
    return bytes(out) + bytes([n])


def pack(*fields):
    """Fields are pairs of a number and an integer, a text or bytes."""
    out = []
    for number, value in fields:
        if isinstance(value, int):
            out += [varint(number << 3), varint(value)]
        else:
            data = value.encode() if isinstance(value, str) else value
            out += [varint(number << 3 | 2), varint(len(data)), data]
    return b"".join(out)


def unpack(data):
    """The values of each field number."""
    fields, at = defaultdict(list), 0

    def number():
        nonlocal at
        n = shift = 0
        while True:
            n |= (data[at] & 127) << shift
            at, shift = at + 1, shift + 7
            if data[at - 1] < 128:
                return n - 2**64 if n >= 2**63 else n

    while at < len(data):
        tag = number()
        if tag & 7 == 1:
            value, at = int.from_bytes(data[at:at + 8], "little"), at + 8
        else:
            value = number()
        if tag & 7 == 2:
            value, at = data[at:at + value], at + value
        fields[tag >> 3].append(value)
    return fields


def status(fields):
    return fields[1][0] if fields[1] else 0


def connect(path, uid=None, gid=None):
    """The kernel records the effective IDs at the time of the connect."""
    sock = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    try:
        if uid is not None:
            os.setegid(uid if gid is None else gid)
            os.seteuid(uid)
        sock.connect(str(path))
    finally:
        if uid is not None:
            os.seteuid(0)
            os.setegid(0)
    sock.settimeout(PATIENCE)
    return sock


def frame(message):
    return HEADER.pack(len(message), len(message), 0, 1) + message


def send(sock, method, body=b""):
    sock.send(frame(pack((1, 1 if method == CREDENTIALS else 2), (2, method), (3, 7), (4, body))))
    return sock


def receive(sock):
    """The dRPC status and the packed body; None if the agent closed the connection."""
    chunks, count = [], 1
    while len(chunks) < count:
        try:
            datagram = sock.recv(131072)
        except ConnectionResetError:
            return None
        if not datagram:
            return None
        total, size, index, count = HEADER.unpack_from(datagram)
        assert (size, index) == (len(datagram) - HEADER.size, len(chunks))
        chunks.append(datagram[HEADER.size:])
    assert total == sum(map(len, chunks))
    fields = unpack(b"".join(chunks))
    return (fields[2] or [0])[0], (fields[3] or [b""])[0]


def call_2_6(path, method, body=b""):
    """As libdaos 2.6 calls: sequence number 0, no headers, and one datagram in each direction."""
    with connect(path) as sock:
        sock.send(pack((1, 1 if method == CREDENTIALS else 2), (2, method), *([(4, body)] if body else [])))
        datagram, _, flags, _ = sock.recvmsg(131072)
    assert not flags & socket.MSG_TRUNC
    fields = unpack(datagram)
    return (fields[2] or [0])[0], (fields[3] or [b""])[0]


def call(path, method, body=b"", **who):
    with connect(path, **who) as sock:
        return receive(send(sock, method, body))
