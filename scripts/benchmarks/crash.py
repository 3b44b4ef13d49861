"""A crash of the leader's server under the I/O of libdaos, with upstream's engine behind either server."""
import os
import signal
import sys
import time
from pathlib import Path

from .bench import OURS, UPSTREAM, Bench, Side, measures
from .cluster import Cluster
from .load import under_load
from .process import BenchError, wait_until
from .table import samples

HOSTS = int(os.environ.get("CRASH_HOSTS", "3"))  # each of upstream's engines keeps a processor busy
RESTART_S = 10  # RestartSec of upstream's systemd unit
WATCH_S = 40  # longer than the engines take to exclude a dead rank


def crash_leader(cluster: Cluster) -> None:
    """Returns when the host serves again, and WATCH_S have passed."""
    host = cluster.leader()
    engine = host.engine_pid() if cluster.side.name == OURS else 0
    end = time.monotonic() + WATCH_S
    if cluster.side.name == OURS:
        os.kill(host.pid, signal.SIGSEGV)
        wait_until(60, "the server has recovered", lambda: host.logged("it recovered"))
    else:
        host.stop(signal.SIGSEGV)
        time.sleep(RESTART_S)
        host.start()
    time.sleep(max(0, end - time.monotonic()))
    if engine and engine != host.engine_pid():
        raise BenchError("the engine was restarted")


def crash_under_load(bench: Bench, side: Side, peer: Path) -> dict[str, float]:
    """The figures of libdaos_load."""
    with under_load(bench, side, peer, HOSTS) as load:
        crash_leader(load.cluster)
        return load.stop()


def failed(seen: dict[str, float]) -> float:
    return seen["io_failures"] + seen["io_wrong_values"] + seen["io_stale_reads"]


@measures("server crash")
def server_crash(bench: Bench) -> None:
    if bench.peer is None:
        print("# server crash: needs --peer, for its engine and libdaos", file=sys.stderr)
        return
    failures, stalls, operations = samples(), samples(), samples()
    for side in bench.sides * bench.few_runs:
        seen = crash_under_load(bench, side, bench.peer.bin)
        failures[side.name].append(failed(seen))
        stalls[side.name].append(seen["io_longest"])
        operations[side.name].append(seen["io_operations"])
    bench.table.value("server crash, failed I/O", [sum(failures[OURS])], "count",
                      f"of {sum(operations[OURS]):,.0f} puts and verified gets of libdaos in all runs; {HOSTS} hosts",
                      at_most=0, upstream=[sum(failures[UPSTREAM])])
    bench.table.time("server crash, longest stall", stalls[OURS], "s",
                     f"SIGSEGV on the leader's host; upstream's server is restarted after {RESTART_S} s",
                     bench.floors.process, upstream=stalls[UPSTREAM], lead=30)
