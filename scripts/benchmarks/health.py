"""dmg system health, status and hosts in a large system; health while servers hang."""
import statistics
import subprocess
from contextlib import contextmanager
from typing import Iterator

from .bench import Bench, measures
from .cluster import RSA, Cluster
from .process import BenchError, accounted, idle_percent, seconds_of, wait_until
from .table import Floor, samples

# The real engines declare the simulated ranks dead, one after the other.
HEALTH = ["system", "health", "--ignore", "RANK_NOT_JOINED,SELF_HEAL_DISABLED,SERVER_UNCHECKED"]


@contextmanager
def mock_system(bench: Bench, key: str = RSA) -> Iterator[Cluster]:
    """Three real hosts, and 1,024 mock hosts with two ranks each."""
    with Cluster(bench, 3, key) as cluster:
        cluster.add_ranks(2048, "--window", "32")
        with subprocess.Popen(cluster.storm_argv("hosts"), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                              text=True) as mocks:
            try:
                if mocks.stdout is None or not mocks.stdout.readline().startswith("hosts_listening 1024 "):
                    raise BenchError("the mock hosts do not listen")
                yield cluster
            finally:
                mocks.terminate()


def await_all_facts(cluster: Cluster) -> None:
    refresh = ["system", "health", "--refresh", "--ignore", "RANK_NOT_JOINED,SELF_HEAL_DISABLED"]
    wait_until(120, "facts about all hosts", lambda: bool(cluster.response(*refresh)))


@measures("dmg system health, TLS, 2,051 ranks", "dmg system status, TLS, 2,051 ranks",
          "leader CPU, background health checks")
def large_system(bench: Bench) -> None:
    wall = samples()
    with mock_system(bench) as cluster:
        idle = idle_percent(cluster.leader().pid, 5)
        await_all_facts(cluster)
        for _ in range(6 * bench.runs):
            for args in (["system", "query"], HEALTH, ["system", "status"]):
                wall[args[1]].append(accounted(bench.build, 1, cluster.dmg_argv(*args))[0].wall_ms)
    bench.table.time("dmg system health, TLS, 2,051 ranks", wall["health"], "ms", "whole process; 1,024 mock hosts",
                     Floor("dmg system query", statistics.median(wall["query"]) / 1000), at_most=3)
    bench.table.time("dmg system status, TLS, 2,051 ranks", wall["status"], "ms", "whole process; 1,024 mock hosts",
                     Floor("dmg system health", statistics.median(wall["health"]) / 1000), at_most=2)
    bench.table.value("leader CPU, background health checks", [idle], "%", "1,024 mock hosts, RSA-3072")


@measures("dmg system hosts, TLS, 1,027 hosts")
def view_by_host(bench: Bench) -> None:
    wall = samples()
    # One process plays all hosts. With RSA, it could not finish their handshakes within dmg's timeout.
    with mock_system(bench, "ec:P-256") as cluster:
        await_all_facts(cluster)
        view = cluster.response("system", "hosts")["hosts"]
        if any(host["scm"] is None for host in view):
            raise BenchError("the space of a host is missing")
        usage = ["storage", "query", "usage", "-l", ",".join(host["address"] for host in view)]
        for _ in range(bench.runs):
            for name, args in (("usage", usage), ("all", ["system", "hosts"]), ("health", HEALTH),
                               ("one", ["system", "hosts", view[-1]["address"]])):
                wall[name].append(accounted(bench.build, 1, cluster.dmg_argv(*args))[0].wall_ms)
    bench.table.time("dmg system hosts, TLS, 1,027 hosts", wall["all"], "ms", "whole process; 1,024 mock hosts, P-256",
                     Floor("dmg storage query usage", statistics.median(wall["usage"]) / 1000), at_most=1.5)
    bench.table.time("dmg system hosts, TLS, 1,027 hosts, one named", wall["one"], "ms", "whole process",
                     Floor("dmg system health", statistics.median(wall["health"]) / 1000), at_most=2)


@measures("dmg system health, leader hangs", "dmg system health, all servers hang")
def hung_servers(bench: Bench) -> None:
    def check() -> None:
        if cluster.response("system", "health").get("status") == "OK":
            raise BenchError("the system was reported as healthy")

    with Cluster(bench, 3) as cluster:
        with cluster.leader().hung():
            leader = seconds_of(check)
        with cluster.hosts[0].hung(), cluster.hosts[1].hung(), cluster.hosts[2].hung():
            everything = seconds_of(check)
    for name, seconds in (("leader hangs", leader), ("all servers hang", everything)):
        bench.table.time(f"dmg system health, {name}", [seconds], "s", "SIGSTOP", Floor("election timeout", 1),
                         at_most=3)
