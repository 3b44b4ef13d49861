"""The administrator's actions. Each draws from the seeded generator only, so that a seed repeats its steps."""
import shutil
import signal
from concurrent.futures import ThreadPoolExecutor

from cluster import DEADLINE_S, Violation
from model import LOST, Registers, must, ready

# How long a command that may be unable to finish is given. Both outcomes are allowed.
SHORT_S = 2
WEIGHTS = {}


def action(weight):
    def register(method):
        WEIGHTS[method.__name__] = weight
        return method
    return register


def host_list(hosts):
    return ",".join(host.address for host in hosts)


class Administrator:
    def __init__(self, model, rng, note):
        self.model, self.rng, self.note = model, rng, note
        self.cluster = model.cluster
        self.hosts = self.cluster.hosts

    def dmg(self, *args):
        return must(self.cluster.dmg(*args), "dmg " + " ".join(map(str, args)))

    def pick(self, hosts):
        host = self.rng.choice(hosts)
        self.note(f"on {host}")
        return host

    def shuffled(self, hosts):
        return self.rng.sample(hosts, len(hosts))

    def all_up(self):
        return all(host.up for host in self.hosts) and not self.cluster.network.cuts

    def stop_servers(self):
        for host in self.shuffled(self.hosts):
            if host.process:
                host.stop(kill=self.rng.random() < 0.5 or host.frozen)

    # ---- a new system ----

    def boot(self, forced):
        for host in self.hosts:
            host.configure(self.model.replicas)
            host.start()
        for host in self.hosts:
            host.await_output("format required")
        self.format_all(forced)

    def format_all(self, forced):
        if forced:
            # Without the first replica no system starts, so the forced format is not refused.
            early = [host for host in self.hosts if host is not self.model.replicas[0]]
            self.dmg("storage", "format", "-l", host_list(early))
            self.cluster.dmg("system", "query", patience=1)
        self.dmg("storage", "format", *["--force"] * forced)
        self.model.settle()
        self.create_pool()
        self.set_attribute()

    def create_pool(self, *options):
        self.model.pool = self.dmg("pool", "create", "--scm-size=32MB", *options, "tank").response["uuid"]
        must(self.cluster.kv("cont", "create", "tank", "box"), "cont create")
        for _ in range(4):
            self.put()

    @action(2)
    def erase(self, forced=False):
        self.model.settle()
        self.dmg("system", "stop", "--force")
        self.dmg("system", "erase")
        old_pool = self.model.pool
        self.model.forget()
        self.format_all(forced)
        for host in self.hosts:
            if list(host.scm.rglob(old_pool)):
                raise Violation(f"{host} keeps the data of the erased pool {old_pool}")

    @action(2)
    def forced_format(self):
        self.erase(forced=True)

    @action(3)
    def format_again(self):
        """A format without --force destroys nothing, and a running system refuses one with it."""
        if self.rng.random() < 0.5:
            self.cluster.dmg("storage", "format", "-l", self.pick(self.hosts).address, patience=SHORT_S)
        else:
            self.model.settle()
            if self.cluster.dmg("storage", "format", "--force").ok:
                raise Violation("a running system accepted a forced format")

    # ---- writes ----

    @action(12)
    def set_attribute(self):
        key = f"attribute{self.rng.randrange(4)}"
        value = self.model.fresh_value() if self.rng.random() < 0.85 else None
        args = ("system", "set-attr", f"{key}:{value}") if value else ("system", "del-attr", key)
        quorum = 2 * sum(host.up for host in self.model.replicas) > len(self.model.replicas)
        if quorum and not any(host.frozen for host in self.hosts) and not self.cluster.network.cuts:
            result = self.dmg(*args)
        else:
            result = self.cluster.dmg(*args, patience=SHORT_S)
        if result.ok and value and not quorum:
            raise Violation("a write was acknowledged without a quorum")
        if "format required" in result.text:
            raise Violation(f"a system that has data advises a format: {result.text}")
        self.model.attributes.write(key, value, result.ok)
        if not result.ok:
            # A frozen server may still carry it out, even after the next write.
            self.model.settle()

    @action(10)
    def put(self):
        key, value = f"key{self.rng.randrange(6)}", self.model.fresh_value()
        args = ("put", "-v", value, "tank", "box", key)
        result = self.cluster.kv(*args) if self.all_up() else self.cluster.kv(*args, patience=SHORT_S)
        self.model.values.write(key, value, result.ok)

    # ---- hosts ----

    def victim(self):
        host = self.pick(self.hosts)
        host.resume()
        return host

    @action(5)
    def kill(self):
        self.victim().stop(kill=True)

    @action(3)
    def terminate(self):
        self.victim().stop()

    @action(3)
    def sigstop(self):
        self.victim().freeze()

    @action(3)
    def resume(self):
        self.victim()

    @action(2)
    def restart_all(self):
        self.stop_servers()
        for host in self.shuffled(self.hosts):
            host.start()

    @action(2)
    def lose_database(self):
        self.model.settle()
        host = self.pick(self.model.replicas)
        host.stop(kill=True)
        shutil.rmtree(host.database)
        host.start()
        self.set_attribute()
        self.model.settle()

    @action(2)
    def wipe_and_replace(self):
        self.model.settle()
        host = self.pick(self.hosts)
        rank = self.model.ranks[host]
        host.stop(kill=True)
        host.wipe()
        host.start()
        host.await_output("format required")
        self.set_attribute()
        self.dmg("system", "exclude", "--ranks", rank)
        self.dmg("system", "clear-exclude", "--ranks", rank)
        self.cluster.eventually(lambda: ready(self.cluster.dmg("pool", "exclude", "tank", "--force", "--ranks", rank)))
        self.dmg("storage", "format", "--replace", "--wait", "-l", host.address)
        self.model.backup = None  # it names the engine that was replaced

        def reintegrated():
            args = ("pool", "reintegrate", "tank", "--ranks", rank)
            result = self.cluster.dmg(*args)
            if "DER_DATA_LOSS" in result.text:  # the one way in which values may go: the command says so
                for number in range(6):
                    self.model.values.write(f"key{number}", LOST, acknowledged=False)
                result = self.cluster.dmg(*args, "--force")
            ready(result)
        self.cluster.eventually(reintegrated)
        self.model.settle()

    # ---- ranks ----

    def settled_rank(self):
        self.model.settle()
        host = self.pick(self.hosts)
        return host, self.model.ranks[host]

    @action(2)
    def stop_and_start(self):
        host, rank = self.settled_rank()
        hosts, args = ([host], ["--ranks", rank]) if self.rng.random() < 0.5 else (self.hosts, [])
        self.dmg("system", "stop", *args)
        self.model.await_state(hosts, "stopped")
        self.set_attribute()
        self.dmg("system", "start", *args)
        self.model.await_state(hosts, "joined")

    @action(2)
    def exclude(self):
        host, rank = self.settled_rank()
        self.dmg("system", "stop", "--ranks", rank)
        self.dmg("system", "exclude", "--ranks", rank)
        other = self.rng.choice([one for one in self.hosts if one is not host])
        other.stop(kill=True)
        other.start()
        self.model.await_state([host], "adminexcluded")
        self.dmg("system", "clear-exclude", "--ranks", rank)

    @action(2)
    def pool_exclude(self):
        _, rank = self.settled_rank()
        if self.cluster.dmg("pool", "exclude", "tank", "--force", "--ranks", rank).ok:
            if rank not in self.cluster.eventually(self.model.query_pool)["disabled_ranks"]:
                raise Violation(f"pool exclude succeeded, but rank {rank} is still in the pool")

    @action(2)
    def drain(self):
        """A drain that succeeds means that the rank is no longer needed."""
        _, rank = self.settled_rank()
        if self.cluster.dmg("pool", "drain", "tank", "--ranks", rank).ok:
            self.dmg("system", "stop", "--ranks", rank)
            self.model.check_values()

    # ---- the system database ----

    @action(3)
    def change_replica(self):
        """Replaces a replica by a spare host. Without a spare, removes a replica and adds it again."""
        self.model.settle()
        old = self.pick(self.model.replicas)
        new = self.rng.choice([host for host in self.hosts if host not in self.model.replicas] or [old])
        replicas = [new if host is old else host for host in self.model.replicas]
        for host in self.hosts:
            host.configure(replicas)
        changes = [("remove", old), ("add", new)]
        if new is not old:
            new.stop()
            new.start()
            new.await_output("is ready: rank=")
            changes.reverse()
        for verb, host in changes:
            self.dmg("system", "replica", verb, host.address)
            self.set_attribute()
        self.model.replicas = replicas
        self.model.settle()
        if new is not old:
            self.restart_all()  # with the new list

    def save_backup(self):
        result = self.cluster.dmg("system", "backup", self.cluster.dir / "backup")
        if "unknown command" in (result.out + result.err).lower():
            self.copy_snapshot()
        else:
            must(result, "dmg system backup")
        self.model.backup = Registers(self.model.attributes)

    def copy_snapshot(self):
        """The backup of a release without `dmg system backup`."""
        host = self.model.replicas[0]

        def snapshots():
            return {path for path in host.database.glob("snapshot-*") if not path.suffix}

        before = snapshots()
        for _ in range(3000):  # a replica takes a snapshot every 1,024 log entries
            if snapshots() - before:
                break
            self.dmg("system", "set-attr", f"filler:{self.model.fresh_value()}")
        else:
            raise Violation(f"{host} takes no snapshot")
        shutil.copy((snapshots() - before).pop(), self.cluster.dir / "backup")

    def restart_from(self, *ms_args):
        """Runs `daos_server ms` on one replica and starts the others around writes that must survive."""
        self.stop_servers()
        first = self.pick(self.model.replicas)
        must(first.ms(*ms_args, "--force"), f"ms {ms_args[0]}")
        *early, late = self.shuffled([host for host in self.hosts if host is not first])
        for host in first, *early:
            host.start()
        self.set_attribute()
        late.start()
        self.model.settle()
        first.stop(kill=True)
        self.set_attribute()

    @action(3)
    def recover(self):
        self.model.settle()
        self.restart_from("recover")

    @action(2)
    def restore(self):
        self.model.settle()
        if self.model.backup is None:
            self.save_backup()
        for _ in range(3):
            self.set_attribute()
        self.model.attributes = Registers(self.model.backup)
        self.restart_from("restore", "-p", self.cluster.dir / "backup")

    # ---- upgrades ----

    @action(0)
    def reexec(self):
        """Runs beside a write. `run` puts it between the other actions, so it meets the faults that they leave."""
        settled = self.rng.random() < 0.3
        if settled:
            self.model.settle()
        running = [host for host in self.hosts if host.up]
        if not running:
            return
        host = self.pick(running)
        starts, engines, incarnations = host.starts(), host.children(), settled and self.incarnations()
        with ThreadPoolExecutor(1) as thread:
            command = thread.submit(host.reexec, DEADLINE_S // 2 if settled else SHORT_S)
            if self.all_up():
                self.rng.choice([self.set_attribute, self.put])()
            result = command.result()
        refused = "did not become idle" in result.text or "is recovering from a crash" in result.text
        lost_quorum = "has found no leader" in result.text or "cannot call the management service" in result.text
        if settled or not (refused or lost_quorum):
            must(result, "reexec")
        if host.starts() != starts + (result.ok or lost_quorum):
            raise Violation(f"{host} was executed {host.starts() - starts} times, but reexec said: {result.text}")
        if settled and (host.children() != engines or self.incarnations() != incarnations):
            raise Violation(f"the reexec of {host} disturbed an engine")

    @action(0)
    def crash(self):
        """Like a reexec, it comes between the other actions and beside a write."""
        settled = self.rng.random() < 0.5
        if settled:
            self.model.settle()
        running = [host for host in self.hosts if host.up]
        if not running:
            return
        host = self.pick(running)
        engines, incarnations = host.engines(), settled and self.incarnations()
        with ThreadPoolExecutor(1) as thread:
            recovery = thread.submit(host.crash, self.rng.choice([signal.SIGSEGV, signal.SIGABRT]))
            if self.all_up():
                self.rng.choice([self.set_attribute, self.put])()
            recovery.result()
        if settled and (host.engines() != engines or self.incarnations() != incarnations):
            raise Violation(f"the crash of {host} disturbed an engine")

    def incarnations(self):
        self.model.write_through()
        members = self.cluster.eventually(self.model.members)
        return {host: (member["state"], member["incarnation"]) for host, member in members.items()}
