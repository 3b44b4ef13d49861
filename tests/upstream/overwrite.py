#!/usr/bin/env python3
"""Overwrites files at random, and compares every byte with local copies.

usage: overwrite.py LIBDFS POOL COPIES write STEPS PLACE...
       overwrite.py LIBDFS POOL COPIES check PLACE...

A PLACE is the label of a POSIX container with cells of 8 KiB, or a directory of dfuse.
write makes STEPS overwrites in each, or goes on until SIGTERM if that is 0, and reads back as it goes.
The overwrites have any length and alignment, and often overlap or touch. They stay near the end of a file that grows,
because a later write to a stripe would repair its parity.
FILES and PAUSE_S in the environment change the load. SIGUSR1 pauses and resumes it.

Exit status: 0 right, 1 wrong or missing bytes, 2 a call failed.
"""
import os
import random
import signal
import stat
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from ctypes import CDLL, byref, c_uint64, c_void_p, create_string_buffer
from pathlib import Path
from threading import Event

STRIPE = 16 << 10
WINDOW = 16 * STRIPE
WRITES_PER_STRIPE = 4
STALL_S = 5
FILES = int(os.environ.get("FILES", 6))
PAUSE_S = float(os.environ.get("PAUSE_S", 0.1))

library, pool, copies, mode, *places = sys.argv[1:]
steps = int(places.pop(0)) if mode == "write" else 0
flags = os.O_RDWR | (os.O_CREAT if mode == "write" else 0)
dfs = CDLL(library)
stopping, paused = Event(), Event()


def call(function, *args):
    error = getattr(dfs, function)(*args)
    if error != 0:
        raise OSError(error, f"{function}: {os.strerror(error)}")


class PosixFile:
    def __init__(self, directory, name):
        self.fd = os.open(Path(directory, name), flags, 0o600)

    def write(self, offset, data):
        assert os.pwrite(self.fd, data, offset) == len(data)

    def read(self, offset, size):
        return os.pread(self.fd, size, offset)

    def size(self):
        return os.fstat(self.fd).st_size


class DfsFile:
    def __init__(self, mount, name):
        self.mount, self.file = mount, c_void_p()
        call("dfs_sys_open", mount, f"/{name}".encode(), stat.S_IFREG | 0o600, flags, 0, c_uint64(0), None,
             byref(self.file))

    def write(self, offset, data):
        call("dfs_sys_write", self.mount, self.file, data, c_uint64(offset), byref(c_uint64(len(data))), None)

    def read(self, offset, size):
        data, got = create_string_buffer(size), c_uint64(size)
        call("dfs_sys_read", self.mount, self.file, data, c_uint64(offset), byref(got), None)
        return data.raw[:got.value]


class Place:
    def __init__(self, where):
        self.name = Path(where).name
        self.copies = Path(copies, self.name)
        self.copies.mkdir(parents=True, exist_ok=True)
        self.kind, self.root = PosixFile, where
        self.wrong = self.compared = self.longest_s = 0
        if "/" not in where:
            self.kind, self.root = DfsFile, c_void_p()
            call("dfs_sys_connect", pool.encode(), None, where.encode(), os.O_RDWR, 0, None, byref(self.root))

    def open(self, name):
        return name, self.kind(self.root, name), PosixFile(self.copies, name)

    def compare(self, name, file, copy, offset, size):
        got, expected = file.read(offset, size), copy.read(offset, size)
        for at in range(0, len(expected), STRIPE):
            self.compared += 1
            if got[at:at + STRIPE] != expected[at:at + STRIPE]:
                self.wrong += 1
                differ = [i - at for i in range(at, at + STRIPE) if got[i:i + 1] != expected[i:i + 1]]
                print(f"{time.strftime('%T')} {self.name}/{name}: stripe {(offset + at) // STRIPE} has {len(differ)} "
                      f"wrong bytes, from {differ[0]} to {differ[-1]}", file=sys.stderr)

    def check(self):
        for path in sorted(self.copies.iterdir()):
            try:
                self.compare(*self.open(path.name), 0, path.stat().st_size)
            except FileNotFoundError:
                self.wrong += path.stat().st_size // STRIPE
                self.compared += path.stat().st_size // STRIPE
                print(f"{self.name}/{path.name} is missing", file=sys.stderr)

    def write(self):
        files = [self.open(f"file{n}") for n in range(FILES)]
        ends, step = {}, 0
        while not stopping.wait(PAUSE_S) and (steps == 0 or step < steps):
            if paused.is_set():
                continue
            started = time.monotonic()
            name, file, copy = files[step % FILES]
            if copy.size() == 0 or random.randrange(WRITES_PER_STRIPE) == 0:
                put(file, copy, copy.size(), STRIPE if copy.size() else WINDOW)
            size = random.choice([random.randint(1, 512), random.randint(1, 6000), 4096, random.randint(1, STRIPE)])
            anywhere = copy.size() - random.randrange(WINDOW)
            last = ends.get(name, anywhere)
            offset = random.choice([anywhere, anywhere // 4096 * 4096, last, last - random.randrange(size)])
            offset = max(0, min(offset, copy.size() - size))
            put(file, copy, offset, size)
            ends[name] = offset + size
            if random.randrange(2) == 0:
                back = random.randint(1, random.choice([WINDOW, copy.size()]) // STRIPE)
                self.compare(name, file, copy, copy.size() - back * STRIPE, STRIPE)
            seconds = time.monotonic() - started
            if seconds > STALL_S:
                print(f"{time.strftime('%T')} {self.name}: a step took {seconds:.1f} s", flush=True)
            self.longest_s = max(self.longest_s, seconds)
            step += 1
            Path(copies, f"{self.name}.steps").write_text(str(step))


def put(file, copy, offset, size):
    data = os.urandom(size)
    file.write(offset, data)
    copy.write(offset, data)


def run(place):
    try:
        getattr(place, mode)()
    except OSError as error:
        print(f"{place.name}: {error}", file=sys.stderr)
        return 2
    longest = f"; the longest step took {place.longest_s:.1f} s" if mode == "write" else ""
    print(f"{place.name}: {place.wrong} of {place.compared} stripes read wrong{longest}\n", end="", flush=True)
    return int(place.wrong > 0)


signal.signal(signal.SIGTERM, lambda *_: stopping.set())
signal.signal(signal.SIGUSR1, lambda *_: paused.clear() if paused.is_set() else paused.set())
status = 2
try:
    call("dfs_init")
    with ThreadPoolExecutor(len(places)) as executor:
        status = max(executor.map(run, [Place(where) for where in places]))
except Exception as error:  # Python's own status would mean wrong bytes
    print(repr(error), file=sys.stderr)
os._exit(status)  # the agent closes the handles
