"""Pools and membership of the embedded engine."""
import os
import re
import signal
import statistics
import subprocess
import tempfile
import time

from .bench import OURS, UPSTREAM, Bench, measures
from .cluster import Cluster, Host, on_all_sides
from .process import BenchError, figures, idle_percent, memory_mib, output, seconds_of, wait_until
from .table import Floor, samples

SUSPICION = Floor("suspicion time", 20)


def start_with_pools(host: Host, pools: int) -> float:
    """Seconds from the start of the server until that many pool services lead."""
    host.engine_log.write_text("")
    begin = time.perf_counter()
    host.start()
    wait_until(300, f"{pools} pools are back",
               lambda: host.engine_log.read_text(errors="replace").count("this rank leads its service") >= pools)
    return time.perf_counter() - begin


def add_pools(cluster: Cluster, first: int, end: int) -> None:
    for number in range(first, end):
        cluster.dmg("pool", "create", "--scm-size=16MiB", f"bench{number}")


def damage_a_service(host: Host) -> None:
    with open(min((host.storage / "pool_services").iterdir()) / "journal", "r+b") as journal:
        journal.write(b"\xff")


def list_pools(cluster: Cluster) -> None:
    done = subprocess.run(cluster.dmg_argv("pool", "list"), capture_output=True, text=True, check=False)
    if len(re.findall(r"^bench\d", done.stdout, re.M)) < 499 or "DER_NOTREPLICA" not in done.stderr:
        raise BenchError(f"pool list: {done.stdout}{done.stderr}")


@measures("200 pools", "dmg pool list, 500 pools")
def many_pools(bench: Bench) -> None:
    values, table = samples(), bench.table
    with Cluster(bench, 1, "ec:P-256") as cluster:
        host = cluster.hosts[0]
        add_pools(cluster, 0, 200)
        for _ in range(bench.few_runs):
            host.stop()
            values["start"].append(start_with_pools(host, 200))
            values["memory"].append(memory_mib(host.engine_pid()))
            time.sleep(2)  # work that follows the start
            values["idle"].append(idle_percent(host.engine_pid(), 5))
        table.time("200 pools come back", values["start"], "s", "server start until all pool services lead",
                   bench.floors.fsync.times(200))
        table.value("200 pools come back, engine's memory", values["memory"], "MiB", "Rss", at_most=20)
        table.value("200 pools idle, processor", values["idle"], "%", "engine, CPU time of 5 s", at_most=1)
        add_pools(cluster, 200, 500)
        host.stop()
        damage_a_service(host)
        start_with_pools(host, 499)
        lists = [seconds_of(lambda: list_pools(cluster)) * 1e3 for _ in range(4 * bench.few_runs + 1)]
        table.time("dmg pool list, 500 pools, one unavailable", lists[1:], "ms", "whole process, TLS",
                   bench.floors.round_trip.times(500))


def destroy_pools(cluster: Cluster, count: int) -> None:
    for number in range(count):
        cluster.dmg("pool", "destroy", f"bench{number}")


def list_all(cluster: Cluster, count: int) -> None:
    listed = cluster.dmg("pool", "list")
    if len(re.findall(r"^bench\d+ .* Ready ", listed, re.M)) != count:
        raise BenchError(f"pool list: {listed}")


@measures("100 pools")
def hundred_pools(bench: Bench) -> None:
    seconds = {verb: samples() for verb in ("create", "list", "destroy")}
    with on_all_sides(bench, 3) as clusters:
        for _ in range(bench.few_runs):
            for cluster in clusters:
                side = cluster.side.name
                seconds["create"][side].append(seconds_of(lambda: add_pools(cluster, 0, 100)))
                seconds["list"][side] += [seconds_of(lambda: list_all(cluster, 100)) for _ in range(3)]
                seconds["destroy"][side].append(seconds_of(lambda: destroy_pools(cluster, 100)))
    for verb, values in seconds.items():
        how, floor = ("one dmg", bench.floors.round_trip) if verb == "list" else ("a dmg for each", bench.floors.fsync)
        bench.table.time(f"100 pools, {verb}", values[OURS], "s", f"{how}; 3 hosts, TLS", floor.times(100),
                         upstream=values[UPSTREAM], lead=5 if verb == "create" else None)


def reserve(files: int, size: int) -> None:
    for _ in range(files):
        with tempfile.TemporaryFile() as file:
            os.posix_fallocate(file.fileno(), 0, size)
            os.fsync(file.fileno())


@measures("pool create on 4 ranks")
def create(bench: Bench) -> None:
    seconds = []
    with Cluster(bench, 5) as cluster:
        for _ in range(2 * bench.few_runs):
            reserving = seconds_of(lambda: reserve(4, 64 << 20))
            seconds.append(seconds_of(lambda: cluster.dmg("pool", "create", "--scm-size=64MiB", "--ranks=0-3", "bench"))
                           - reserving)
            cluster.dmg("pool", "destroy", "bench")
    bench.table.time("pool create on 4 ranks", seconds, "s", "dmg, minus the time to reserve the space",
                     bench.floors.fsync)


@measures("choosing ranks")
def choose_ranks(bench: Bench) -> None:
    runs = [figures(output([bench.tool("choice_bench")])) for _ in range(bench.runs)]
    how, limit = "CPU time, beside 500 pools of 64 ranks", Floor("limit", 5e-3)
    bench.table.time("choosing ranks, 64 of 2,048", [run["known"] for run in runs], "ms", how, limit, at_most=1)
    bench.table.time("choosing ranks, a leader's first time", [run["from_records"] for run in runs], "ms", how, limit)


@measures("pool create with --nranks")
def create_with_choice(bench: Bench) -> None:
    """The reference is the same pool with its ranks named, for which the leader chooses nothing."""
    seconds = samples()
    with Cluster(bench, 4, "ec:P-256", replicas=3) as cluster:
        add_pools(cluster, 0, 20)
        ranks = cluster.response("pool", "create", "--size=32MiB", "--nranks=2", "--dry-run", "job")["tgt_ranks"]
        options = {"chosen": "--nranks=2", "named": "--ranks=" + ",".join(map(str, ranks))}
        for _ in range(10 * bench.runs):
            for name, option in options.items():
                seconds[name].append(seconds_of(lambda: cluster.dmg("pool", "create", "--size=32MiB", option, "job")))
                cluster.dmg("pool", "destroy", "job")
    bench.table.time("pool create with --nranks", seconds["chosen"], "s", "dmg; 2 of 4 ranks, beside 20 pools",
                     Floor("with --ranks", statistics.median(seconds["named"])), at_most=1.1)


@measures("death of an engine noticed", "idle engine")
def engine_death(bench: Bench) -> None:
    values = samples()
    for _ in range(bench.few_runs):
        with Cluster(bench, 3) as cluster:
            cluster.dmg("system", "set-prop", "self_heal:exclude")
            engine = cluster.hosts[2].engine_pid()
            values["idle"].append(idle_percent(engine, 10))
            values["memory"].append(memory_mib(engine))
            os.kill(engine, signal.SIGKILL)
            values["noticed"].append(seconds_of(lambda: wait_until(
                5 * SUSPICION.seconds, "the killed rank is excluded",
                lambda: "'excluded'" in str(cluster.response("system", "query")), 0.2)))
    bench.table.value("idle engine, processor", values["idle"], "%", "CPU time of 10 s", at_most=1)
    bench.table.value("idle engine, resident memory", values["memory"], "MiB", "Rss", at_most=20)
    bench.table.time("death of an engine noticed", values["noticed"], "s", "kill -9 until excluded; 3 hosts", SUSPICION,
                     at_most=1.5)
