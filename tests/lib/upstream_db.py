#!/usr/bin/env python3
"""Writes the log of upstream's daos_server (DIR/daos_system.db), for cases that no sample covers.

The log adds members, then applies the commands of a JSON file: a list of [operation, payload].
"""
import argparse
import json
import struct
from pathlib import Path
from typing import Any

TIME = "2025-03-01T12:00:00.5+01:00"
BRANCH, LEAF, META, FREE_LIST = 1, 2, 4, 16
COMMAND, BARRIER, CONFIGURATION = 0, 4, 5
Pairs = list[tuple[bytes, bytes]]


def pack(value: Any) -> bytes:
    """MessagePack in the old dialect."""
    if value is None:
        return b"\xc0"
    if isinstance(value, int):
        return bytes([value]) if value < 128 else struct.pack(">BI", 0xCE, value)
    if isinstance(value, dict):
        return bytes([0x80 + len(value)]) + b"".join(pack(k) + pack(v) for k, v in value.items())
    if isinstance(value, list):
        return bytes([0x90 + len(value)]) + b"".join(map(pack, value))
    raw: bytes = value.encode() if isinstance(value, str) else value
    return (bytes([0xA0 + len(raw)]) if len(raw) < 32 else struct.pack(">BI", 0xDB, len(raw))) + raw


class Bolt:
    """A bbolt file, built from the leaves up."""

    def __init__(self, page_size: int) -> None:
        self.page_size = page_size
        self.data = bytearray()

    def page(self, kind: int, count: int, body: bytes) -> int:
        number = len(self.data) // self.page_size
        pages = -(-(16 + len(body)) // self.page_size)
        self.data += (struct.pack("<QHHI", number, kind, count, pages - 1) + body).ljust(pages * self.page_size, b"\0")
        return number

    def leaf(self, pairs: Pairs, flags: int = 0) -> int:
        elements = data = b""
        for i, (key, value) in enumerate(pairs):
            elements += struct.pack("<4I", flags, 16 * (len(pairs) - i) + len(data), len(key), len(value))
            data += key + value
        return self.page(LEAF, len(pairs), elements + data)

    def branch(self, children: list[tuple[bytes, int]]) -> int:
        elements = data = b""
        for i, (key, child) in enumerate(children):
            elements += struct.pack("<IIQ", 16 * (len(children) - i) + len(data), len(key), child)
            data += key
        return self.page(BRANCH, len(children), elements + data)

    def bucket(self, pairs: Pairs) -> bytes:
        level = [(pairs[i][0], self.leaf(pairs[i:i + 12])) for i in range(0, len(pairs), 12)]
        while len(level) > 1:
            level = [(level[i][0], self.branch(level[i:i + 64])) for i in range(0, len(level), 64)]
        return struct.pack("<QQ", level[0][1], 0)

    def build(self, buckets: dict[bytes, Pairs]) -> bytes:
        for kind in META, META, FREE_LIST:
            self.page(kind, 0, b"")
        root = self.leaf([(name, self.bucket(pairs)) for name, pairs in sorted(buckets.items())], flags=1)
        for number in 0, 1:
            meta = struct.pack("<4I5Q", 0xED0CDAED, 2, self.page_size, 0, root, 0, 2, root + 1, number)
            checksum = 0xCBF29CE484222325
            for byte in meta:
                checksum = (checksum ^ byte) * 0x100000001B3 % 2**64
            struct.pack_into("<56sQ", self.data, number * self.page_size + 16, meta, checksum)
        return bytes(self.data)


def member(rank: int) -> dict[str, Any]:
    address = f"127.1.{rank // 512}.{rank // 2 % 256}"
    return {"addr": f"{address}:10009", "state": "stopped", "fault_domain": f"/node{rank // 2}", "rank": rank,
            "incarnation": 2**61 + rank, "uuid": f"00000000-0000-4000-8000-{rank:012x}",
            "fabric_uri": f"ofi+tcp://{address}:{31416 + rank % 2}", "secondary_fabric_uris": None,
            "fabric_contexts": 3, "secondary_fabric_contexts": None, "info": "", "last_update": TIME}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("dir", type=Path)
    parser.add_argument("--commands", type=Path)
    parser.add_argument("--members", type=int, default=0, help="ranks 1 to N, each added and then updated")
    parser.add_argument("--page-size", type=int, default=4096)
    parser.add_argument("--term", type=int, default=2)
    parser.add_argument("--first", type=int, default=1, help="earlier entries have been compacted")
    args = parser.parse_args()

    commands = [(op, {"Member": member(rank + 1), "NextRank": op == 1})
                for op in (1, 2) for rank in range(args.members)]
    if args.commands:
        commands += json.loads(args.commands.read_text(encoding="utf-8"))
    server = {"Address": "127.0.0.1:10001", "ID": "127.0.0.1:10001", "Suffrage": 0}
    entries: list[tuple[int, Any]] = [(CONFIGURATION, pack({"Servers": [server]}))]
    for op, payload in commands:
        entries += [(BARRIER, None), (COMMAND, json.dumps({"Time": TIME, "Op": op, "Data": payload}))]
    logs = [(struct.pack(">Q", index), pack({"AppendedAt": None, "Data": data, "Extensions": None, "Index": index,
                                             "Term": args.term, "Type": kind}))
            for index, (kind, data) in enumerate(entries, args.first)]
    buckets = {b"conf": [(b"CurrentTerm", struct.pack(">Q", args.term))], b"logs": logs}
    args.dir.mkdir(parents=True, exist_ok=True)
    (args.dir / "daos_system.db").write_bytes(Bolt(args.page_size).build(buckets))


if __name__ == "__main__":
    main()
