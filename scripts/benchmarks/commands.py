"""dmg as a whole process."""
import statistics
import tempfile
from typing import Optional, Sequence

from .bench import OURS, UPSTREAM, Bench, measures
from .cluster import PLAINTEXT, QUICK_JOINS, Cluster, on_all_sides
from .process import accounted
from .table import Floor, samples


def compare(bench: Bench, name: str, clusters: Sequence[Cluster], args: Sequence[str], floor: Floor, *,
            first: bool = False, lead: Optional[float] = None, peak_mib: Optional[float] = None) -> None:
    """Runs a command on each side in turn. A first call finds nothing cached."""
    if not bench.table.wants(name):
        return
    wall, cpu, peak = samples(), samples(), samples()
    for cluster in clusters:
        cluster.dmg(*args)
    for _ in range(6 * bench.runs):
        for cluster in clusters:
            with tempfile.TemporaryDirectory(dir=bench.scratch) as empty:
                env = {"DMG_SESSION_CACHE": f"{empty}/dmg"} if first else {}
                usage = accounted(bench.build, 1, cluster.dmg_argv(*args), env)[0]
            wall[cluster.side.name].append(usage.wall_ms)
            cpu[cluster.side.name].append(usage.cpu_ms)
            peak[cluster.side.name].append(usage.peak_mib)
    bench.table.time(name, wall[OURS], "ms", f"whole process; its CPU time is {statistics.median(cpu[OURS]):.1f}",
                     floor, upstream=wall[UPSTREAM], lead=lead)
    if peak_mib is not None:
        bench.table.value(f"{name}, peak memory", peak[OURS], "MiB", "ru_maxrss", at_most=peak_mib,
                          upstream=peak[UPSTREAM])


@measures("dmg version")
def version(bench: Bench) -> None:
    wall, peak = samples(), samples()
    for _ in range(bench.runs):
        for side in bench.sides:
            for usage in accounted(bench.build, 10, [side.bin / "dmg", "version"]):
                wall[side.name].append(usage.wall_ms)
                peak[side.name].append(usage.peak_mib)
    bench.table.time("dmg version", wall[OURS], "ms", "whole process", bench.floors.process, upstream=wall[UPSTREAM])
    bench.table.value("dmg version, peak memory", peak[OURS], "MiB", "ru_maxrss", at_most=5, upstream=peak[UPSTREAM])


@measures("dmg system query, TLS, RSA-3072", "dmg storage scan, TLS", "dmg system query, TLS, 2,051 ranks")
def with_rsa(bench: Bench) -> None:
    query, floor = ["system", "query"], bench.floors.signature
    with on_all_sides(bench, 3) as clusters:
        compare(bench, "dmg system query, TLS, RSA-3072, first", clusters, query, floor, first=True, lead=3)
        compare(bench, "dmg system query, TLS, RSA-3072, repeated", clusters, query, floor, lead=6, peak_mib=9)
        compare(bench, "dmg storage scan, TLS, first", clusters, ["storage", "scan"], floor, first=True)
        compare(bench, "dmg storage scan, TLS, repeated", clusters, ["storage", "scan"], floor, lead=5)
        if bench.table.wants("dmg system query, TLS, 2,051 ranks"):
            for cluster in clusters:
                cluster.add_ranks(2048, *QUICK_JOINS)
            compare(bench, "dmg system query, TLS, 2,051 ranks, repeated", clusters, query, floor, lead=10)


@measures("dmg system query, TLS, P-256")
def with_ecdsa(bench: Bench) -> None:
    """Upstream's programs take RSA keys only."""
    with Cluster(bench, 3, "ec:P-256") as cluster:
        compare(bench, "dmg system query, TLS, P-256, first", [cluster], ["system", "query"], bench.floors.process,
                first=True)


@measures("dmg system query, 2,049 members", "dmg system query -v, 2,049 members", "dmg system query -j, 2,049 members")
def output_formats(bench: Bench) -> None:
    with on_all_sides(bench, 1, PLAINTEXT) as clusters:
        for cluster in clusters:
            cluster.add_ranks(2048, *QUICK_JOINS)
        for options in map(str.split, ("", "-v", "-j")):
            compare(bench, " ".join(["dmg system query", *options]) + ", 2,049 members", clusters,
                    ["system", "query", *options], bench.floors.process, peak_mib=12)
