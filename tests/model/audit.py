"""Compares the pool records with the engines, and both with the history. What may still settle raises NotYet."""
import re
from typing import Any

from cluster import NotYet, Result
from history import History, LateRegisters, Pool
from model import Model, ready

UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
Record = dict[str, Any]


class AuditedModel(Model):
    """The system's pools are those of the history."""

    def __init__(self, history: History, replicas: list[Any]) -> None:
        super().__init__(history.cluster, replicas)
        self.history, self.attributes = history, LateRegisters()

    def records(self) -> list[Record]:
        return ready(self.cluster.dmg("pool", "list", "--no-query")).response["pools"] or []

    def health(self) -> Result:
        """Cluster.check_processes() tells the injected crashes from others."""
        return self.cluster.dmg("system", "health", "--refresh", "--ignore", "SERVER_CRASHED,ENGINE_CRASHED")

    def check_pools(self) -> None:
        """audit() does that, when no administrator works any longer."""

    def check_repair(self, pool: Pool, rank: int) -> None:
        """The record must drop the rank although no command asks the pool."""
        def dropped() -> None:
            if any(record["uuid"] == pool.uuid and rank in record["svc_reps"] for record in self.records()):
                raise NotYet(f"the record of {pool.first_label} keeps the service rank {rank} after a lost report")
        self.cluster.eventually(dropped)

    def audit(self) -> int:
        """Returns the number of pools."""
        records = self.records()
        if stuck := [f"{record['label']} is {record['state']}" for record in records if record["state"] != "Ready"]:
            raise NotYet(f"pools are stuck: {stuck}")
        listed = {self.history.find(record["uuid"], record["label"]) for record in records}
        for pool in self.history.pools:
            pool.check("exists", pool in listed or None)
        self.compare_shards({(record["uuid"], rank) for record in records for rank in self.audit_pool(record)})
        return len(records)

    def audit_pool(self, record: Record) -> set[int]:
        """Returns the ranks of the pool's map."""
        uuid, label = record["uuid"], record["label"]
        properties = {one["name"]: one["value"] for one in ready(self.cluster.dmg("pool", "get-prop", uuid)).response}
        query = ready(self.cluster.dmg("pool", "query", "--show-enabled", uuid)).response
        ranks = set(query["enabled_ranks"])
        if properties["label"] != label:
            raise NotYet(f"the record of {uuid} has the label {label}, but its engine has {properties['label']}")
        if sorted(properties["svc_list"]) != sorted(record["svc_reps"]):
            raise NotYet(f"the record of {label} has the service ranks {record['svc_reps']}, "
                         f"but its engine has {properties['svc_list']}")
        if properties["self_heal"] != "exclude;rebuild":
            raise NotYet(f"pool {label} keeps the self_heal {properties['self_heal']}")
        if query["disabled_ranks"]:
            raise NotYet(f"pool {label} has excluded the ranks {query['disabled_ranks']}, and health is OK")
        pool = self.history.find(uuid, label)
        pool.check("label", label)
        pool.check("space_rb", properties["space_rb"])
        entries = ready(self.cluster.dmg("pool", "get-acl", uuid)).response["ACL"]["entries"]
        for user in "u0", "u1":
            pool.check(f"user {user}", f"A::{user}@:rw" in entries or None)
        if not pool.ranks <= ranks:
            raise pool.violation(f"it has the ranks {ranks}, but was given {pool.ranks}")
        return ranks

    def compare_shards(self, expected: set[tuple[str, int]]) -> None:
        shards = {(path.name, rank) for host, rank in self.ranks.items() for path in host.scm.iterdir()}
        anywhere = {(path.name, rank) for host, rank in self.ranks.items() for path in host.scm.glob("*/*")} | shards
        if orphans := sorted(place for place in anywhere - expected if UUID.fullmatch(place[0])):
            raise NotYet(f"ranks keep orphaned shards or service replicas: {orphans}")
        if missing := sorted(expected - shards):
            raise NotYet(f"ranks lack their shards: {missing}")
