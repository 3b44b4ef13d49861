"""What a long list of revoked certificates costs an ordinary command."""
import secrets
import statistics
import tempfile

from .bench import Bench, measures
from .cluster import Cluster
from .process import accounted
from .table import Floor, samples

REVOKED = 10_000
KEY = "ec:P-256"  # the quickest handshake hides the least
NAME = f"dmg system query, {REVOKED:,} revoked"


@measures(f"{NAME}, first", f"{NAME}, repeated")
def revoked(bench: Bench) -> None:
    """Two equal systems are asked in turns, so that a change of the machine's load affects both."""
    with Cluster(bench, 3, KEY) as without, Cluster(bench, 3, KEY) as loaded:
        loaded.dmg("system", "revoke", *(secrets.token_hex(20) for _ in range(REVOKED)))
        sides = [("without", without), ("with", loaded)]
        for call in ("first", "repeated"):
            wall = samples()
            for _ in range(40 * bench.runs):
                sides.reverse()
                for side, cluster in sides:
                    with tempfile.TemporaryDirectory(dir=bench.scratch) as empty:
                        cache = f"{empty}/dmg" if call == "first" else f"{cluster.dir}/dmg"
                        usage = accounted(bench.build, 1, cluster.dmg_argv("system", "query"),
                                          {"DMG_SESSION_CACHE": cache})[0]
                    wall[side].append(usage.wall_ms)
            bench.table.time(f"{NAME}, {call}", wall["with"], "ms", "whole process, three replicas, P-256",
                             Floor("with none", statistics.median(wall["without"]) / 1000), at_most=1.1)
