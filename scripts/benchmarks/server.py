"""One idle server: memory, start and size."""
import re
import shutil
import statistics
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Optional

from .bench import OURS, UPSTREAM, Bench, measures
from .cluster import PLAINTEXT, Cluster, Host, on_all_sides
from .process import TOP, memory_mib, output, wait_until
from .table import samples


@measures("server memory", "server start to serving")
def start(bench: Bench) -> None:
    resident, proportional, starts = samples(), samples(), samples()
    with on_all_sides(bench) as clusters:
        for _ in range(bench.runs):
            for cluster in clusters:
                host, side = cluster.hosts[0], cluster.side.name
                resident[side].append(memory_mib(host.pid))
                proportional[side].append(memory_mib(host.pid, "Pss"))
                host.stop()
                time.sleep(0.3)  # the kernel is still freeing the last server and its engine
                starts[side].append(host.start() * 1e3)
                wait_until(60, "the engine is ready", lambda: host.logged("started on rank"))
    bench.table.value("server memory, resident", resident[OURS], "MiB", "Rss with TLS and one joined engine",
                      at_most=12, upstream=resident[UPSTREAM])
    bench.table.value("server memory, proportional", proportional[OURS], "MiB", "Pss of the same process",
                      upstream=proportional[UPSTREAM])
    bench.table.time("server start to serving, TLS", starts[OURS], "ms", "exec until the port accepts",
                     bench.floors.process, upstream=starts[UPSTREAM])


def all_processes_mib(host: Host) -> float:
    """Pss of the server and of every child that is not its engine."""
    children = [int(pid) for path in Path(f"/proc/{host.pid}/task").glob("*/children")
                for pid in path.read_text().split()]
    return sum(memory_mib(pid, "Pss") for pid in {host.pid, *children} - {host.engine_pid()})


@measures("idle memory")
def idle_memory(bench: Bench) -> None:
    """Both servers run at the same time, so that they share their libraries with the same processes."""
    sides = [bench.ours] if bench.before is None else [bench.ours, bench.before]
    runs = []
    for _ in range(bench.runs):
        with ExitStack() as stack:
            hosts = [stack.enter_context(Cluster(bench, side=side)).hosts[0] for side in sides]
            time.sleep(3)  # the hardware probe exits, and periodic work has run
            runs.append([all_processes_mib(host) for host in hosts])
    bench.table.value("idle memory, all processes", [run[0] for run in runs], "MiB",
                      "Pss with TLS and one joined engine, which is not counted")
    if bench.before is not None:
        bench.table.value("idle memory, growth", [run[0] / run[1] for run in runs], "ratio",
                          f"to --before, which has {statistics.median(run[1] for run in runs):.4g} MiB", at_most=1.15)


def log_time(host: Host, pattern: str) -> Optional[float]:
    """Seconds since midnight of the first line that matches."""
    match = re.search(rf"(\d\d):(\d\d):(\d\d\.\d{{6}}).*{pattern}", host.log.read_text(), re.M)
    return None if match is None else int(match[1]) * 3600 + int(match[2]) * 60 + float(match[3])


@measures("engine ready until its rank is joined")
def engine_join(bench: Bench) -> None:
    joins = []
    with Cluster(bench, log_mask="DEBUG") as cluster:
        host = cluster.hosts[0]
        for _ in range(bench.runs):
            host.stop()
            host.start()
            end = wait_until(20, "rank 0 has joined", lambda: log_time(host, "engine 0: .*-> ready$"))
            joins.append((end - (log_time(host, "engine 0: starting -> joining") or end)) * 1e3)
    bench.table.time("engine ready until its rank is joined", joins, "ms", "restart; by the server's log",
                     bench.floors.fsync)


def first_answer_seconds(cluster: Cluster) -> float:
    """From the start of a stopped server until dmg has read rank 2048 from its database."""
    host = cluster.hosts[0]
    begin = time.perf_counter()
    host.start()
    wait_until(30, "the replica leads", lambda: host.logged("this replica leads"), 0.002)
    cluster.dmg("system", "query", "--ranks", "2048")
    seconds = time.perf_counter() - begin
    host.stop()
    return seconds


@measures("takeover of 2,048 ranks")
def takeover(bench: Bench) -> None:
    added = []
    with Cluster(bench, 1, PLAINTEXT) as cluster:
        database = cluster.hosts[0].storage / "control_raft"
        cluster.hosts[0].stop()
        for _ in range(bench.runs):
            shutil.rmtree(database)
            output([TOP / "tests/lib/upstream_db.py", database, "--members", "2048"])
            added.append(first_answer_seconds(cluster) - first_answer_seconds(cluster))
    bench.table.time("takeover of 2,048 ranks", added, "s", "first start minus the next; 8,193 generated log entries",
                     bench.floors.process)


@measures("stripped")
def size(bench: Bench) -> None:
    stripped = bench.scratch / "stripped"
    for program in ("daos_server", "dmg", "daos_engine"):
        output(["strip", "-o", stripped, bench.ours.bin / program])
        bench.table.value(f"{program}, stripped", [stripped.stat().st_size / 2**20], "MiB",
                          "without shared libraries", at_most=1.5)
