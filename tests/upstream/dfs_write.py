#!/usr/bin/env python3
"""Overwrites parts of a file in a POSIX container, which the daos program cannot do.

usage: dfs_write.py LIBDFS POOL CONTAINER FILE overwrite COPY
       dfs_write.py LIBDFS POOL CONTAINER FILE rate BYTES THREADS

overwrite changes a part of every stripe, in FILE and in its local COPY alike.
rate writes blocks of BYTES for some seconds, and prints the writes per second.
"""
import os
import stat
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from ctypes import CDLL, byref, c_uint64, c_void_p

STRIPE_BYTES = 256 << 10  # two cells of the default size
PART_BYTES = 64 << 10
CHUNK_BYTES = 1 << 20  # consecutive chunks have different leaders
RATE_CHUNKS = 16
RATE_S = 4
RATE_MAX_BYTES = 400 << 20  # for each thread, so that a small pool does not fill

library, pool, container, name, mode, *arguments = sys.argv[1:]
dfs = CDLL(library)
mount, file = c_void_p(), c_void_p()


def call(function, *args):
    error = getattr(dfs, function)(*args)
    if error != 0:
        sys.exit(f"{function}: {os.strerror(error)}")


def write(offset, data):
    call("dfs_sys_write", mount, file, data, c_uint64(offset), byref(c_uint64(len(data))), None)


def overwrite(path):
    with open(path, "r+b") as copy:
        for stripe in range(os.path.getsize(path) // STRIPE_BYTES):
            offset = stripe * STRIPE_BYTES + stripe * PART_BYTES % STRIPE_BYTES
            data = os.urandom(PART_BYTES)
            write(offset, data)
            copy.seek(offset)
            copy.write(data)


def rate(size, threads):
    data = os.urandom(int(size))
    for chunk in range(RATE_CHUNKS):  # sets up the connections
        write(chunk * CHUNK_BYTES, data)
    start = time.monotonic()

    def writer(first_chunk):
        count = 0
        while time.monotonic() < start + RATE_S and count * len(data) < RATE_MAX_BYTES:
            write((first_chunk + count) % RATE_CHUNKS * CHUNK_BYTES, data)
            count += 1
        return count

    with ThreadPoolExecutor(int(threads)) as executor:
        total = sum(executor.map(writer, range(int(threads))))
    print(round(total / (time.monotonic() - start)))


call("dfs_init")
call("dfs_sys_connect", pool.encode(), None, container.encode(), os.O_RDWR, 0, None, byref(mount))
call("dfs_sys_open", mount, f"/{name}".encode(), stat.S_IFREG, os.O_RDWR, 0, c_uint64(0), None, byref(file))
{"overwrite": overwrite, "rate": rate}[mode](*arguments)
call("dfs_sys_close", file)
call("dfs_sys_disconnect", mount)
call("dfs_fini")
