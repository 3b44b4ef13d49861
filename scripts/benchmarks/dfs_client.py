"""A libdfs client that reads, changes and writes blocks of files, and keeps a model of every byte.

usage: dfs_client.py LIBDFS POOL CONTAINER:BLOCK_BYTES...

Each update adds 1 to the bytes that it has read, so a stale read leaves a wrong block for good.
Each call prints a line: ok, failed or wrong, its start on the monotonic clock, and its seconds.
Standard error gets the place and the phase of each wrong read. A block that stays wrong counts at each read.
A line on standard input ends the updates. At the end of the input, it reads all blocks and exits.
"""
import itertools
import os
import random
import select
import stat
import sys
import time
from ctypes import CDLL, byref, c_uint64, c_void_p, create_string_buffer

FILES = 4  # so that every rank of a small pool holds a part
FILE_BYTES = 1 << 20
PAUSE_S = 0.2
ATTEMPTS = 5
PLUS_ONE = bytes((value + 1) % 256 for value in range(256))


def require(error: int, what: str) -> None:
    if error != 0:
        sys.exit(f"dfs_client: cannot {what}: {os.strerror(error)}")


def report(result: str, begin: float) -> None:
    print(result, begin, time.monotonic() - begin, flush=True)


class File:
    def __init__(self, dfs: CDLL, mount: c_void_p, container: str, name: str, block_bytes: int) -> None:
        self.dfs = dfs
        self.mount = mount
        self.path = container + name
        self.created = time.monotonic()
        self.handle = c_void_p()
        self.block_bytes = block_bytes
        self.offsets = range(0, FILE_BYTES, block_bytes)
        self.model = bytearray(os.urandom(FILE_BYTES))
        require(dfs.dfs_sys_open(mount, name.encode(), stat.S_IFREG | 0o600, os.O_RDWR | os.O_CREAT, 0, c_uint64(0),
                                 None, byref(self.handle)), f"create {name}")
        self.transfer("write", 0, bytes(self.model))

    def transfer(self, verb: str, offset: int, data: bytes) -> bytes:
        """A failed call is repeated, because the model must know whether a write was applied."""
        buffer = create_string_buffer(data, len(data))
        for _ in range(ATTEMPTS):
            begin = time.monotonic()
            error = self.dfs[f"dfs_sys_{verb}"](self.mount, self.handle, buffer, c_uint64(offset),
                                                byref(c_uint64(len(data))), None)
            report("failed" if error else "ok", begin)
            if not error:
                break
            time.sleep(1)
        require(error, verb)
        return buffer.raw

    def verified(self, offset: int, phase: str) -> bytes:
        data = self.transfer("read", offset, bytes(self.block_bytes))
        if data != self.model[offset:offset + len(data)]:
            report("wrong", time.monotonic())
            print(f"# wrong: {self.path}, block {offset // self.block_bytes}, {phase}, "
                  f"{time.monotonic() - self.created:.0f} s after the file was created", file=sys.stderr, flush=True)
        return data

    def update(self) -> None:
        offset = random.choice(self.offsets)
        self.transfer("write", offset, self.verified(offset, "during the updates").translate(PLUS_ONE))
        block = slice(offset, offset + self.block_bytes)
        self.model[block] = self.model[block].translate(PLUS_ONE)


def main(library: str, pool: str, *containers: str) -> None:
    dfs = CDLL(library)
    require(dfs.dfs_init(), "initialize libdfs")
    files = []
    for label, block_bytes in (container.split(":") for container in containers):
        mount = c_void_p()
        require(dfs.dfs_sys_connect(pool.encode(), None, label.encode(), os.O_RDWR, 0, None, byref(mount)),
                f"open {label}")
        files += [File(dfs, mount, f"{pool}/{label}", f"/file{number}", int(block_bytes)) for number in range(FILES)]
    report("running", time.monotonic())
    for file in itertools.cycle(files):
        if select.select([sys.stdin], [], [], PAUSE_S)[0]:
            break
        file.update()
    sys.stdin.read()
    for file in files:
        for offset in file.offsets:
            file.verified(offset, "in the final read")
    os._exit(0)  # libdaos would complain of the open handles


if __name__ == "__main__":
    main(*sys.argv[1:])
