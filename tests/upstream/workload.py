#!/usr/bin/env python3
"""Runs fio, fsx, tar, git and the coreutils on mounted containers, and on a local copy of each.

usage: workload.py SEED POOL DIR CONTAINER...

It goes on until SIGTERM, and needs `daos` in PATH. fsx is left out if PATH lacks it. Below DIR:
  mnt/CONTAINER             the mount of dfuse
  copy/CONTAINER            what it must contain
  snap/CONTAINER/EPOCH      what a snapshot must contain; the latest SNAPSHOTS are kept
  history/CONTAINER         a line for each step: the time, the file and the command

Only the newest files change, because a later write to a stripe would repair its parity.
PAUSE_S in the environment is the time between two steps, and TREES=0 leaves out tar and git, whose steps are long.
Exit status: 0, or 1 if a program has failed.
"""
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Event

PAUSE_S = float(os.environ.get("PAUSE_S", 1))
SNAPSHOTS = int(os.environ.get("SNAPSHOTS", 3))
TREES = os.environ.get("TREES") != "0"
MAX_BYTES = 5 << 19
STEPS_PER_FILE = 14
CHANGING_FILES = 8
TREE = "/usr/include/netinet"
FIO = ("fio --name=job --thread --disk_util=0 --ioengine=psync --fallocate=none --create_on_open=1 --invalidate=0 "
       f"--gtod_reduce=1 --randrepeat=0 --verify=crc32c --verify_state_save=0 --minimal --size={MAX_BYTES}")
FIO_PATTERNS = (
    "--rw=write --bs=512k",
    "--rw=randwrite --bsrange=64-3000 --bs_unaligned=1 --blockalign=1 --norandommap --number_ios=8",
    "--rw=randwrite --bssplit=4k/40:64k/20:128k/20:256k/10:512k/10 --number_ios=6",
    "--rw=randwrite --bsrange=512-700k --bs_unaligned=1 --blockalign=512 --norandommap --number_ios=4",
)
FSX = f"fsx -q -R -W -F -H -z -C -I -J -B -K -E -0 -a -u -N 120 -l {MAX_BYTES}"
GIT = "git -c user.name=test -c user.email=test@localhost -c pack.threads=1"

seed, pool, top, *containers = sys.argv[1:]
stopping = Event()


class Writer:
    def __init__(self, name):
        self.name, self.random, self.steps = name, random.Random(f"{seed} {name}"), 0
        self.mount, self.copy, self.snapshots, self.scratch = (
            Path(top, part, name) for part in ("mnt", "copy", "snap", "scratch"))
        for directory in self.copy, self.snapshots, self.scratch, Path(top, "history"):
            directory.mkdir(parents=True, exist_ok=True)
        self.history = open(Path(top, "history", name), "a", buffering=1)
        self.failed = False

    def record(self, file, what):
        print(time.strftime("%T"), file, what, file=self.history)

    def shell(self, file, command, directory):
        done = subprocess.run(["sh", "-ec", command], cwd=directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, errors="replace")
        if done.returncode != 0:
            self.failed = True
            self.record(file, f"FAILED in {directory}")
            print(f"{time.strftime('%T')} failed: {self.name}/{file}: {command}\n{done.stdout[:1500]}", flush=True)
        return done.stdout

    def both(self, file, command):
        local = self.copy / file
        if local.is_file() and local.stat().st_nlink > 1:  # shared with a snapshot
            Path(shutil.copy(local, self.scratch / "unshared")).replace(local)
        self.record(file, command.replace(FIO, "fio").replace(f"{self.scratch}/", ""))
        self.shell(file, command, self.copy)
        self.shell(file, command, self.mount)

    def random_data(self, size):
        (self.scratch / "data").write_bytes(self.random.randbytes(size))
        return self.scratch / "data"

    def length(self):
        return self.random.randint(1, self.random.choice([3000, 200_000, 700_000]))

    def fio(self, file):
        self.both(file, f"{FIO} --filename={file} --randseed={self.random.getrandbits(31)} "
                        f"{self.random.choice(FIO_PATTERNS)}")

    def overwrite(self, file):
        size = self.length()
        self.both(file, f"dd if={self.random_data(size)} of={file} bs={size} conv=notrunc oflag=seek_bytes "
                        f"seek={self.random.randrange(MAX_BYTES - size)}")

    def rewrite(self, file):
        size = self.random.randint(MAX_BYTES // 4, MAX_BYTES)
        self.both(file, f"dd if={self.random_data(size)} of={file} bs={size}")

    def truncate(self, file):
        self.both(file, f"truncate -s {self.random.randrange(MAX_BYTES)} {file}")

    def remove(self, file):
        self.both(file, f"rm {file}")

    def compare(self, file):
        self.shell(file, f"cmp {file} {self.copy / file}", self.mount)

    def fsx(self, _):
        """Its steps depend on the file system, so it checks its file itself, and the copy is taken from the mount."""
        name = f"fsx{self.steps}"
        options = f"-o {self.random.choice([70_000, 900_000])} -S {self.random.randint(1, 1 << 30)}"
        self.record(name, f"fsx {options}")
        self.shell(name, f"{FSX} {options} -P {self.scratch}/ {name}; cp {name} {self.copy}", self.mount)

    def tree(self, _):
        """git's files differ from run to run, so it checks them itself, and the copy is taken from the mount."""
        name = f"tree{self.steps}"
        self.record(name, "tar and git")
        self.shell(name, f"mkdir {name}; cd {name}; tar -C {TREE} -ch . | tar --no-same-owner -x; "
                         f"{GIT} init -q --template= .; {GIT} add .; {GIT} commit -qm files; {GIT} repack -qad; "
                         f"{GIT} fsck --full; cp -r . {self.copy / name}; cd {self.copy / name}; {GIT} fsck --full; "
                         f"diff -r -x .git {TREE} .", self.mount)
        for old in sorted(self.copy.glob("tree*"), key=lambda path: int(path.name[4:]))[:-2]:
            self.both(old.name, f"rm -rf {old.name}")

    def snapshot(self, _):
        if SNAPSHOTS == 0:
            return
        said = self.shell("snapshot", f"daos container create-snap {pool} {self.name}", self.copy)
        for epoch in re.findall(r"snapshot/epoch (0x[0-9a-f]+)", said):
            self.record("snapshot", f"{epoch} is taken")
            shutil.copytree(self.copy, self.snapshots / epoch, copy_function=os.link)
        kept = sorted(self.snapshots.iterdir())
        if len(kept) > SNAPSHOTS:
            old = self.random.choice(kept[:-1])
            self.record("snapshot", f"{old.name} is destroyed")
            self.shell("snapshot", f"daos container destroy-snap {pool} {self.name} --epc {old.name}", self.copy)
            shutil.rmtree(old)

    def run(self):
        weights = {self.overwrite: 40, self.fio: 14, self.truncate: 14, self.rewrite: 8, self.remove: 3,
                   self.compare: 12, self.fsx: 4 if shutil.which("fsx") else 0, self.tree: 0.7 if TREES else 0,
                   self.snapshot: 1.3}
        while not stopping.wait(PAUSE_S):
            file = f"file{self.steps // STEPS_PER_FILE + self.random.randrange(CHANGING_FILES)}"
            step, = self.random.choices(list(weights), list(weights.values()))
            if not (self.copy / file).exists():
                self.rewrite(file)
            step(file)
            self.steps += 1
            Path(top, f"{self.name}.steps").write_text(str(self.steps))
        return self.failed


signal.signal(signal.SIGTERM, lambda *_: stopping.set())
with ThreadPoolExecutor(len(containers)) as executor:
    sys.exit(any(list(executor.map(Writer.run, [Writer(name) for name in containers]))))
