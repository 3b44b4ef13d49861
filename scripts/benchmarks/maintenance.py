"""Power failures and planned downtime under the I/O of libdfs, with upstream's engine."""
import functools
import os
import signal
import statistics
import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from .bench import OURS, Bench, Side, measures
from .cluster import Host
from .process import BenchError, seconds_of, wait_until
from .table import Floor, samples
from .two_pools import CODED, CODED_IN_PARTS, PLAIN, REPLICATED, Container, System, member_of, rank_of, two_pools

QUIET_S = 10
LATE_S = (90, 180)
OFF_S = 120
DEFAULT_CRT_TIMEOUT_S = 60
SECOND_FAILURE_S = 50  # after the host went off; its death is known by then
NEW_CLIENT_S = 5  # one that begins later may meet the second failure
AGGREGATION_S = 60  # wrong parity shows only after aggregation has passed
REDUNDANT = (REPLICATED, CODED)

Figures = dict[str, float]
Runs = dict[str, list[float]]


def sleep_until(moment: float) -> None:
    time.sleep(max(0, moment - time.monotonic()))


def rebuild_seconds(system: System, host: Host) -> float:
    """From the failure of a host until the pool `far` has its redundancy back."""
    rank = rank_of(host)
    host.stop(signal.SIGKILL)
    return seconds_of(lambda: system.far.await_rebuild(rank, excluded=True))


def map_changes(system: System) -> int:
    return system.near.map_changes() + system.far.map_changes()


def fail_power(system: System) -> Figures:
    hosts = system.cluster.hosts
    for host in hosts:
        os.kill(host.pid, signal.SIGKILL)
    for host in hosts:
        host.stop(signal.SIGKILL)
    time.sleep(QUIET_S)
    for host in hosts[:-len(LATE_S)]:
        host.start()
    begin = time.monotonic()
    for host, late_s in zip(hosts[-len(LATE_S):], LATE_S):
        sleep_until(begin + late_s)
        host.start()
    system.cluster.settle()
    return {**system.verify_all(), "map_changes": map_changes(system)}


def switch_off(system: System, option: str) -> Figures:
    """Host 6 is off, and host 5 fails meanwhile."""
    cluster, near, far = system
    ours = cluster.side.name == OURS
    host = cluster.hosts[5]
    rank = rank_of(host)
    begin = time.monotonic()
    if ours:
        cluster.dmg("system", "maintenance", "enter", host.address, option)
    host.stop(signal.SIGKILL)
    off = time.monotonic()
    sleep_until(off + SECOND_FAILURE_S)
    rebuild_s = rebuild_seconds(system, cluster.hosts[4])
    rebuilt = time.monotonic()
    sleep_until(off + OFF_S)
    back = time.monotonic()
    host.start()
    if ours:
        cluster.dmg("system", "maintenance", "exit", host.address)
    else:
        near.await_rebuild(rank, excluded=True)
        wait_until(180, "the rank has joined", lambda: bool(member_of(host)["state"] == "joined"), 1)
        cluster.dmg("pool", "reintegrate", near.label, f"--ranks={rank}")
        near.await_rebuild(rank, excluded=False)
    end = time.monotonic()
    seen = {"rebuild_s": rebuild_s, "off_s": back - off, "map_changes": near.map_changes(), "copies": near.copies()}
    return {**seen, **system.verify_all(), "stall_s": near.longest(begin, end),
            "new_client_s": max(call.seconds for call in near.connects),
            "far_new_client_s": max(call.seconds for call in far.connects
                                    if begin <= call.begin < off + SECOND_FAILURE_S - NEW_CLIENT_S),
            "quiet_stall_s": far.longest(begin - QUIET_S, begin),
            # The second failure stalls its pool with or without maintenance, also a call that has just begun.
            "far_stall_s": max(far.longest(begin, off + SECOND_FAILURE_S - 1), far.longest(rebuilt, end))}


def fail_alone(system: System) -> Figures:
    return {"rebuild_s": rebuild_seconds(system, system.cluster.hosts[4]), **system.verify_all()}


def restart_held(system: System) -> Figures:
    seconds = seconds_of(lambda: system.cluster.dmg("system", "rolling-restart"))
    return {**system.verify_all(), "map_changes": map_changes(system), "restart_s": seconds}


def restart_degraded(system: System) -> Figures:
    """Starts under partial overwrites, and follows the refusal's advice."""
    command = ("system", "rolling-restart", "--degrade")
    try:
        system.cluster.dmg(*command)
    except BenchError as refusal:
        if "parts of erasure-coded stripes" not in str(refusal):
            raise
    else:
        raise BenchError("the rolling restart did not refuse under partial overwrites")
    system.near.stop_updates()
    system.far.stop_updates()
    seconds = seconds_of(lambda: system.cluster.dmg(*command))
    host = system.cluster.hosts[0]  # in both pools
    rank = rank_of(host)
    rebuild_seconds(system, host)
    system.near.await_rebuild(rank, excluded=True)
    return {**system.verify_all(), "restart_s": seconds}


def observe(bench: Bench, side: Side, peer: Path, work: Callable[[System], Figures], near: Sequence[Container],
            far: Sequence[Container] = REDUNDANT, crt_timeout_s: int = 10) -> Runs:
    """Each run gets a new system, and prints all its figures."""
    runs = samples()
    for _ in range(bench.few_runs):
        with two_pools(bench, side, peer, near, far, crt_timeout_s) as system:
            time.sleep(QUIET_S)
            seen = {**work(system), "load": os.getloadavg()[1]}
        print(f"# {side.name}:", ", ".join(f"{key} {value:.5g}" for key, value in seen.items()), flush=True)
        for key, value in seen.items():
            runs[key].append(value)
    return runs


def scenario(name: str) -> Callable[[Callable[[Bench, Side, str], None]], None]:
    """Registers a measurement that needs the peer."""
    def register(measure: Callable[[Bench, Side, str], None]) -> None:
        @measures(name)
        def with_peer(bench: Bench) -> None:
            if bench.peer is None:
                print(f"# {name}: needs --peer, for its engine and libdfs", file=sys.stderr)
            else:
                measure(bench, bench.peer, name)

    return register


def expect_none(bench: Bench, name: str, runs: Runs, *keys: str) -> None:
    """These rows are sums, because a median would hide one bad run."""
    rows = {"wrong": "wrong blocks", "failed": "failed I/O", "map_changes": "exclusions and rebuilds"}
    for key in keys:
        bench.table.value(f"{name}, {rows[key]}", [sum(runs[key])], "count",
                          f"in all runs, with {sum(runs['ok']):,.0f} reads and writes", at_most=0)


@functools.cache
def usual_rebuild(bench: Bench, peer: Side) -> Floor:
    runs = observe(bench, bench.ours, peer.bin, fail_alone, REDUNDANT, crt_timeout_s=DEFAULT_CRT_TIMEOUT_S)
    return Floor("without maintenance", statistics.median(runs["rebuild_s"]))


def report_other_pool(bench: Bench, peer: Side, name: str, runs: Runs) -> None:
    bench.table.time(f"{name}, other pool, longest stall", runs["far_stall_s"], "s",
                     f"{max(runs['quiet_stall_s']):.2f} s before the maintenance", Floor("second", 1), at_most=1)
    bench.table.time(f"{name}, other pool, rebuild", runs["rebuild_s"], "s", "from the failure of one of its hosts",
                     usual_rebuild(bench, peer), at_most=1.2)


@scenario("power failure")
def power_failure(bench: Bench, peer: Side, name: str) -> None:
    runs = observe(bench, bench.ours, peer.bin, fail_power, (*REDUNDANT, PLAIN))
    expect_none(bench, name, runs, "wrong", "map_changes")


@scenario("host off, degraded")
def host_off_degraded(bench: Bench, peer: Side, name: str) -> None:
    ours, theirs = (observe(bench, side, peer.bin, lambda system: switch_off(system, "--degrade"), REDUNDANT,
                            crt_timeout_s=DEFAULT_CRT_TIMEOUT_S) for side in bench.sides)
    expect_none(bench, name, ours, "wrong", "failed")
    for key, row, lead in (("stall_s", "longest stall", 10), ("new_client_s", "slowest new client", 1)):
        bench.table.time(f"{name}, {row}", ours[key], "s", "upstream: unannounced, then pool reintegrate",
                         bench.floors.process, upstream=theirs[key], lead=lead)
    bench.table.value(f"{name}, copies of the rank's data", ours["copies"], "count", "rebuilds that moved data",
                      at_most=1, upstream=theirs["copies"])
    report_other_pool(bench, peer, name, ours)


@scenario("host off, held")
def host_off_held(bench: Bench, peer: Side, name: str) -> None:
    # A real reboot would empty the ramdisk, so a hold needs --force.
    runs = observe(bench, bench.ours, peer.bin, lambda system: switch_off(system, "--force"), (*REDUNDANT, PLAIN),
                   crt_timeout_s=DEFAULT_CRT_TIMEOUT_S)
    expect_none(bench, name, runs, "wrong", "map_changes")
    bench.table.time(f"{name}, other pool, slowest new client", runs["far_new_client_s"], "s", "daos container query",
                     Floor("second", 1), at_most=2)
    report_other_pool(bench, peer, name, runs)


@scenario("rolling restart, held")
def rolling_restart_held(bench: Bench, peer: Side, name: str) -> None:
    runs = observe(bench, bench.ours, peer.bin, restart_held, (*REDUNDANT, PLAIN))
    expect_none(bench, name, runs, "wrong", "map_changes")


@scenario("rolling restart, degraded")
def rolling_restart_degraded(bench: Bench, peer: Side, name: str) -> None:
    containers = (REPLICATED, CODED_IN_PARTS)
    expect_none(bench, name, observe(bench, bench.ours, peer.bin, restart_degraded, containers, containers), "wrong")
