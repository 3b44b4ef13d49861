"""Many ranks join at once. The load generator simulates their hosts, with two ranks each."""
import statistics
import subprocess
import time

from .bench import OURS, UPSTREAM, Bench, measures
from .cluster import PLAINTEXT, QUICK_JOINS, RSA, Cluster
from .process import BenchError, memory_mib, seconds_of
from .table import Floor, samples


@measures("ranks join, 1 replica", "ranks join again, 1 replica", "server CPU per join", "log entries, 2,048 joins",
          "SystemQuery of 2,049 members")
def one_replica(bench: Bench) -> None:
    table, floor, cpu = bench.table, bench.floors.round_trip, {}
    for ranks in (64, 512, 2048, 8192):
        values = {side.name: samples() for side in bench.sides}
        values.setdefault(UPSTREAM, samples())
        for _ in range(bench.few_runs):
            for side in bench.sides if ranks == 2048 else [bench.ours]:
                with Cluster(bench, 1, PLAINTEXT, side=side) as cluster:
                    run = cluster.add_ranks(ranks)
                    run["entries"] = cluster.storm("query", "--calls", "1")["query_data_version"]
                    run["rejoin_seconds"] = cluster.storm("rejoin")["rejoin_seconds"]
                    run.update(cluster.storm("query", "--calls", "200" if ranks == 2048 else "1"))
                for name, value in run.items():
                    values[side.name][name].append(value)
        ours, theirs = values[OURS], values[UPSTREAM]
        cpu[ranks] = statistics.median(ours["server_cpu_per_join"])
        for verb, key in (("join", "join_seconds"), ("join again", "rejoin_seconds")):
            table.time(f"{ranks:,} ranks {verb}, 1 replica", ours[key], "s", "all at once, plain", floor.times(ranks),
                       upstream=theirs[key])
        table.time(f"server CPU per join, {ranks:,} ranks", ours["server_cpu_per_join"], "ms", "plain", floor,
                   upstream=theirs["server_cpu_per_join"])
        if ranks == 2048:
            table.value("log entries, 2,048 joins", ours["entries"], "entries", "the system's data version", at_most=64)
            for what, key in (("p50", "query_took_p50"), ("server CPU", "server_cpu_per_query")):
                table.time(f"SystemQuery of 2,049 members, {what}", ours[key], "ms", "one call in flight, plain",
                           floor, upstream=theirs[key])
    table.value("growth of server CPU per join, 512 to 8,192", [max(cpu[512], cpu[2048], cpu[8192]) / cpu[512]],
                "times", "highest of 512, 2,048 and 8,192 ranks over 512", at_most=1.3)


@measures("ranks join, 3 replicas", "ranks join again, 3 replicas", "leadership lost")
def three_replicas(bench: Bench) -> None:
    table = bench.table
    for key, ranks, label in ((PLAINTEXT, 2048, "plain"), (RSA, 2048, "TLS"), (RSA, 8192, "TLS")):
        joins, rejoins, lost = samples(), samples(), samples()
        for _ in range(bench.few_runs):
            for side in bench.sides if ranks == 2048 else [bench.ours]:
                with Cluster(bench, 3, key, side=side) as cluster:
                    joins[side.name].append(cluster.add_ranks(ranks)["join_seconds"])
                    rejoins[side.name].append(cluster.storm("rejoin", to=cluster.leader())["rejoin_seconds"])
                    lost[side.name].append(cluster.leaderships_lost())
        floor = bench.floors.signature.times(ranks // 2) if key else bench.floors.round_trip.times(ranks)
        for verb, values in (("join", joins), ("join again", rejoins)):
            table.time(f"{ranks:,} ranks {verb}, 3 replicas, {label}", values[OURS], "s",
                       "one new connection a host", floor, upstream=values[UPSTREAM])
        table.value(f"leadership lost, {ranks:,} ranks, {label}", [max(lost[OURS])], "times", "servers' logs",
                    at_most=0)


@measures("leader's CPU, 2,048 ranks rejoin")
def rejoin_cpu(bench: Bench) -> None:
    """Upstream's servers make a full handshake for every join. Ours keep their connection, or resume its session."""
    cpu = samples()
    for _ in range(bench.few_runs):
        for side in bench.sides:
            with Cluster(bench, 3, side=side) as cluster:
                cluster.add_ranks(2048, *QUICK_JOINS)
                for kind in ("kept", "resumed", "new") if side.name == OURS else ("new",):
                    run = cluster.storm("rejoin", "--connections", kind, to=cluster.leader())
                    cpu[kind if side.name == OURS else UPSTREAM].append(run["server_cpu"])
    for kind in ("kept", "resumed", "new"):
        bench.table.time(f"leader's CPU, 2,048 ranks rejoin, TLS, {kind} connections", cpu[kind], "s", "3 replicas",
                         bench.floors.signature.times(1024), upstream=cpu[UPSTREAM],
                         lead=20 if kind == "kept" else None)


@measures("leader memory", "TLS storm", "system start on 1,024 hosts")
def start_fan_out(bench: Bench) -> None:
    values, table = samples(), bench.table
    for _ in range(bench.few_runs):
        with Cluster(bench) as cluster:
            cluster.add_ranks(2048)
            values["peak"].append(cluster.storm("rejoin")["server_peak"])
            time.sleep(2)
            values["after"].append(memory_mib(cluster.hosts[0].pid))
            with subprocess.Popen(cluster.storm_argv("hosts"), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                                  text=True) as mocks:
                try:
                    if mocks.stdout is None or not mocks.stdout.readline().startswith("hosts_listening 1024 "):
                        raise BenchError("the mock hosts do not listen")
                    for name in ("cold", "warm"):
                        values[name].append(seconds_of(lambda: cluster.dmg("system", "start", "--ranks=1-2048")))
                finally:
                    mocks.terminate()
    table.value("leader memory, peak in the TLS storm", values["peak"], "MiB", "VmHWM, 2,048 ranks", at_most=90)
    table.value("leader memory, 2 s after the TLS storm", values["after"], "MiB", "Rss", at_most=16)
    table.time("system start on 1,024 hosts, cold TLS", values["cold"], "s", "dmg; mock hosts",
               bench.floors.signature.times(1024))
    table.time("system start on 1,024 hosts, once more", values["warm"], "s", "the connections are open",
               bench.floors.round_trip.times(1024))


@measures("storm of 8,192 joins")
def full_port(bench: Bench) -> None:
    """4,096 connections fill the control port. A join is repeated only if its connection was closed."""
    runs = []
    for _ in range(2 * bench.runs):
        with Cluster(bench, 1, PLAINTEXT) as cluster:
            runs.append(cluster.add_ranks(8192))
    seconds, cpu = [run["join_seconds"] for run in runs], [run["server_cpu"] for run in runs]
    bench.table.time("storm of 8,192 joins, slowest run", [max(seconds)], "s",
                     f"{len(runs)} runs, 4,096 connections, plain; server CPU {min(cpu):.2f} to {max(cpu):.2f} s",
                     Floor("best run", min(seconds)), at_most=1.5)
    bench.table.value("storm of 8,192 joins, repeated joins", [max(run["tries"] for run in runs) - 8192], "calls",
                      "the most of any run", at_most=82)
