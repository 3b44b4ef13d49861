"""daos_server reexec on all three hosts in turn, under load."""
import subprocess

from .bench import Bench, measures
from .cluster import Cluster
from .floors import ELECTION_TIMEOUT
from .process import Argv, BenchError, figures, output, seconds_of


def upgrade_under_load(bench: Bench, cluster: Cluster) -> dict[str, float]:
    """The figures of steady_load, and the longest command."""
    argv: Argv = [bench.tool("steady_load"), cluster.kv_config, "bench", "values", cluster.control]
    with subprocess.Popen(argv, stdout=subprocess.PIPE, text=True) as load:
        try:
            if load.stdout is None or load.stdout.readline() != "running\n":
                raise BenchError("steady_load did not start")
            leader = cluster.leader()
            seconds = [seconds_of(lambda: output([cluster.server, "reexec", "-o", host.config]))
                       for host in sorted(cluster.hosts, key=lambda one: one is not leader)]
        finally:
            load.terminate()
        return {**figures(load.communicate()[0]), "command": max(seconds)}


@measures("reexec")
def rolling_reexec(bench: Bench) -> None:
    with Cluster(bench, 3) as cluster:
        cluster.dmg("pool", "create", "--scm-size=256MiB", "bench")
        output([bench.ours.bin / "daos_kv", "-o", cluster.kv_config, "cont", "create", "bench", "values"])
        engines = [host.engine_pid() for host in cluster.hosts]
        runs = [upgrade_under_load(bench, cluster) for _ in range(bench.runs)]
        if engines != [host.engine_pid() for host in cluster.hosts]:
            raise BenchError("an engine was restarted")

    def total(name: str) -> float:
        return sum(run[name] for run in runs)

    table = bench.table
    table.value("reexec of 3 hosts, failed I/O", [total("io_failures")], "count",
                f"of {total('io_operations'):,.0f} puts, gets and connects; TLS, the leader first", at_most=0)
    table.value("reexec of 3 hosts, failed control requests", [total("control_failures")], "count",
                f"of {total('control_operations'):,.0f} attribute writes and reads", at_most=0)
    table.time("reexec of 3 hosts, longest control request", [max(run["control_longest"] for run in runs)], "s",
               "worst of all runs", ELECTION_TIMEOUT, at_most=1)
    table.time("reexec, the command", [run["command"] for run in runs], "s", "slowest of the three hosts",
               ELECTION_TIMEOUT)
