"""Planned work, health and lists at a site with many pools that is never quiet."""
import json
import os
import statistics
import time
from collections import Counter
from typing import Callable

from .bench import Bench, measures
from .process import BenchError, cpu_seconds, seconds_of
from .slow_site import Call, Site, repeated, run, slow_site
from .table import samples

HOSTS = int(os.environ.get("BUSY_HOSTS", 10))
POOLS = int(os.environ.get("BUSY_POOLS", 500))
DELAY_MS = int(os.environ.get("BUSY_DELAY_MS", 50))
GROWTH = 10  # from the smaller size to POOLS
POOL_QUERY = 223
HEALTH_CALLS_PER_RUN = 20

WORK, HEALTH, LIST, CPU = (f"busy site, {part}" for part in ("work", "health", "pool list", "CPU"))
HOLD = "hold and exit"


def maintain(site: Site, *options: str) -> None:
    site.dmg("system", "maintenance", "enter", site.maintained.address, *options)
    site.dmg("system", "maintenance", "exit", site.maintained.address)


def ok_to_stop(site: Site) -> None:
    """For a host with pools the answer is no, because the embedded engine keeps one copy, and for no other reason."""
    reply = run(site.cluster.dmg_argv("-j", "system", "ok-to-stop", site.maintained.address), statuses=(0, 1))
    reasons = (json.loads(reply)["response"] or {}).get("reasons") or []
    others = [reason for reason in reasons if reason["id"] != "STOP_POOL_REDUNDANCY"]
    if others or bool(reasons) != bool(site.pools_of(site.maintained)):
        raise BenchError(f"system ok-to-stop: {others[0] if others else ' '.join(reply.split())}")


def rolling_restart(site: Site) -> None:
    hosts = [site.cluster.leader(), site.maintained]
    engines = {host.engine_pid() for host in hosts}
    site.dmg("system", "rolling-restart", "--ranks", ",".join(str(site.ranks[host]) for host in hosts))
    if engines & {host.engine_pid() for host in hosts}:
        raise BenchError("the rolling restart has left an engine running")


PLANNED_WORK: dict[str, Callable[[Site], object]] = {
    HOLD: lambda site: maintain(site, "--allow-unavailable"),  # the embedded engine keeps one copy
    "drain and exit": lambda site: maintain(site, "--drain"),
    "rolling restart": rolling_restart,
    "reexec": lambda site: run([site.cluster.server, "reexec", "-o", site.cluster.leader().config]),
}
# With the number of runs that make one sample of the CPU time.
SHORT_WORK: dict[str, tuple[Callable[[Site], object], int]] = {
    "health": (lambda site: site.dmg("system", "health"), 20),
    "ok-to-stop": (ok_to_stop, 3),
    "pool list": (lambda site: site.dmg("pool", "list"), 3),
    "job": (Site.job, 10),
}


def leader_cpu_ms(site: Site, work: Callable[[Site], object], count: int) -> float:
    """If the leadership moves, the old and the new leader both count for the whole time."""
    leader = site.cluster.leader()
    before = {host: cpu_seconds(host.pid) for host in site.cluster.replicas}
    for _ in range(count):
        work(site)
    spent = {host: cpu_seconds(host.pid) - seconds for host, seconds in before.items()}
    return sum(spent[host] for host in {leader, site.cluster.leader()}) * 1e3 / count


def cpu_costs(bench: Bench, site: Site) -> dict[str, float]:
    """Without the job loops, whose cost would hide that of the work. Work that fails has no entry."""
    costs = {}
    for name, (work, count) in {**SHORT_WORK, **{name: (work, 1) for name, work in PLANNED_WORK.items()}}.items():
        if bench.table.wants(f"{CPU}, {name}"):
            begin = time.monotonic()
            try:
                costs[name] = leader_cpu_ms(site, work, count)
                site.say(f"{name} without jobs: {(time.monotonic() - begin) / count:.2f} s, CPU {costs[name]:.1f} ms")
            except BenchError as error:
                site.say(f"FAILED: {error}")
                site.end_maintenance()
    return costs


def report_cpu(bench: Bench, small: dict[str, float], large: dict[str, float]) -> None:
    for name in (*SHORT_WORK, *PLANNED_WORK):
        row, sizes = f"{CPU}, {name}", f"{POOLS // GROWTH} to {POOLS} pools"
        if name in small and name in large:
            bench.table.value(row, [large[name] / small[name]], "ratio",
                              f"the leader, {sizes}: {small[name]:.1f} to {large[name]:.1f} ms", at_most=12)
        else:
            bench.table.value(row, [float("inf")], "ratio", "the work has failed", at_most=12)


def check_health(bench: Bench, site: Site) -> None:
    total = HEALTH_CALLS_PER_RUN * bench.runs
    stops: list[bool] = []

    def not_ok() -> int:
        failures = 0
        for _ in range(total):
            failures += not site.succeeds(lambda: site.dmg("system", "health"))
            time.sleep(0.05)  # spreads the calls over many jobs
        return failures

    bench.table.value(f"{HEALTH} not OK", [not_ok()], "count", f"of {total} calls", at_most=0)
    with repeated(lambda: stops.append(site.succeeds(lambda: ok_to_stop(site)))):
        beside = not_ok()
    bench.table.value(f"{HEALTH} not OK beside ok-to-stop", [beside], "count",
                      f"of {total} calls; {sum(stops)} of {len(stops)} ok-to-stop were right", at_most=0)


def count_list_queries(bench: Bench, site: Site) -> None:
    queries, seconds, listed = [], [], []
    for _ in range(bench.runs):
        with site.recorded_calls() as calls:
            seconds.append(seconds_of(lambda: listed.append(site.succeeds(lambda: site.dmg("pool", "list")))))
        queries.append(sum(call.method == POOL_QUERY for call in calls))
    bench.table.value(f"{LIST}, failures", [listed.count(False)], "count", f"of {bench.runs} lists", at_most=0)
    bench.table.value(f"{LIST}, queries for each pool", [round(count / POOLS, 1) for count in queries], "count",
                      f"{statistics.median(queries):.0f} in {statistics.median(seconds):.1f} s, with background calls",
                      at_most=1)


def report_hold_calls(bench: Bench, site: Site, holds: list[list[Call]]) -> None:
    pools = site.pools_of(site.maintained)
    methods = Counter(call.method for calls in holds for call in calls)
    shares = ", ".join(f"{method}: {count / len(holds) / pools:.1f}" for method, count in methods.most_common(4))
    bench.table.value(f"{WORK}, {HOLD}, calls for each pool", [len(calls) / pools for calls in holds] or [float("inf")],
                      "count", f"of the host's {pools}, with background calls; by method {shares}", at_most=15)


def do_planned_work(bench: Bench, site: Site) -> None:
    wanted = {name: work for name, work in PLANNED_WORK.items() if bench.table.wants(f"{WORK}, {name}")}
    seconds, holds = samples(), []
    for number in range(1, bench.runs + 1):
        for name, work in wanted.items():
            if name == HOLD:
                site.succeeds(lambda: site.dmg("system", "health"))  # a new leader reads each pool once
            begin = time.monotonic()
            with site.recorded_calls() as calls:
                succeeded = site.succeeds(lambda: work(site))
            if not succeeded:
                site.end_maintenance()
                continue
            seconds[name].append(time.monotonic() - begin)
            site.say(f"{name}, run {number}: {seconds[name][-1]:.1f} s, {len(calls)} calls")
            if name == HOLD:
                holds.append(calls)
    for name in wanted:
        took = f", in {statistics.median(seconds[name]):.1f} s" if seconds[name] else ""
        bench.table.value(f"{WORK}, {name}, successes", [len(seconds[name])], "count", f"of {bench.runs}{took}",
                          at_least=bench.runs)
    if HOLD in wanted:
        report_hold_calls(bench, site, holds)
    if HOLD in wanted and "reexec" in wanted:
        with site.recorded_calls() as calls:
            succeeded = site.succeeds(lambda: wanted[HOLD](site))
        bench.table.value(f"{WORK}, {HOLD}, calls for each pool, new leader",
                          [len(calls) / site.pools_of(site.maintained) if succeeded else float("inf")], "count",
                          "right after a reexec, with the first look at every pool of the system")


@measures(WORK, HEALTH, LIST, CPU)
def busy_site(bench: Bench) -> None:
    with slow_site(bench, HOSTS, DELAY_MS) as site:
        site.say(f"{HOSTS} hosts, {DELAY_MS} ms added to each call")
        if bench.table.wants(CPU):
            site.grow(POOLS // GROWTH)
            small = cpu_costs(bench, site)
            site.grow(POOLS)
            report_cpu(bench, small, cpu_costs(bench, site))
        else:
            site.grow(POOLS)
        site.job_commands.clear()
        with site.jobs():
            for row, measure in (HEALTH, check_health), (LIST, count_list_queries), (WORK, do_planned_work):
                if bench.table.wants(row):
                    measure(bench, site)
        bench.table.value(f"{WORK}, failed job commands", [site.job_commands.count(False)], "count",
                          f"of {len(site.job_commands):,} creations and destructions", at_most=0)
