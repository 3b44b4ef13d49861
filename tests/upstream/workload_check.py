#!/usr/bin/env python3
"""Compares every file and every snapshot with the copies of workload.py, by diff through new mounts.

usage: workload_check.py POOL DIR CONTAINER...

It needs upstream's `dfuse` in PATH, with its libraries in ../lib64. Each wrong file is printed with its history,
merged with the lines of DIR/history/events.

One documented fault is told apart: a read that ends beyond the data of a snapshot's file gets the length of the
live file. A difference counts as that fault only if the two lengths differ, and a single read of the whole file
through libdfs, which the fault cannot affect, returns every byte right.

Exit status: 0 if nothing else differs, 1 otherwise.
"""
import os
import shutil
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from ctypes import CDLL, Structure, addressof, byref, c_uint32, c_uint64, c_void_p, create_string_buffer
from pathlib import Path

READ_ONLY = 1  # for a pool and a container
MOUNT_LIMIT_S = 180

pool, top, *containers = sys.argv[1:]
dfs = CDLL(str(Path(shutil.which("dfuse")).resolve().parent.parent / "lib64/libdfs.so"))


class Buffers(Structure):
    _fields_ = [("count", c_uint32), ("used", c_uint32), ("vector", c_void_p)]


def call(function, *args):
    error = getattr(dfs, function)(*args)
    if error != 0:
        raise OSError(f"{function}: error {error}")


def read_whole(container, epoch, name):
    pool_handle, handle, size = c_uint64(), c_uint64(), c_uint64()
    mount, file = c_void_p(), c_void_p()
    call("daos_pool_connect2", pool.encode(), None, READ_ONLY, byref(pool_handle), None, None)
    call("daos_cont_open2", pool_handle, container.encode(), READ_ONLY, byref(handle), None, None)
    call("dfs_mount_snap", pool_handle, handle, os.O_RDONLY, c_uint64(epoch), None, byref(mount))
    call("dfs_lookup", mount, f"/{name}".encode(), os.O_RDONLY, byref(file), None, None)
    call("dfs_get_size", mount, file, byref(size))
    data = create_string_buffer(size.value)
    vector = (c_uint64 * 3)(addressof(data), size.value, size.value)
    call("dfs_read", mount, file, byref(Buffers(1, 0, addressof(vector))), c_uint64(0), byref(size), None)
    return data.raw[:size.value]


@contextmanager
def mounted(container, options):
    path = Path(top, "new", container)
    path.mkdir(parents=True, exist_ok=True)
    dfuse = subprocess.Popen(["dfuse", "--foreground", "--disable-caching", "--thread-count=3", "--read-only", *options,
                              path, pool, container], stdout=subprocess.DEVNULL)
    try:
        deadline = time.monotonic() + MOUNT_LIMIT_S
        while not path.is_mount():
            if dfuse.poll() is not None or time.monotonic() > deadline:
                raise OSError(f"{container} does not mount with {options}")
            time.sleep(0.2)
        yield path
    finally:
        subprocess.run(["umount", "--lazy", path])
        dfuse.kill()
        dfuse.wait()


def files_in(directory):
    return {str(Path(parent, name).relative_to(directory)) for parent, _, names in os.walk(directory) for name in names}


def size_of(path):
    return path.stat().st_size if path.exists() else 0


def follows_live_length(container, copy, name):
    if copy.parent.parent.name != "snap" or not (copy / name).exists():
        return False
    if size_of(copy / name) == size_of(Path(top, "copy", container, name)):
        return False
    try:
        return read_whole(container, int(copy.name, 16), name) == (copy / name).read_bytes()
    except OSError:
        return False


def describe(found, expected):
    if not found.exists() or not expected.exists():
        return "is missing" if expected.exists() else "should not exist"
    try:
        got, right = found.read_bytes(), expected.read_bytes()
    except OSError as error:
        return str(error)
    wrong = [i for i, (a, b) in enumerate(zip(got, right)) if a != b]
    where = f", from {wrong[0]} to {wrong[-1]}, {sum(got[i] == 0 for i in wrong)} of them zero" if wrong else ""
    return f"has the size {size_of(found)} and returns {len(got)} of {len(right)} bytes; {len(wrong)} are wrong{where}"


def history_of(container, name):
    own = [line for line in Path(top, "history", container).read_text().splitlines()
           if line.split()[1] in (name.split("/")[0], "snapshot")]
    events = Path(top, "history/events")
    lines = own + (events.read_text().splitlines() if events.exists() else [])
    return "".join(f"\n    {line}" for line in sorted(lines, key=lambda line: line[:8]))


def check_view(container, copy, options, counts):
    view = "snapshot" if options else "live"
    with mounted(container, options) as mount:
        for name in sorted(files_in(copy) | files_in(mount)):
            counts[view] += 1
            if subprocess.run(["diff", "-q", mount / name, copy / name], capture_output=True).returncode == 0:
                continue
            if follows_live_length(container, copy, name):
                counts["documented"] += 1
                continue
            counts[f"wrong {view}"] += 1
            print(f"WRONG: {container}/{name} in {copy.name if options else 'the live view'} "
                  f"{describe(mount / name, copy / name)}{history_of(container, name)}\n", end="", flush=True)


def check(container):
    counts = Counter()
    check_view(container, Path(top, "copy", container), [], counts)
    for copy in sorted(Path(top, "snap", container).iterdir()):
        check_view(container, copy, [f"--snap-epoch={int(copy.name, 16)}"], counts)
    return counts


call("daos_init")
with ThreadPoolExecutor(len(containers)) as executor:
    total = sum(executor.map(check, containers), Counter())
print(f"live files: {total['wrong live']} of {total['live']} wrong; files of snapshots: {total['wrong snapshot']} of "
      f"{total['snapshot']} wrong, and {total['documented']} more read with the length of the live file", flush=True)
os._exit(int(total["wrong live"] + total["wrong snapshot"] > 0))  # the agent closes the handles
