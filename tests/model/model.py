"""What the system has acknowledged, and the checks that hold the real system to it."""
from cluster import NotYet, Violation

LOST = "(reported as lost)"


def must(result, what):
    if not result.ok:
        raise Violation(f"{what} failed: {result.text}")
    return result


def ready(result):
    if not result.ok:
        raise NotYet(result.text)
    return result


class Registers(dict):
    """For each key, the set of values that a read may return. None stands for absent."""

    def write(self, key, value, acknowledged):
        self[key] = {value} if acknowledged else self.get(key, {None}) | {value}

    def check(self, key, value):
        allowed = self.get(key, {None})
        if value not in allowed:
            raise Violation(f"{key} reads {value!r}, but must be one of {sorted(allowed, key=str)}")


class Model:
    def __init__(self, cluster, replicas):
        self.cluster = cluster
        self.replicas = replicas
        self.writes = 0
        self.quorum_lost = self.database_lost = False  # for good
        self.forget()

    def forget(self):
        self.attributes = Registers()
        self.values = Registers()
        self.ranks = {}
        self.removed = set()  # ranks that have left the system
        self.pool = None
        self.backup = None  # the attributes in the saved snapshot

    def fresh_value(self):
        self.writes += 1
        return f"v{self.writes}"

    def members(self):
        members = ready(self.cluster.dmg("system", "query")).response["members"] or []
        by_address = {member["addr"]: member for member in members}
        if len(by_address) != len(members):
            raise Violation(f"a host has two ranks: {members}")
        return {host: by_address[host.address] for host in self.cluster.hosts if host.address in by_address}

    def await_state(self, hosts, state):
        def reached():
            members = self.members()
            if any(members[host]["state"] != state for host in hosts):
                raise NotYet(f"{hosts} must be {state}: {members}")
        self.cluster.eventually(reached)

    def replicas_converged(self):
        listed = ready(self.cluster.dmg("system", "replica", "list")).response["replicas"]
        voters = [one for one in listed if one["role"] in ("leader", "voter") and one["state"] == "running"]
        if (sorted(one["address"] for one in voters) != sorted(host.address for host in self.replicas)
                or [one["role"] for one in voters].count("leader") != 1
                or len({(one["data_version"], one["checksum"]) for one in voters}) != 1):
            raise NotYet(f"replicas {self.replicas} do not agree: {listed}")

    def ranks_joined(self):
        members = self.members()
        for host, member in members.items():
            if self.ranks.setdefault(host, member["rank"]) != member["rank"]:
                raise Violation(f"{host} had rank {self.ranks[host]} and now has {member['rank']}")
            if member["state"] in ("stopped", "errored", "excluded"):
                self.cluster.dmg("system", "start", "--ranks", member["rank"])
        if [member["state"] for member in members.values()] != ["joined"] * len(self.cluster.hosts):
            raise NotYet(f"not all ranks have joined: {members}")

    def query_pool(self):
        return ready(self.cluster.dmg("pool", "query", "tank")).response

    def pool_whole(self):
        disabled = set(self.query_pool()["disabled_ranks"]) - self.removed
        for rank in disabled:
            ready(self.cluster.dmg("pool", "reintegrate", "tank", "--ranks", rank))
        if disabled:
            raise NotYet(f"ranks {disabled} are out of the pool")

    def read_value(self, key):
        result = self.cluster.kv("get", "tank", "box", key)
        if f"{key}: DER_NONEXIST" in result.err:
            return None
        if "DER_DATA_LOSS" in result.err and LOST in self.values[key]:
            return LOST
        return ready(result).out

    def check_values(self):
        for key in self.values:
            self.values.check(key, self.cluster.eventually(lambda: self.read_value(key)))

    def stored_attributes(self):
        return must(self.cluster.dmg("system", "get-attr"), "get-attr").response["attributes"] or {}

    def check_database(self):
        self.cluster.eventually(self.replicas_converged)
        stored = self.stored_attributes()
        for key in {*stored, *self.attributes} - {"filler"}:
            self.attributes.check(key, stored.get(key))
        self.check_pools()

    def check_pools(self):
        pools = must(self.cluster.dmg("pool", "list", "-n"), "pool list").response["pools"] or []
        if [pool["uuid"] for pool in pools] != ([self.pool] if self.pool else []):
            raise Violation(f"the pool must be {self.pool}, but the system has {pools}")

    def write_through(self):
        """Replicas may answer reads from before a restart, until a write has gone through them."""
        self.cluster.eventually(lambda: ready(self.cluster.dmg("system", "set-attr", f"filler:{self.fresh_value()}")))

    def settle(self):
        """Ends all faults the way an administrator would, then compares the system with the model."""
        self.cluster.network.heal()
        for host in self.cluster.hosts:
            host.resume()
        self.write_through()
        for host in self.cluster.hosts:
            host.await_output("is ready: rank=")
        self.cluster.eventually(self.ranks_joined)
        self.check_database()
        if self.pool:
            self.cluster.eventually(self.pool_whole)
            self.check_values()
        self.cluster.check_processes()
