"""Actions that can make replicas disagree: partitions, edited replica lists and rolled-back directories."""
import json
import shutil
from datetime import datetime, timezone

from actions import SHORT_S, Administrator
from cluster import NotYet, Violation
from model import Registers, must, ready

PARTITIONS = {"partition": 8, "partition_one_way": 8}
DIVERGENCE_WEIGHTS = {**PARTITIONS, "edit_list": 10, "roll_back_minority": 6, "roll_back_majority": 8,
                      "roll_back_recovery": 6, "overlook_recovery": 8}
LOSS_EVENTS = {"database_entry_discarded", "database_set_aside"}


class CarelessAdministrator(Administrator):
    def mark(self):
        """Repeats a write until it is acknowledged. Its key is new, so a late attempt overwrites nothing."""
        key = f"mark-{self.model.fresh_value()}"
        self.cluster.eventually(
            lambda: ready(self.cluster.dmg("system", "set-attr", f"{key}:set", patience=5 * SHORT_S)))
        self.model.attributes.write(key, "set", acknowledged=True)
        return key

    def split(self):
        """A minority of the replicas, and the other replicas."""
        replicas = self.shuffled(self.model.replicas)
        size = self.rng.randint(1, len(replicas) // 2)
        self.note(f"minority {replicas[:size]}")
        return replicas[:size], replicas[size:]

    # ---- partitions: they last until the next settle() ----

    def cut_off(self, *directions):
        self.model.settle()
        minority, majority = self.split()
        spares = [host for host in self.hosts if host not in self.model.replicas]
        near = minority + [host for host in spares if self.rng.random() < 0.5]
        far = [host for host in self.hosts if host not in near]
        if self.rng.random() < 0.25:  # the minority still reaches a part of the majority
            far.remove(majority[0])
        self.note(f"{near} and {far}: {' and '.join(directions)} packets are lost")
        for one in near:
            for other in far:
                if "outgoing" in directions:
                    self.cluster.network.cut(one, other)
                if "incoming" in directions:
                    self.cluster.network.cut(other, one)
        self.mark()
        self.put()

    def partition(self):
        self.cut_off("outgoing", "incoming")

    def partition_one_way(self):
        self.cut_off(self.rng.choice(["outgoing", "incoming"]))

    # ---- configurations ----

    def edit_list(self):
        """A stale replica starts with another list, beside the others or before them. Nothing may be lost."""
        self.model.settle()
        host = self.pick(self.model.replicas)
        others = [one for one in self.hosts if one is not host]
        edited = [host, *self.rng.sample(others, self.rng.choice([0, 0, 2]))]
        starts_first = self.rng.random() < 0.5
        self.note(f"lists {edited}, and starts {'before' if starts_first else 'beside'} the others")
        host.stop(kill=True)
        self.mark()
        if starts_first:
            self.stop_servers()
        host.configure(edited)
        host.start()
        if starts_first:
            key = f"mark-{self.model.fresh_value()}"
            if self.cluster.dmg("system", "set-attr", f"{key}:set", patience=SHORT_S).ok:
                raise Violation(f"{host} accepted a write without a quorum of its group")
            self.model.attributes.write(key, "set", acknowledged=False)
            for other in self.shuffled(others):
                other.start()
        self.mark()
        self.cluster.eventually(self.model.replicas_converged)
        host.stop()
        host.configure(self.model.replicas)
        self.model.settle()

    # ---- directories ----

    def save_directories(self, hosts):
        for host in hosts:
            if host.process:
                host.stop(kill=self.rng.random() < 0.5)
            shutil.copytree(host.database, host.dir / "saved")

    def roll_back(self, hosts):
        for host in hosts:
            shutil.rmtree(host.database)
            (host.dir / "saved").rename(host.database)

    def roll_back_minority(self):
        """The majority has every write, so nothing may be lost."""
        self.model.settle()
        minority, _ = self.split()
        self.save_directories(minority)
        self.model.settle()
        self.mark()
        self.model.settle()
        for host in minority:
            host.stop(kill=True)
        self.roll_back(minority)
        self.model.settle()

    def roll_back_majority(self, recover=False):
        """The majority forgets a write and accepts another one before the minority returns."""
        self.model.settle()
        minority, majority = self.split()
        self.stop_servers()
        self.save_directories(majority)
        saved = Registers(self.model.attributes)
        if recover:
            must(minority[0].ms("recover", "--force"), "ms recover")
            minority[0].start()
            newer_mark = self.mark()
        else:
            self.model.settle()
            newer_mark = self.mark()
            self.model.settle()
        self.stop_servers()

        since = datetime.now(timezone.utc).isoformat()
        self.roll_back(majority)
        newer, self.model.attributes = self.model.attributes, saved
        for host in majority:
            host.start()
        self.mark()
        for host in self.hosts:
            host.resume()
        chosen = self.settle_conflict(self.rng.choice([minority, majority])[0])
        if chosen in minority or (not chosen and newer_mark in self.model.stored_attributes()):
            self.model.attributes = newer
        self.model.settle()  # one side stays whole
        self.cluster.eventually(lambda: self.loss_reported(since))

    def roll_back_recovery(self):
        """The majority gets back the generation that a recovery has replaced.

        Its hosts remember the later one, so it accepts no write, and nothing may be lost.
        It then sets its copies aside, and the quorum needs another recovery.
        """
        self.model.settle()
        minority, majority = self.split()
        self.stop_servers()
        self.save_directories(majority)
        must(minority[0].ms("recover", "--force"), "ms recover")
        self.model.settle()
        self.mark()
        self.model.settle()
        self.stop_servers()

        self.roll_back(majority)
        for host in majority:
            host.start()
        key = f"mark-{self.model.fresh_value()}"
        if self.cluster.dmg("system", "set-attr", f"{key}:set", patience=5 * SHORT_S).ok:
            raise Violation("a superseded database accepted a write")
        self.model.attributes.write(key, "set", acknowledged=False)
        for host in self.hosts:
            host.resume()
        self.cluster.eventually(lambda: self.lack_database(majority))
        self.stop_servers()
        must(minority[0].ms("recover", "--force"), "ms recover")
        self.model.settle()

    def lack_database(self, hosts):
        replicas = ready(self.cluster.dmg("system", "replica", "list")).response["replicas"]
        blank = {replica["address"] for replica in replicas if replica["state"] == "no database"}
        if not blank >= {host.address for host in hosts}:
            raise NotYet(f"{hosts} have not set their copies aside: {replicas}")

    def overlook_recovery(self):
        """The recovered host runs alone, and then the majority runs without it: each side has a quorum."""
        self.roll_back_majority(recover=True)

    def has_conflict(self):
        result = self.cluster.dmg("system", "health")
        report = json.loads(result.out or "{}").get("response") or {}
        return any(problem["id"] == "REPLICA_DIVERGED" and "dmg system replica choose HOST" in problem["fix"]
                   for problem in report.get("problems") or [])

    def settle_conflict(self, favourite):
        """Waits until the replicas agree. Returns `favourite` if they needed that choice."""
        chosen = None

        def agreed():
            nonlocal chosen
            if not chosen and self.has_conflict():
                ready(self.cluster.dmg("system", "replica", "choose", favourite.address))
                self.note(f"a conflict: chose {favourite}")
                chosen = favourite
            self.model.replicas_converged()
        self.cluster.eventually(agreed)
        return chosen

    def loss_reported(self, since):
        events = ready(self.cluster.dmg("system", "events", "--since", since)).response["events"] or []
        if not LOSS_EVENTS & {event["id"] for event in events}:
            raise NotYet("an acknowledged write is lost without an event")
