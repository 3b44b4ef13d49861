#!/usr/bin/env python3
"""Runs one case of daos_qualify on the hosts of hosts.bash, which have drives and can have upstream's server.

usage: case.py DEFECT SITE_DIR DMG [--dfuse] [--until-shown]

With --dfuse, the coreutils do all reading and writing, through dfuse without caches.
With --until-shown, a clean run is repeated as often as daos_qualify would. It prints how the last run ended.
"""
import functools
import os
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "src/qualify"))
from access import Access  # noqa: E402
from defects import CASES  # noqa: E402
from libdfs import Mount  # noqa: E402
from outcome import End, outcome_of, wait_for  # noqa: E402
from pool import Pool  # noqa: E402
from verdicts import runs_to_rule_out  # noqa: E402

defect, site, dmg, *options = sys.argv[1:]
upstream = Path(os.environ["UPSTREAM_BIN"])
daemons = []


class DfuseMount:
    def __init__(self, pool, container, snapshot):
        self.path = Path(tempfile.mkdtemp(dir=site))
        view = [] if snapshot is None else ["--read-only", f"--snap-epoch={snapshot}"]
        with open(f"{site}/dfuse.out", "ab") as log:
            daemons.append(subprocess.Popen([upstream / "dfuse", "--foreground", "--disable-caching", "-t", "3", *view,
                                             self.path, pool, container], stdout=log, stderr=log))
        wait_for("dfuse", 120, self.path.is_mount, pause_s=0.2)

    def run(self, command, data=b""):
        return subprocess.run(command.split(), input=data, cwd=self.path, stdout=subprocess.PIPE, check=True).stdout

    def write(self, name, offset, data):
        self.run(f"dd of={name} bs=1M seek={offset} oflag=seek_bytes iflag=fullblock conv=notrunc status=none", data)

    def truncate(self, name, size):
        self.run(f"truncate -s {size} {name}")

    def remove(self, name):
        self.run(f"rm {name}")

    def size(self, name):
        return (self.path / name).stat().st_size if (self.path / name).exists() else None

    def read(self, name, size):
        return self.run(f"dd if={name} bs={size} count=1 status=none")


mount = DfuseMount if "--dfuse" in options else functools.partial(Mount, str(upstream.parent / "lib64/libdfs.so"))
access = Access([dmg, "-o", f"{site}/conf/control.yml"], str(upstream / "daos"), mount, f"{site}/*/log/engine0.log*",
                ["--meta-size=256M", "--data-size=2560MiB"], f"{site}/*/slots/*")
case = CASES[defect]
for number in range(runs_to_rule_out(case) if "--until-shown" in options else 1):
    outcome = outcome_of(lambda: case.run(Pool(access, f"{defect}-{number}", list(range(case.ranks)), case.new_ranks)))
    if outcome.end is not End.CLEAN:
        break
for daemon in daemons:
    daemon.kill()
print(": ".join(filter(None, (outcome.end.value, outcome.summary, outcome.detail))), flush=True)
os._exit(0)  # the agent closes the handles
