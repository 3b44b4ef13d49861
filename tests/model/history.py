"""What concurrent administrators were answered, and so what each pool may look like."""
import threading
from dataclasses import dataclass, field
from typing import Any, Optional

from cluster import Cluster, Result, Violation
from follower import envelope
from model import Registers

# An error with one of these causes has changed nothing. Any other error may have.
REFUSALS = ("label-in-use", "no-space")


def cause(result: Result) -> Optional[str]:
    return envelope(result).get("cause")


class LateRegisters(Registers):
    """A write that has failed may still take effect, also after later writes: a paused server can hold it."""

    def __init__(self) -> None:
        super().__init__()
        self.pending: dict[str, set[Any]] = {}

    def write(self, key: str, value: Any, acknowledged: bool) -> None:
        if not acknowledged:
            self.pending.setdefault(key, set()).add(value)
        super().write(key, value, acknowledged)
        self[key] |= self.pending.get(key, set())


@dataclass(eq=False)
class Pool:
    """Only one administrator at a time changes the facts of a pool: `exists`, `label`, `space_rb` and `user NAME`."""

    first_label: str
    ranks: set[int]  # it has at least these
    uuid: Optional[str] = None  # unknown if the creation has failed
    facts: LateRegisters = field(default_factory=LateRegisters)
    steps: list[str] = field(default_factory=list)
    is_doomed: bool = False  # its destruction has begun, and was not acknowledged

    def violation(self, text: str) -> Violation:
        return Violation("\n    ".join([f"pool {self.first_label} ({self.uuid}): {text}", *self.steps[-20:]]))

    def check(self, fact: str, value: Any) -> None:
        try:
            self.facts.check(fact, value)
        except Violation as violation:
            raise self.violation(str(violation)) from None


class History:
    """Runs the commands that change pools, and records their outcomes."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.pools: list[Pool] = []
        self.lock = threading.Lock()
        self.acknowledged = self.failed = 0

    def dmg(self, pool: Pool, *args: object, **options: float) -> Result:
        result = self.cluster.dmg("pool", *args, **options)
        pool.steps.append(f"pool {' '.join(map(str, args))}: {'ok' if result.ok else result.text[:200]}")
        with self.lock:
            self.acknowledged += result.ok
            self.failed += not result.ok
        if cause(result) == "no-such-pool" and pool.facts.get("exists") == {True}:
            raise pool.violation("it is reported as missing")
        return result

    def create(self, label: str, ranks: list[int]) -> tuple[Pool, Result]:
        """Without ranks, the system chooses them."""
        pool = Pool(label, set(ranks))
        pool.facts.update(label={label}, space_rb={5})
        self.pools.append(pool)
        chosen = ["--ranks", ",".join(map(str, ranks))] if ranks else []
        result = self.dmg(pool, "create", "--scm-size=16MiB", "--nsvc=3", "--properties=rd_fac:1", *chosen, label)
        if result.ok:
            pool.uuid, pool.ranks = result.response["uuid"], set(result.response["tgt_ranks"])
        if cause(result) not in REFUSALS:
            pool.facts.write("exists", True, result.ok)
        return pool, result

    def change(self, pool: Pool, fact: str, value: Any, verb: str, *args: str) -> Result:
        result = self.dmg(pool, verb, pool.uuid, *args)
        if cause(result) not in REFUSALS:
            pool.facts.write(fact, value, result.ok)
        return result

    def rename(self, pool: Pool, label: str) -> Result:
        return self.change(pool, "label", label, "set-prop", f"label:{label}")

    def destroy(self, pool: Pool) -> Result:
        """As a job's epilog, which takes a missing pool for a success."""
        pool.facts.write("exists", None, acknowledged=False)
        result = self.dmg(pool, "destroy", "--force", "--recursive", pool.uuid)
        pool.is_doomed = not result.ok and cause(result) != "no-such-pool"
        if not pool.is_doomed:
            pool.facts["exists"] = {None}
        return result

    def find(self, uuid: str, label: str) -> Pool:
        """The pool of a record. A creation that has failed is recognized by its label."""
        known = [one for one in self.pools if one.uuid == uuid]
        failed = [one for one in self.pools if one.uuid is None and one.first_label == label and "exists" in one.facts]
        pool = next(iter(known + failed), None)
        if pool is None:
            raise Violation(f"the system has the pool {label} ({uuid}), whose creation was refused or never asked for")
        pool.uuid = uuid
        return pool
