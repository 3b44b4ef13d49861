"""Administrators who work at the same time. Each method is one turn of one of them, and may meet any fault."""
import itertools
import random
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, Optional

from audit import AuditedModel
from cluster import Host, Result, Violation
from follower import envelope
from history import History, Pool, cause
from model import must, ready
from nemesis import SHORT_S, Nemesis

PLANNED_WORK = ("hold", "drain", "rolling_restart")
KEPT_POOLS = 8  # of the jobs, for the audit


def outcome(result: Result) -> str:
    answer = envelope(result)
    reasons = [reason["summary"] for reason in (answer.get("response") or {}).get("reasons") or []]
    return "ok" if result.ok else " ".join(": ".join([answer.get("error") or "no answer", *reasons[:1]]).split())[:200]


class Administrators:
    def __init__(self, model: AuditedModel, history: History, nemesis: Nemesis,
                 note: Callable[[str], None]) -> None:
        self.model, self.cluster, self.history, self.nemesis, self.note = model, model.cluster, history, nemesis, note
        self.ranks = sorted(model.ranks.values())
        self.numbers = itertools.count(1)
        self.kept: list[Pool] = []
        self.drained: set[int] = set()
        self.planned_done: set[str] = set()
        self.planned_error = "it has not ended"
        self.rivals = [self.standing_pool(label) for label in ("left", "right")]

    def standing_pool(self, label: str) -> Pool:
        pool, result = self.history.create(label, self.ranks)
        must(result, f"the creation of {label}")
        return pool

    def fresh(self, prefix: str) -> str:
        return f"{prefix}{next(self.numbers)}"

    # ---- pools ----

    def job(self, rng: random.Random) -> None:
        ranks = rng.sample(self.ranks, rng.choice([0, 3, 3, 4]))
        pool, result = self.history.create(self.fresh("job"), ranks)
        if cause(result) == "label-in-use":
            raise pool.violation("its new label is reported as in use")
        if not result.ok:
            return
        for _ in range(rng.randint(1, 5)):
            self.change(pool, rng)
        if rng.random() < 0.2 and len(self.kept) < KEPT_POOLS:
            self.kept.append(pool)
        else:
            self.history.destroy(pool)

    def change(self, pool: Pool, rng: random.Random) -> None:
        kind = rng.choice(["grant", "grant", "revoke", "property", "rename", "extend", "query"])
        user, percent, rank = f"u{rng.randrange(2)}", rng.randint(6, 30), rng.choice(self.ranks)
        if kind == "grant":
            self.history.change(pool, f"user {user}", True, "update-acl", "--entry", f"A::{user}@:rw")
        elif kind == "revoke" and f"user {user}" in pool.facts:
            self.history.change(pool, f"user {user}", None, "delete-acl", "--principal", f"u:{user}@")
        elif kind == "property":
            self.history.change(pool, "space_rb", percent, "set-prop", f"space_rb:{percent}")
        elif kind == "rename":
            self.history.rename(pool, self.fresh("renamed"))
        elif kind == "extend" and rank not in pool.ranks:
            if self.history.dmg(pool, "extend", pool.uuid, "--ranks", rank, patience=SHORT_S).ok:
                pool.ranks.add(rank)
        else:
            self.history.dmg(pool, "query", pool.uuid)

    def contest(self, rng: random.Random) -> None:
        """Two renames, and sometimes a creation, ask for one label at once."""
        label, calm = self.fresh("wanted"), self.nemesis.calm()
        with ThreadPoolExecutor(3) as threads:
            creation = threads.submit(self.history.create, label, []) if rng.random() < 0.3 else None
            outcomes = list(zip(self.rivals, threads.map(lambda pool: self.history.rename(pool, label), self.rivals)))
        is_calm = calm is not None and calm == self.nemesis.calm()
        for pool, result in outcomes:
            if cause(result) == "label-in-use":
                self.check_refusal(pool, label, is_calm)
        if creation:
            outcomes.append(creation.result())
        if len(winners := [pool for pool, result in outcomes if result.ok]) > 1:
            raise winners[0].violation(f"{winners[1].first_label} got the label {label} too")
        if creation and creation.result()[1].ok:
            self.history.destroy(creation.result()[0])

    def check_refusal(self, pool: Pool, label: str, is_calm: bool) -> None:
        if not is_calm:
            # dmg repeats a request at the next leader, so the refusal may follow an attempt that reached the engine.
            pool.facts.write("label", label, acknowledged=False)
        elif (result := self.history.dmg(pool, "get-prop", pool.uuid, "label")).ok:
            if result.response[0]["value"] == label:
                raise pool.violation(f"the refused rename to {label} has taken effect")

    def attributes(self, rng: random.Random) -> None:
        key, value = f"attribute{rng.randrange(3)}", self.fresh("a")
        self.model.attributes.write(key, value, self.cluster.dmg("system", "set-attr", f"{key}:{value}").ok)

    def monitor(self, rng: random.Random) -> None:
        listed = envelope(self.cluster.dmg("pool", "list")).get("response") or {}
        labels = [pool["label"] for pool in listed.get("pools") or [] if pool.get("label")]
        if len(labels) != len(set(labels)):
            raise Violation(f"a label is listed twice: {sorted(labels)}")
        self.cluster.dmg("system", *rng.choice([["status"], ["ok-to-stop", rng.choice(self.cluster.hosts).address]]))

    # ---- planned work ----

    def planned(self, rng: random.Random) -> None:
        """Begins with the work that has not yet succeeded."""
        name = rng.choice([one for one in PLANNED_WORK if one not in self.planned_done] or [*PLANNED_WORK, "two_holds"])
        hosts = rng.sample(self.model.replicas if name == "two_holds" else self.cluster.hosts, 2)
        result = getattr(self, name)(*hosts)
        self.note(f"    meanwhile {name} of {hosts[:1] if name in ('hold', 'drain') else hosts}: {outcome(result)}")
        if result.ok:
            self.planned_done.add(name)
        else:
            self.planned_error = f"{name}: {result.text}"
        self.end_reservations()

    def enter(self, host: Host, option: str = "--allow-unavailable") -> Result:
        return self.cluster.dmg("system", "maintenance", "enter", host.address, option)

    def leave(self, host: Host) -> Result:
        return self.cluster.dmg("system", "maintenance", "exit", host.address)

    def hold(self, host: Host, _: Host) -> Result:
        result = self.enter(host)
        return self.leave(host) if result.ok else result

    def drain(self, host: Host, _: Host) -> Result:
        self.drained.add(self.model.ranks[host])
        result = self.enter(host, "--drain")
        return self.leave(host) if result.ok else result

    def rolling_restart(self, *hosts: Host) -> Result:
        ranks = ",".join(str(self.model.ranks[host]) for host in hosts)
        return self.cluster.dmg("system", "rolling-restart", "--ranks", ranks)

    def two_holds(self, *replicas: Host) -> Result:
        with ThreadPoolExecutor(2) as threads:
            first, second = threads.map(self.enter, replicas)
        if first.ok and second.ok:
            raise Violation(f"the replicas {replicas} are in maintenance together")
        return first if first.ok else second

    def end_reservations(self) -> list[dict[str, Any]]:
        """Returns those that it found."""
        listed = envelope(self.cluster.dmg("system", "maintenance", "list")).get("response") or {}
        self.cluster.dmg("system", "rolling-restart", "--abort")
        for reservation in listed.get("reservations") or []:
            if reservation["host"]:
                self.cluster.dmg("system", "maintenance", "exit", reservation["host"])
        return listed.get("reservations") or []

    # ---- repairs ----

    def repair(self, _: Optional[random.Random] = None) -> Result:
        """Repeats failed destructions, and brings ranks back as health advises. Returns the answer of health."""
        for pool in self.history.pools:
            if pool.is_doomed:
                self.history.destroy(pool)
        health = self.model.health()
        problems = (envelope(health).get("response") or {}).get("problems") or []
        steps = {(step["action"], step["pool"], step["ranks"]) for one in problems for step in one["actions"]}
        starts = any(action == "start-ranks" and ranks for action, _, ranks in steps)
        for action, pool, ranks in sorted(steps):
            if action == "start-ranks" and ranks:
                self.cluster.dmg("system", "start", "--ranks", ranks, patience=SHORT_S)
            elif action == "reintegrate" and ranks and not starts:  # it would wait for a rank that does not start
                self.cluster.dmg(*(("pool", "reintegrate", pool) if pool else ("system", "reintegrate")),
                                 "--ranks", ranks, patience=SHORT_S)
            elif action == "acknowledge-pool":
                self.cluster.dmg("pool", "acknowledge", pool)
        for problem in problems:
            if problem["id"] == "POOL_UNLISTED":
                self.import_late_pool(problem["pool"])
        return health

    def return_drained_ranks(self) -> None:
        """A maintenance leaves out a rank that an administrator has excluded, and health does not miss a drained one.
        So this takes the last step of the manual for undoing an exclusion."""
        for rank in sorted(self.drained & self.nemesis.readmitted):
            ready(self.cluster.dmg("system", "reintegrate", "--ranks", rank, "--wait", patience=SHORT_S))

    def import_late_pool(self, uuid: str) -> None:
        """A paused engine can create a pool after the creation has failed. The audit refuses any other pool."""
        if all(pool.uuid != uuid for pool in self.history.pools):
            self.note(f"    meanwhile import of {uuid}: {outcome(self.cluster.dmg('pool', 'import', uuid))}")
