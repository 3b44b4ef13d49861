"""Finds the headers of a pool's blobs on the drives of MD-on-SSD, and rewrites them as DAOS 2.6 wrote them."""
import glob
import os
import struct
import uuid
from typing import List, NamedTuple, Optional

from outcome import Unfinished

BLOB_ALIGNMENT = 32 << 20  # the smallest cluster
CRC32C = 0x82F63B78


class Kind(NamedTuple):
    magic: int
    size: int  # of version 2; version 1 has half of it
    shared: int  # the bytes that mean the same in both versions
    pool_offset: int  # of the UUID in version 2


META = Kind(0xBC202210, 256, 108, 112)
WAL = Kind(0xAF202209, 128, 48, 48)


class Header(NamedTuple):
    kind: Kind
    path: str
    offset: int


def sealed(fields: bytes) -> bytes:
    """Appends the checksum."""
    crc = 0
    for byte in fields:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (CRC32C if crc & 1 else 0)
    return fields + struct.pack("<I", crc)


def is_header(data: bytes, kind: Kind, pool: bytes) -> bool:
    return (data.startswith(struct.pack("<II", kind.magic, 2)) and data[kind.pool_offset:].startswith(pool)
            and data.startswith(sealed(data[:kind.size - 4])))


def find(drives: str, pool_uuid: str) -> List[Header]:
    """The valid headers of version 2 on the drives that match the pattern."""
    found: List[Header] = []
    pool = uuid.UUID(pool_uuid).bytes
    for path in sorted(glob.glob(drives)):
        with open(path, "rb") as drive:
            for offset in range(0, drive.seek(0, os.SEEK_END), BLOB_ALIGNMENT):
                data = os.pread(drive.fileno(), META.size, offset)
                found += [Header(kind, path, offset) for kind in (META, WAL) if is_header(data, kind, pool)]
    if {header.kind for header in found} != {META, WAL}:
        raise Unfinished("the drives have no headers of the known form")
    return found


def make_old(headers: List[Header], damaged: Optional[Kind]) -> None:
    """No engine may run. The headers of the kind `damaged` get a wrong checksum."""
    for kind, path, offset in headers:
        with open(path, "r+b") as drive:
            fields = struct.pack("<II", kind.magic, 1) + os.pread(drive.fileno(), kind.shared - 8, offset + 8)
            old = bytearray(sealed(fields.ljust(kind.size // 2 - 4, b"\0")))
            old[-1] ^= kind == damaged
            # 2.6 writes a whole block from a buffer that it has not cleared.
            os.pwrite(drive.fileno(), bytes(old).ljust(kind.size, b"\xa5"), offset)
            os.fsync(drive.fileno())
