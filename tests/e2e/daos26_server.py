#!/usr/bin/env python3
"""usage: daos26_server.py DIR RECORDING... [--version X.Y.Z] [--dead HOST]

Replays the answers of a real DAOS 2.6.5 (tests/data/daos-2.6) on 127.0.0.1 to 127.0.0.3, and refuses what that refuses.
The first recording that has an answer counts. It writes its port to DIR/port, and each call to DIR/calls.
With --version it changes the answers as spec/daos-2.6.md says for that release.
"""
import argparse
import base64
import ctypes
import socket
import struct
import threading
from pathlib import Path
from typing import Iterator, NamedTuple

DATA, HEADERS, SETTINGS, PING = 0, 1, 4, 6
END_STREAM = ACK = 1
END_HEADERS = 4
FRAME_MAX = 16384
RECORDED = "2.6.5"
SERVICES = ("/mgmt.MgmtSvc/", "/ctl.CtlSvc/")
MISSING = ("PoolRebuildStart", "PoolRebuildStop", "PoolSelfHealEval", "SystemRebuildManage", "SystemSelfHealEval")
BOTH_RANK_LISTS = 0xC

nghttp2 = ctypes.CDLL("libnghttp2.so.14")
nghttp2.nghttp2_hd_inflate_hd2.restype = ctypes.c_ssize_t


class Header(ctypes.Structure):
    _fields_ = [("name", ctypes.c_void_p), ("value", ctypes.c_void_p), ("name_len", ctypes.c_size_t),
                ("value_len", ctypes.c_size_t), ("flags", ctypes.c_uint8)]


class Answer(NamedTuple):
    status: str
    message: str = ""
    details: bytes = b""
    body: bytes = b""


class Call(NamedTuple):
    host: str
    path: str
    version: str
    request: bytes
    answer: Answer


def varint(data: bytes, at: int) -> tuple[int, int]:
    value = shift = 0
    while True:
        value |= (data[at] & 127) << shift
        at, shift = at + 1, shift + 7
        if data[at - 1] < 128:
            return value, at


def fields(data: bytes) -> Iterator[tuple[int, int | bytes, bytes]]:
    """The number, the value and all bytes of each field of a message that has only varints and texts."""
    at = 0
    while at < len(data):
        begin = at
        tag, at = varint(data, at)
        number, at = varint(data, at)
        size = number if tag & 7 == 2 else 0
        at += size
        yield tag >> 3, data[at - size:at] if tag & 7 == 2 else number, data[begin:at]


def field(data: bytes, number: int) -> int | bytes:
    return next((value for n, value, _ in fields(data) if n == number), 0)


def property_number(entry: int | bytes) -> int | bytes:
    assert isinstance(entry, bytes)
    return field(entry, 1)


def pool_mask(request: bytes) -> int:
    mask = field(request, 4)
    assert isinstance(mask, int)
    return mask & 0x1F


class Replay:
    def __init__(self, options: argparse.Namespace, port: int) -> None:
        self.version: str = options.version
        self.log = Path(options.dir, "calls").open("a", buffering=1)
        self.port = port
        self.recordings = [[self.read(line) for line in Path(name).read_text().splitlines()]
                           for name in options.recordings]

    def local(self, data: bytes) -> bytes:
        """All replacements keep the length."""
        for i in (1, 2, 3):
            data = data.replace(b"10.77.0.%d:10001" % i, b"127.0.0.%d:%d" % (i, self.port))
        return data.replace(RECORDED.encode(), self.version.encode())

    def read(self, line: str) -> Call:
        host, path, version, request, status, message, details, body = ("" if cell == "-" else cell
                                                                        for cell in line.split("\t"))
        return Call(host, path, version, bytes.fromhex(request),
                    Answer(status, self.local(message.encode()).decode(), self.local(base64.b64decode(details + "==")),
                           self.local(bytes.fromhex(body))))

    def properties(self, request: bytes, calls: list[Call]) -> Answer | None:
        known = {property_number(value): whole for call in calls if field(call.request, 2) == field(request, 2)
                 for n, value, whole in fields(call.answer.body) if n == 2}
        wanted = [property_number(value) for n, value, _ in fields(request) if n == 3]
        return Answer("0", body=b"".join(known[n] for n in wanted)) if all(n in known for n in wanted) else None

    def pool(self, request: bytes, calls: list[Call]) -> Answer | None:
        for call in calls:
            if field(call.request, 2) == field(request, 2) and pool_mask(call.request) == pool_mask(request):
                lacking = 21 if self.version < "2.6.3" else 0
                body = b"".join(whole for n, _, whole in fields(call.answer.body) if n != lacking)
                return call.answer._replace(body=body)
        return None

    def find(self, host: str, path: str, request: bytes) -> Answer | None:
        for recording in self.recordings:
            calls = sorted((c for c in recording if c.path == path and c.version == RECORDED),
                           key=lambda c: c.host != host)
            if path.endswith("/PoolGetProp"):
                answer = self.properties(request, calls)
            elif path.endswith("/PoolQuery"):
                answer = self.pool(request, calls)
            else:
                answer = next((c.answer for c in calls if c.request == request), None)
            if answer:
                return answer
        return None

    def answer(self, host: str, path: str, version: str, request: bytes) -> Answer:
        service, method = path[1:].split("/")
        self.log.write(f"{host} {method} {version}\n")
        if not path.startswith(SERVICES):
            return Answer("12", f"unknown service {service}")
        if method in MISSING:
            return Answer("12", f"unknown method {method} for service {service}")
        if version[:4] != self.version[:4]:
            return next(c.answer for r in self.recordings for c in r if "not compatible" in c.answer.message)
        if method == "PoolQuery" and pool_mask(request) & BOTH_RANK_LISTS == BOTH_RANK_LISTS:
            return Answer("2", "DER_NOTSUPPORTED(-2037): Operation not supported")
        answer = self.find(host, path, request)
        if not answer:
            self.log.write(f"unrecorded {method} {request.hex()}\n")
        return answer or Answer("2", "this request was not recorded")


def inflate(inflater: ctypes.c_void_p, block: bytes) -> dict[str, str]:
    headers, header, flags = {}, Header(), ctypes.c_int()
    while not flags.value & 1:
        used = nghttp2.nghttp2_hd_inflate_hd2(inflater, ctypes.byref(header), ctypes.byref(flags), block,
                                              ctypes.c_size_t(len(block)), 1)
        assert used >= 0
        block = block[used:]
        if flags.value & 2:
            name = ctypes.string_at(header.name, header.name_len).decode()
            headers[name] = ctypes.string_at(header.value, header.value_len).decode()
    nghttp2.nghttp2_hd_inflate_end_headers(inflater)
    return headers


def literal(text: str) -> bytes:
    if len(text) < 127:
        return bytes([len(text)]) + text.encode()
    rest = len(text) - 127
    return bytes([127, rest & 127 | 128, rest >> 7]) + text.encode()


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload


def header_frame(flags: int, stream: int, headers: dict[str, str]) -> bytes:
    block = b"".join(b"\0" + literal(k) + literal(v) for k, v in headers.items() if v)
    return frame(HEADERS, flags | END_HEADERS, stream, block)


def encode(stream: int, answer: Answer) -> bytes:
    start = {":status": "200", "content-type": "application/grpc"}
    end = {"grpc-status": answer.status, "grpc-message": answer.message,
           "grpc-status-details-bin": base64.b64encode(answer.details).decode().rstrip("=")}
    if answer.status != "0":
        return header_frame(END_STREAM, stream, start | end)
    body = struct.pack(">BI", 0, len(answer.body)) + answer.body
    data = b"".join(frame(DATA, 0, stream, body[at:at + FRAME_MAX]) for at in range(0, len(body), FRAME_MAX))
    return header_frame(0, stream, start) + data + header_frame(END_STREAM, stream, end)


def converse(replay: Replay, host: str, peer: socket.socket) -> None:
    inflater, headers, bodies = ctypes.c_void_p(), {}, {}
    nghttp2.nghttp2_hd_inflate_new(ctypes.byref(inflater))
    with peer, peer.makefile("rb") as incoming:
        peer.sendall(frame(SETTINGS, 0, 0))
        incoming.read(24)
        while len(head := incoming.read(9)) == 9:
            first, flags, stream = struct.unpack(">IBI", head)
            kind, payload = first & 255, incoming.read(first >> 8)
            if kind in (SETTINGS, PING) and not flags & ACK:
                peer.sendall(frame(kind, ACK, 0, payload if kind == PING else b""))
            elif kind == HEADERS:
                headers[stream], bodies[stream] = inflate(inflater, payload), b""
            elif kind == DATA:
                bodies[stream] += payload
                if flags & END_STREAM:
                    call = headers[stream]
                    answer = replay.answer(host, call[":path"], call["x-daos-version"], bodies[stream][5:])
                    peer.sendall(encode(stream, answer))


def serve(replay: Replay, host: str, listener: socket.socket) -> None:
    while True:
        threading.Thread(target=converse, args=(replay, host, listener.accept()[0])).start()


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("dir")
    parser.add_argument("recordings", nargs="+")
    parser.add_argument("--version", default=RECORDED)
    parser.add_argument("--dead")
    options = parser.parse_args()
    listeners = {"1": socket.create_server(("127.0.0.1", 0))}
    port = listeners["1"].getsockname()[1]
    listeners |= {host: socket.create_server((f"127.0.0.{host}", port)) for host in "23" if host != options.dead}
    replay = Replay(options, port)
    for host, listener in listeners.items():
        threading.Thread(target=serve, args=(replay, host, listener)).start()
    Path(options.dir, "port").write_text(str(port))


if __name__ == "__main__":
    main()
