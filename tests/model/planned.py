"""Planned downtime: maintenance, rolling restarts, a power cycle, removal and a transfer of the leadership."""
from cluster import NotYet, Violation
from divergence import CarelessAdministrator
from model import Registers, must, ready

PLANNED = ["maintenance", "rolling_restart", "power_cycle", "remove_host", "transfer"]


class PlanningAdministrator(CarelessAdministrator):
    def reservations(self):
        listed = self.cluster.eventually(lambda: ready(self.cluster.dmg("system", "maintenance", "list")))
        return listed.response["reservations"]

    def await_no_reservation(self):
        def none():
            if left := self.reservations():
                raise NotYet(f"reservations are left: {left}")
        self.cluster.eventually(none)

    def quiet_system(self):
        self.model.settle()
        self.await_no_reservation()

    def leader(self):
        address = self.dmg("system", "leader-query").response["current_leader"]
        return next(host for host in self.hosts if host.address == address)

    def check_nothing_excluded(self):
        if disabled := set(self.cluster.eventually(self.model.query_pool)["disabled_ranks"]) - self.model.removed:
            raise Violation(f"the pool has excluded the reserved ranks {disabled}")

    def is_degraded(self):
        return self.cluster.eventually(self.model.query_pool)["rebuild"]["degraded"]

    def maintenance(self):
        self.quiet_system()
        host = self.pick(self.hosts)
        self.dmg("system", "maintenance", "enter", host.address, "--force")
        host.stop(kill=self.rng.random() < 0.5)
        self.set_attribute()
        if self.rng.random() < 0.5:
            others = [one for one in self.model.replicas if one is not host]
            self.dmg("system", "replica", "transfer", self.pick(others).address)
        if [one["host"] for one in self.reservations()] != [host.address]:
            raise Violation(f"the reservation of {host} is gone")
        host.start()
        host.await_output("is ready: rank=")
        # Values that were lost earlier keep the pool degraded for good.
        self.dmg("system", "maintenance", "exit", host.address, *["--force"] * self.is_degraded())
        self.check_nothing_excluded()

    def rolling_restart(self):
        """The first dmg is killed."""
        self.quiet_system()
        if self.is_degraded():
            if self.cluster.dmg("system", "rolling-restart").ok:
                raise Violation("a rolling restart went on although a pool is degraded")
            return
        hosts = self.rng.sample(self.hosts, 2)
        args = ("system", "rolling-restart", "--ranks", ",".join(str(self.model.ranks[host]) for host in hosts))
        before = self.incarnations()
        if not self.cluster.dmg(*args, patience=self.rng.uniform(0.5, 5)).ok:
            self.dmg(*args)
        after = self.incarnations()
        if {host for host in self.hosts if before[host] != after[host]} != set(hosts):
            raise Violation(f"{hosts} had to restart: {before} became {after}")
        self.check_nothing_excluded()

    def power_cycle(self):
        self.quiet_system()
        self.dmg("system", "stop")
        self.stop_servers()
        *early, late = self.shuffled(self.hosts)
        for host in early:
            host.start()
        self.set_attribute()
        if [one["kind"] for one in self.reservations()] != ["power_on"]:
            raise Violation(f"nothing waits for {late}")
        late.start()
        self.await_no_reservation()
        self.check_nothing_excluded()

    def remove_host(self):
        """A refusal keeps all values. Without the container, a host that is no replica leaves and joins anew."""
        self.quiet_system()
        host = self.pick(self.hosts)
        if self.cluster.dmg("system", "remove", ",".join(one.address for one in self.model.replicas)).ok:
            raise Violation("all replicas were removed")
        if host in self.model.replicas:
            return
        must(self.cluster.kv("cont", "destroy", "tank", "box"), "cont destroy")
        self.model.values = Registers()
        result = self.cluster.dmg("system", "remove", host.address)
        if result.ok:
            self.model.removed.add(self.model.ranks.pop(host))
            self.model.backup = None  # it names the rank that was removed
            self.dmg("storage", "format", "--force", "--wait", "-l", host.address)
            rank = self.cluster.eventually(self.model.members)[host]["rank"]
            self.cluster.eventually(lambda: ready(self.cluster.dmg("pool", "extend", "tank", "--ranks", rank)))
        elif self.reservations():
            self.dmg("system", "maintenance", "exit", host.address)
        self.cluster.eventually(lambda: ready(self.cluster.kv("cont", "create", "tank", "box")))

    def transfer(self):
        self.model.settle()
        host = self.pick(self.model.replicas)
        self.dmg("system", "replica", "transfer", host.address)
        if self.leader() is not host:
            raise Violation(f"{host} does not lead")
