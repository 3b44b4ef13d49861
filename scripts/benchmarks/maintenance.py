"""Planned downtime under the I/O of libdaos, with upstream's engine. Upstream's server stops and starts the ranks."""
import filecmp
import os
import signal
import sys
import time
from collections.abc import Callable
from pathlib import Path

from .bench import OURS, Bench, Side, measures
from .cluster import Cluster, Host
from .load import Load, under_load
from .process import BenchError, wait_until

DOWN_S = 120
FILE_BYTES = 8 << 20
SYNC_COMMIT = {"DAOS_DTX_BATCHED_ULT_MAX": "0"}


def ranks_joined(cluster: Cluster) -> bool:
    members = cluster.response("system", "query").get("members") or []
    return [member["state"] for member in members] == ["joined"] * len(cluster.hosts)


def rank_of(cluster: Cluster, host: Host) -> str:
    members = cluster.response("system", "query")["members"]
    return next(str(member["rank"]) for member in members if member["addr"] == host.address)


def reboot(cluster: Cluster) -> None:
    host = cluster.leader()
    if cluster.side.name == OURS:
        cluster.dmg("system", "maintenance", "enter", host.address)
    else:
        cluster.dmg("system", "stop", "--ranks", rank_of(cluster, host))
    host.stop(signal.SIGKILL)
    time.sleep(DOWN_S)
    host.start()
    if cluster.side.name == OURS:
        cluster.dmg("system", "maintenance", "exit", host.address)
    wait_until(180, "all ranks have joined", lambda: ranks_joined(cluster), 1)


def restart_all(cluster: Cluster) -> None:
    if cluster.side.name == OURS:
        cluster.dmg("system", "rolling-restart")
        return
    for rank in map(str, range(len(cluster.hosts))):
        cluster.dmg("system", "stop", "--ranks", rank)
        cluster.dmg("system", "start", "--ranks", rank)
        wait_until(180, "all ranks have joined", lambda: ranks_joined(cluster), 1)


def is_lost(load: Load, original: Path) -> bool:
    copy = original.with_name("copy")
    try:
        load.daos("filesystem", "copy", "--src", f"daos://bench/single/{original.name}", "--dst", str(copy))
    except BenchError:
        return True
    return not filecmp.cmp(original, copy, shallow=False)


def finish(load: Load) -> dict[str, float]:
    """A client that hangs behind upstream's server is a result. It has no figures."""
    try:
        seen = load.stop()
    except BenchError as error:
        if load.cluster.side.name == OURS:
            raise
        print(f"# {error}", file=sys.stderr)
        load.client.kill()
        return {}
    return {**seen, "failed": seen["io_failures"] + seen["io_wrong_values"]}


def observe(bench: Bench, side: Side, peer: Path, work: Callable[[Cluster], None],
            engine_env: dict[str, str]) -> dict[str, float]:
    with under_load(bench, side, peer, engine_env=engine_env) as load:
        original = load.cluster.dir / "original"
        original.write_bytes(os.urandom(FILE_BYTES))
        load.daos("container", "create", "--type=POSIX", "--properties=rd_fac:0", "--file-oclass=SX", "bench", "single")
        load.daos("filesystem", "copy", "--src", str(original), "--dst", "daos://bench/single")
        work(load.cluster)
        seen = finish(load)
        # Each exclusion and each rebuild raises the version of the pool map, which starts at 1.
        seen["map_changes"] = load.cluster.response("pool", "query", "--health-only", "bench")["version"] - 1
        seen["lost"] = is_lost(load, original)
        return seen


def measure(bench: Bench, name: str, work: Callable[[Cluster], None]) -> None:
    if bench.peer is None:
        print(f"# {name}: needs --peer, for its engine and libdaos", file=sys.stderr)
        return
    ours, theirs = (observe(bench, side, bench.peer.bin, work, {}) for side in bench.sides)
    synchronous = observe(bench, bench.ours, bench.peer.bin, work, SYNC_COMMIT)
    rows = [("failed", "failed I/O", f"of {ours['io_operations']:,.0f} puts and verified gets; one run"),
            ("io_stale_reads", "stale reads", "gets that missed an acknowledged put, which a later get saw"),
            ("map_changes", "exclusions and rebuilds", "changes of the pool map"),
            ("lost", "lost files", "one file in a container with rd_fac:0")]
    for key, row, how in rows:
        bench.table.value(f"{name}, {row}", [ours[key]], "count", how, at_most=0,
                          upstream=[theirs[key]] if key in theirs else [])
    bench.table.value(f"{name}, synchronous commits, failed or stale I/O",
                      [synchronous["failed"] + synchronous["io_stale_reads"]], "count",
                      f"of {synchronous['io_operations']:,.0f}; engines with DAOS_DTX_BATCHED_ULT_MAX=0", at_most=0)
    bench.table.value(f"{name}, longest stall", [ours["io_longest"]], "s", "of libdaos, with its default timeout",
                      upstream=[theirs["io_longest"]] if "io_longest" in theirs else [])


@measures("host in maintenance")
def host_in_maintenance(bench: Bench) -> None:
    measure(bench, "host in maintenance", reboot)


@measures("rolling restart")
def rolling_restart(bench: Bench) -> None:
    measure(bench, "rolling restart", restart_all)
