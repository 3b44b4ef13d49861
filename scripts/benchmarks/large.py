"""The start of a large job, and a system of 65,536 ranks."""
import re
import statistics

from .bench import OURS, UPSTREAM, Bench, measures
from .cluster import PLAINTEXT, QUICK_JOINS, Cluster
from .process import BenchError, accounted, wait_until
from .table import Floor, samples

CALLS = 10000
LARGEST = 65536
HOSTS_AT_ONCE = ("--window", "1024")


def attach(bench: Bench, clients: int, label: str, floor: Floor) -> None:
    name = f"10,000 GetAttachInfo calls, {label}"
    if not bench.table.wants(name):
        return
    cpu, peak, lost = samples(), samples(), samples()
    for _ in range(bench.few_runs):
        for side in bench.sides:
            with Cluster(bench, 3, side=side) as cluster:
                cluster.add_ranks(2048, *QUICK_JOINS)
                run = cluster.storm("attach", "--clients", str(clients), "--calls", str(CALLS), to=cluster.leader())
                if run["attach_answers"] != CALLS or run["attach_ranks"] != 2051:
                    raise BenchError(f"{side.name}: incomplete attach information: {run}")
                cpu[side.name].append(run["server_cpu"])
                peak[side.name].append(run["server_peak"])
                lost[side.name].append(cluster.leaderships_lost())
    bench.table.time(f"{name}, server CPU", cpu[OURS], "s", "2,051 ranks, TLS, all to the leader", floor,
                     upstream=cpu[UPSTREAM], lead=20)
    bench.table.value(f"{name}, peak memory", peak[OURS], "MiB", "VmHWM of the leader", upstream=peak[UPSTREAM])
    bench.table.value(f"{name}, leadership lost", [max(lost[OURS])], "times", "servers' logs", at_most=0)


@measures("10,000 GetAttachInfo calls")
def job_start(bench: Bench) -> None:
    attach(bench, 100, "100 connections", bench.floors.round_trip.times(CALLS))
    attach(bench, CALLS, "a new connection each", bench.floors.signature.times(CALLS))


def ranks_in_engine(cluster: Cluster) -> int:
    counts = re.findall(r"group version is \d+, (\d+) ranks", cluster.hosts[0].engine_log.read_text(errors="replace"))
    return int(counts[-1]) if counts else 0


@measures("65,536 ranks")
def largest_system(bench: Bench) -> None:
    small, values, table = [], samples(), bench.table
    for _ in range(bench.few_runs):
        with Cluster(bench, 1, PLAINTEXT) as cluster:
            small.append(cluster.add_ranks(2048, *HOSTS_AT_ONCE)["server_cpu_per_join"])
        with Cluster(bench, 1, PLAINTEXT) as cluster:
            cluster.storm("join", "--hosts", "1", "--engines", "1", "--base", "127.2.0.1", "--host-prefix", "odd")
            join = cluster.add_ranks(LARGEST - 2, *HOSTS_AT_ONCE)
            wait_until(60, "the engine has all ranks", lambda: ranks_in_engine(cluster) == LARGEST, 0.2)
            query = accounted(bench.build, 2 * bench.runs, cluster.dmg_argv("system", "query"))
            info = cluster.storm("attach", "--calls", "10")
            if info["attach_ranks"] != LARGEST:
                raise BenchError(f"attach information has {info['attach_ranks']:.0f} ranks")
        values["join"].append(join["server_cpu_per_join"])
        values["peak"].append(info["server_peak"])
        values["query"] += [run.wall_ms for run in query]
        values["attach"].append(info["attach_seconds"] / 10 * 1e3)
    table.time("server CPU per join, 65,536 ranks", values["join"], "ms",
               "1,024 hosts at a time, plain; the engine has the whole group",
               Floor("at 2,048 ranks", statistics.median(small) / 1e3), at_most=1.5)
    table.value("server memory at 65,536 ranks, peak", values["peak"], "MiB", "VmHWM")
    table.time("dmg system query, 65,536 ranks", values["query"], "ms", "whole process, plain",
               bench.floors.process)
    table.time("GetAttachInfo, 65,536 ranks", values["attach"], "ms", "one call, decoded",
               bench.floors.process)
