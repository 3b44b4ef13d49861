"""A crash of the leader's server under the I/O of libdaos, with upstream's engine behind either server."""
import os
import signal
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

from .agent import Agent
from .bench import OURS, Bench, Side, measures
from .cluster import Cluster
from .process import BenchError, figures, output, wait_until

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
    with ExitStack() as stack:
        cluster = stack.enter_context(Cluster(bench, 3, side=side, upstream_engine=True))
        cluster.dmg("pool", "create", "--scm-size=512MB", "--properties=rd_fac:1", "bench")
        agent = Agent(cluster, side)
        stack.callback(agent.stop)
        agent.restart()
        env = {"DAOS_AGENT_DRPC_DIR": str(agent.dir), "D_LOG_FILE": str(agent.dir / "client.log")}
        output([peer / "daos", "container", "create", "bench", "values"], env)
        library = os.environ.get("LIBDAOS", str(peer.parent / "lib64/libdaos.so.2"))
        load = stack.enter_context(subprocess.Popen([bench.tool("libdaos_load"), library, "bench", "values"],
                                                    stdout=subprocess.PIPE, text=True, env={**os.environ, **env}))
        stack.callback(load.kill)
        if load.stdout is None or load.stdout.readline() != "running\n":
            raise BenchError("libdaos_load did not start")
        crash_leader(cluster)
        load.terminate()
        try:
            text = load.communicate(timeout=300)[0]
        except subprocess.TimeoutExpired:
            raise BenchError(f"I/O does not continue behind {side.name} daos_server") from None
    return figures(text)


@measures("server crash")
def server_crash(bench: Bench) -> None:
    if bench.peer is None:
        print("# server crash: needs --peer, for its engine and libdaos", file=sys.stderr)
        return
    ours, theirs = (crash_under_load(bench, side, bench.peer.bin) for side in bench.sides)
    bench.table.value("server crash, failed I/O", [ours["io_failures"] + ours["io_wrong_values"]], "count",
                      f"of {ours['io_operations']:,.0f} puts and verified gets of libdaos; one run", at_most=0,
                      upstream=[theirs["io_failures"] + theirs["io_wrong_values"]])
    bench.table.time("server crash, longest stall", [ours["io_longest"]], "s",
                     f"SIGSEGV on the leader's host; upstream's server is restarted after {RESTART_S} s; one run",
                     bench.floors.process, upstream=[theirs["io_longest"]], lead=30)
