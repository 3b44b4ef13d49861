"""A crash of the leader's server under the I/O of libdaos, with upstream's engine behind either server."""
import os
import signal
import sys
import time
from pathlib import Path

from .bench import OURS, Bench, Side, measures
from .cluster import Cluster
from .load import under_load
from .process import BenchError, wait_until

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
    ours, theirs = (crash_under_load(bench, side, bench.peer.bin) for side in bench.sides)
    bench.table.value("server crash, failed I/O", [failed(ours)], "count",
                      f"of {ours['io_operations']:,.0f} puts and verified gets of libdaos; {HOSTS} hosts", at_most=0,
                      upstream=[failed(theirs)])
    bench.table.time("server crash, longest stall", [ours["io_longest"]], "s",
                     f"SIGSEGV on the leader's host; upstream's server is restarted after {RESTART_S} s; one run",
                     bench.floors.process, upstream=[theirs["io_longest"]], lead=30)
