"""Three replicas, one of which is dead or hangs."""
import signal
import statistics
import subprocess

from .bench import OURS, UPSTREAM, Bench, measures
from .cluster import PLAINTEXT, Cluster, on_all_sides
from .floors import ELECTION_TIMEOUT
from .process import seconds_of, wait_until
from .table import Floor, samples

WITHOUT_FOLLOWER = (("system", "query"), ("system", "set-attr", "bench:1"), ("system", "get-attr"),
                    ("pool", "list"), ("system", "leader-query"), ("system", "replica", "list"))


@measures("leader killed until the next join")
def join_after_kill(bench: Bench) -> None:
    seconds = []
    with Cluster(bench, 3, PLAINTEXT) as cluster:
        cluster.storm("join", "--hosts", "1", "--engines", "1")
        for _ in range(2 * bench.runs):
            leader = cluster.leader()
            leader.stop(signal.SIGKILL)
            seconds.append(seconds_of(lambda: cluster.storm("rejoin", "--engines", "1", "--try-ms", "1000",
                                                            "--pause-ms", "100")))
            leader.start()
            cluster.settle()
    bench.table.time("leader killed until the next join", seconds, "s", "kill -9; one host tries every 0.1 s",
                     ELECTION_TIMEOUT, at_most=2.5)


def write(cluster: Cluster) -> None:
    """Repeats the command, as an administrator would, if it gives up."""
    wait_until(300, "a write succeeds", lambda: subprocess.run(cluster.dmg_argv("system", "set-attr", "bench:1"),
                                                               capture_output=True, check=False).returncode == 0)


@measures("first write after")
def write_after_loss(bench: Bench) -> None:
    killed, stopped = samples(), samples()
    with on_all_sides(bench, 3) as clusters:
        for _ in range(bench.runs):
            for cluster in clusters:
                write(cluster)
                leader = cluster.leader()
                with leader.hung():
                    stopped[cluster.side.name].append(seconds_of(lambda: write(cluster)))
                cluster.settle()
                write(cluster)
                leader = cluster.leader()
                leader.stop(signal.SIGKILL)
                killed[cluster.side.name].append(seconds_of(lambda: write(cluster)))
                leader.start()
                cluster.settle()
    bench.table.time("first write after kill -9 of the leader", killed[OURS], "s", "dmg system set-attr, TLS",
                     ELECTION_TIMEOUT, upstream=killed[UPSTREAM])
    bench.table.time("first write after SIGSTOP of the leader", stopped[OURS], "s", "the same",
                     Floor("after kill -9", statistics.median(killed[OURS])), at_most=1.5, upstream=stopped[UPSTREAM])


def worst_delay(cluster: Cluster, args: tuple[str, ...]) -> float:
    def run() -> float:
        return seconds_of(lambda: cluster.dmg(*args))

    healthy, worst = statistics.median(run() for _ in range(5)), 1e-3
    leader = cluster.leader()
    for follower in (host for host in cluster.hosts if host is not leader):
        with follower.hung():
            worst = max(worst, run() - healthy, run() - healthy)
        cluster.settle()
    return worst


@measures("delay by a hung follower")
def hung_follower(bench: Bench) -> None:
    with on_all_sides(bench, 3) as clusters:
        for args in WITHOUT_FOLLOWER:
            added = samples()
            for _ in range(bench.few_runs):
                # Upstream's dmg can fail a write while a follower hangs, and takes 20 s for a query.
                for cluster in clusters if args == WITHOUT_FOLLOWER[0] else clusters[:1]:
                    added[cluster.side.name].append(worst_delay(cluster, args))
            bench.table.time(f"delay by a hung follower, {' '.join(args[:3]).split(' bench')[0]}", added[OURS],
                             "s", "worst of two calls with each follower under SIGSTOP", ELECTION_TIMEOUT, at_most=0.3,
                             upstream=added[UPSTREAM])
