"""Ten times the usual system: how long a request holds the state loop, and how the work of commands grows."""
import json
import os
import resource
import statistics
import subprocess
import sys
from contextlib import contextmanager
from typing import Iterator, NamedTuple

from .bench import Bench, measures
from .cluster import PLAINTEXT, Cluster
from .process import BenchError, cpu_seconds, free_port, output, wait_until
from .table import Floor, summary

HOSTS = 10000
POOLS = 2000
ATTRIBUTES = 200000
RESERVATIONS = 2048
EC = "ec:P-256"
ELECTION = Floor("election timeout", 1)
# These, or the restart with TLS that they need, change what the others would find. So they come last, in this order.
LAST = ("Reserve", "ListReservations", "RemoveHost", "Release", "EnterMaintenance",
        "ExitMaintenance", "GetTrust", "Revoke", "SyncRevoked", "ListRevoked", "SystemStart", "SystemStop",
        "SystemExclude", "SystemCheck", "SystemErase")
NEED_TLS = ("GetTrust", "Revoke", "SyncRevoked", "ListRevoked")


class Hold(NamedTuple):
    ms: float
    request: str
    succeeded_method: str = ""


class LargeSystem(Cluster):
    """One replica with a scripted engine. No server runs on the other hosts, which have two ranks each."""

    provider = "ofi+tcp"

    def __init__(self, bench: Bench) -> None:
        super().__init__(bench, 1, PLAINTEXT, extra_config=f"engine_path: {bench.build}/tests/lib/fake_engine\n")
        self.probe = self.dir / "probe"
        self.probe.write_bytes(bytes(8))
        self.environment = {"LD_PRELOAD": str(bench.tool("loop_probe.so")), "LOOP_PROBE": str(self.probe),
                            "RES_OPTIONS": "attempts:1", "LOCALDOMAIN": ""}
        with open(self.hosts[0].config, "a", encoding="utf-8") as config:
            config.write("  env_vars: ['FAKE_ENGINE=listen;notify;pools']\n")

    def largest(self, *args: str) -> str:
        return output([self.bench.tool("largest"), self.hosts[0].ip, str(self.hosts[0].port), self.probe, *args],
                      {} if self.certs is None else {"LARGEST_CERTS": str(self.certs)})

    def fill(self, hosts: int, pools: int) -> None:
        """Every pool says that it has all ranks. The pools come first, because a creation looks at every rank."""
        self.add_ranks(4, "--host-prefix", "first")
        self.largest("pools", str(pools))
        self.add_ranks(2 * hosts - 4, "--base", "127.1.0.3", "--window", "2048")
        ranks = ",".join(f"{first}-{min(first + 9999, 2 * hosts)}" for first in range(0, 2 * hosts + 1, 10000))
        (self.hosts[0].storage / "answer.PoolQuery").write_text(json.dumps({
            "_same_uuid": True, "state": "Ready", "enabled_ranks": ranks, "total_targets": 2 * hosts + 1,
            "active_targets": 2 * hosts + 1, "tier_stats": [{"total": 1 << 40, "free": 1 << 39}]}))

    def use_tls(self) -> None:
        """Restarts the server with certificates. Filling the system would take far longer with them."""
        host, plain = self.hosts[0], self.transport("server")
        host.stop()
        self.certs = self.bench.certificates(EC)
        host.config.write_text(host.config.read_text().replace(plain, self.transport("server")))
        self.control.write_text(self.control.read_text().replace(plain, self.transport("admin")))
        host.start()
        self.settle()
        self.take_hold()  # of the start

    def take_hold(self) -> float:
        with open(self.probe, "r+b") as probe:
            ms = int.from_bytes(probe.read(8), sys.byteorder) / 1e6
            probe.seek(0)
            probe.write(bytes(8))
        return ms

    def send(self, method: str) -> Iterator[Hold]:
        for line in self.largest("send", method).splitlines():
            request, size, ms, outcome = line.split("\t")
            if "BENCH_VERBOSE" in os.environ:
                print(f"{ms:>7} ms  {method} {request} {size}: {outcome}", file=sys.stderr, flush=True)
            yield Hold(float(ms), f"{method} {request}, {int(size):,}", method if outcome == "OK" else "")

    @contextmanager
    def checker(self) -> Iterator[None]:
        ranks = [str(member["rank"]) for member in self.response("system", "query")["members"]
                 if member["rank"] != 0 and member["state"] != "adminexcluded"]
        for first in range(0, len(ranks), 5000):
            self.dmg("system", "exclude", "--ranks=" + ",".join(ranks[first:first + 5000]))
        self.dmg("system", "stop", "--force", "--ranks=0")
        self.dmg("check", "enable")
        yield
        self.dmg("check", "disable")


def turn(method: str) -> int:
    return next((i + 1 for i, prefix in enumerate(LAST) if method.startswith(prefix)), 0)


def send_all(bench: Bench, methods: list[str]) -> list[Hold]:
    checks = [method for method in methods if method.startswith("SystemCheck") and "able" not in method]
    found: list[Hold] = []
    system = LargeSystem(bench)
    with system:
        system.fill(HOSTS, POOLS)
        system.largest("attributes", str(ATTRIBUTES))
        found.append(Hold(system.take_hold(), "filling the system"))
        for method in methods:
            if method == "Reserve":
                system.largest("reservations", str(RESERVATIONS))
            if method in NEED_TLS and system.certs is None:
                system.use_tls()
            if checks and method == checks[0]:
                with system.checker():
                    found += [hold for check in checks for hold in system.send(check)]
            elif method not in checks:
                found += system.send(method)
    return found


@measures("longest hold of the state loop")
def holds(bench: Bench) -> None:
    methods = sorted((line.split()[0] for line in output([bench.tool("largest"), "list"]).splitlines()), key=turn)
    methods = [method for method in methods if method in os.environ.get("BENCH_METHODS", method).split(",")]
    runs = [send_all(bench, methods) for _ in range(bench.few_runs)]
    longest, found = [max(run).ms for run in runs], max(runs, key=max)
    worst = max(found)
    if min(longest) == 0:
        raise BenchError("the probe was not loaded")
    bench.table.time("longest hold of the state loop", longest, "ms",
                     f"thread CPU time; {len(found)} requests of {len(methods)} methods; {worst.request}", ELECTION,
                     at_most=0.1)
    refused = sorted(set(methods) - {hold.succeeded_method for hold in found})
    bench.table.value("longest hold of the state loop, methods that never succeeded", [len(refused)], "methods",
                      " ".join(refused))


def command_cpu(cluster: Cluster, *args: str) -> list[float]:
    """Seconds of dmg and the server together, for each run. The command may report problems."""
    def used() -> float:
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        return children.ru_utime + children.ru_stime + cpu_seconds(cluster.hosts[0].pid)

    seconds = []
    for _ in range(cluster.bench.runs):
        before = used()
        if subprocess.run(cluster.dmg_argv(*args), capture_output=True, check=False).returncode not in (0, 1):
            raise BenchError(f"dmg {' '.join(args)} crashed")
        seconds.append(used() - before)
    return seconds


def costs(bench: Bench, hosts: int, pools: int) -> dict[str, list[float]]:
    port = free_port()
    refusing = ",".join(f"127.2.{i}.[1-250]:{port}" for i in range(hosts // 250))
    system = LargeSystem(bench)
    with system:
        system.fill(hosts, pools)
        wait_until(300, "all pools are checked", lambda: "POOL_UNCHECKED" not in subprocess.run(
            system.dmg_argv("system", "health", "--refresh"), capture_output=True, text=True, check=False).stdout)
        return {"storage scan": command_cpu(system, "storage", "scan", "-l", refusing),
                "system health": command_cpu(system, "system", "health"),
                "system health --refresh": command_cpu(system, "system", "health", "--refresh"),
                "system ok-to-stop": command_cpu(system, "system", "ok-to-stop", "127.1.0.1:10001"),
                "pool list": command_cpu(system, "pool", "list")}


@measures("CPU at 10,000 hosts")
def growth(bench: Bench) -> None:
    small, large = costs(bench, HOSTS // 10, POOLS // 10), costs(bench, HOSTS, POOLS)
    for name, seconds in large.items():
        bench.table.time(f"CPU at 10,000 hosts, {name}", seconds, "s",
                         f"dmg and server; 2,000 pools; at a tenth: {summary(small[name])}",
                         Floor("at a tenth of the size", statistics.median(small[name])), at_most=15)
