"""Scans, formats, firmware updates and boots on the emulated host, whose drives are as slow as large real ones."""
import os
import statistics
import subprocess
import tempfile
from collections import defaultdict
from pathlib import Path
from typing import Optional

from .bench import OURS, UPSTREAM, Bench, measures
from .process import TOP, BenchError, output, seconds_of, wait_until
from .table import Floor

NAME = "slow drives"
SHUTDOWN_S = 14  # upstream's measurement for drives of 16 TB
READY_S = 2
TIERS = 6  # of both engines
DELAYS_S = {"start": READY_S, "shutdown": SHUTDOWN_S, "unbind": SHUTDOWN_S}
NAMESPACES = ["--mount", "--net", "--pid"]
HOW = f"emulated drives: ready in {READY_S} s, shut down or unbound in {SHUTDOWN_S} s"
Figures = dict[str, float]


class Host:
    """See tests/lib/emulated_host. Without `helper`, ours runs. With enough drives, each engine has three tiers."""

    def __init__(self, bench: Bench, driver: str, drives: int, vmds: int = 0, helper: Optional[Path] = None) -> None:
        self.dir = Path(tempfile.mkdtemp(dir=bench.scratch))
        env = {**os.environ, "BUILD_DIR": str(bench.build), "HELPER": str(helper or ""),
               "MD_ON_SSD": "1" if (vmds or drives) >= TIERS else ""}
        self.machine = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "unshare", *NAMESPACES, "--kill-child", "--mount-proc",
             str(TOP / "tests/lib/emulated_host/init"), str(self.dir), driver, str(drives), str(vmds)], env=env)
        self.server: Optional[subprocess.Popen[bytes]] = None
        wait_until(60, "the emulated host is ready", (self.dir / "addresses").exists)
        for step, seconds in DELAYS_S.items():
            (self.dir / "delays" / step).write_text(str(1000 * seconds))
        self.enter = ["nsenter", "--target", output(["pgrep", "-P", str(self.machine.pid)]).strip(), *NAMESPACES,
                      "env", "-i", "PATH=/run/lab/bin:/usr/sbin:/usr/bin:/sbin:/bin", "OPENSSL_CONF=/dev/null"]

    def __enter__(self) -> "Host":
        return self

    def __exit__(self, *_: object) -> None:
        self.machine.kill()
        self.machine.wait()
        if self.server is not None:
            self.server.wait()

    def boot(self) -> None:
        """Returns when the server has prepared its drives."""
        log = self.dir / "server.out"
        with log.open("w") as file:
            self.server = subprocess.Popen([*self.enter, "daos_server", "start", "-o", "/run/lab/server.yml"],
                                           stdout=file, stderr=subprocess.STDOUT)
        wait_until(600, "the server asks for a format", lambda: "format required" in log.read_text(), 0.05)
        if "not prepared" in log.read_text():
            raise BenchError(log.read_text())

    def dmg(self, *words: str) -> str:
        return output([*self.enter, "dmg", "-o", "/run/lab/control.yml", *words])

    def count(self, step: str) -> int:
        return (self.dir / "record").read_text().split().count(step)


def scan_and_format(bench: Bench, drives: int, helper: Optional[Path] = None) -> Figures:
    with Host(bench, "vfio-pci", drives, helper=helper) as host:
        host.boot()
        return {"scan": seconds_of(lambda: host.dmg("storage", "scan")),
                "first format": seconds_of(lambda: host.dmg("storage", "format"))}


def boot_and_update(bench: Bench, drives: int) -> Figures:
    with Host(bench, "kernel", drives) as host:
        (host.dir / "image").write_bytes(b"NEW_____".ljust(1 << 20))
        update = ("firmware", "update", "-t", "nvme", "-p", "/run/lab/image")
        return {"boot": seconds_of(host.boot),
                "firmware update": seconds_of(lambda: host.dmg(*update)),
                "shutdowns": host.count("shutdown") / drives}


def boot_with_vmds(bench: Bench, drives: int) -> Figures:
    with Host(bench, "kernel", drives, vmds=2) as host:
        return {"boot with VMDs": seconds_of(host.boot)}


@measures(NAME)
def slow_drives(bench: Bench) -> None:
    """Upstream's helper runs behind our server, so that only the helper differs."""
    if os.geteuid() != 0 or not (bench.build / "tests/lib/emulated_host/emulated_hardware.so").exists():
        print(f"# {NAME}: skipped, needs root and a build with SPDK", flush=True)
        return
    values: defaultdict[tuple[str, int, str], list[float]] = defaultdict(list)

    def keep(side: str, drives: int, figures: Figures) -> None:
        for work, value in figures.items():
            values[side, drives, work].append(value)

    for _ in range(bench.few_runs):
        for drives in (16, 2, 24):
            keep(OURS, drives, scan_and_format(bench, drives))
            if bench.peer is not None and drives == 16:
                keep(UPSTREAM, drives, scan_and_format(bench, drives, bench.peer.bin / "daos_server_helper"))
            keep(OURS, drives, boot_and_update(bench, drives))
            keep(OURS, drives, boot_with_vmds(bench, drives))
        keep(OURS, 8, boot_and_update(bench, 8))

    shutdown = Floor("for one shutdown", SHUTDOWN_S)
    for work, goal_s in {"first format": 45, "scan": 20, "boot": 30, "boot with VMDs": 30}.items():
        bench.table.time(f"{NAME}, {work}, 16 drives", values[OURS, 16, work], "s", HOW, shutdown,
                         at_most=goal_s / SHUTDOWN_S, upstream=values[UPSTREAM, 16, work],
                         lead=1 if work == "first format" else None)
    bench.table.time(f"{NAME}, firmware update, 8 drives", values[OURS, 8, "firmware update"], "s", HOW, shutdown)
    bench.table.value(f"{NAME}, firmware update, shutdowns", values[OURS, 8, "shutdowns"], "per drive", HOW, at_most=1)
    for work in ("first format", "scan", "boot", "boot with VMDs", "firmware update"):
        two = Floor("with 2 drives", statistics.median(values[OURS, 2, work]))
        bench.table.time(f"{NAME}, {work}, 24 drives", values[OURS, 24, work], "s", HOW, two, at_most=2)
