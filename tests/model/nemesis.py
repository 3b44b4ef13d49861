"""Faults under concurrent administrators. One lasts at a time, and each method ends its own."""
import os
import random
import signal
import time
from contextlib import suppress
from typing import Callable, Optional

from cluster import PORT, Host, NotYet
from follower import envelope
from history import History, Pool
from model import Model, must, ready

FAULTS = ("kill", "kill_engine", "crash", "pause", "cut", "transfer", "reexec", "exclude", "lose_report")
NEED_ROUTER = ("cut", "lose_report")
SUSPECT_S = 8
LENGTHS_S = (0.5, 1, 3, 5, SUSPECT_S + 6)  # after the last, pools exclude the rank and move their service
SHORT_S = 10


class Nemesis:
    def __init__(self, model: Model, history: History, note: Callable[[str], None]) -> None:
        self.model, self.cluster, self.history, self.note = model, model.cluster, history, note
        self.rng = random.Random()
        self.edges = 0  # beginnings and ends of faults
        self.readmitted: set[int] = set()

    def inject(self, name: str, seed: str, *args: object) -> None:
        self.rng.seed(seed)
        self.edges += 1
        getattr(self, name)(*args)
        self.edges += 1

    def leader(self) -> Optional[Host]:
        answer = envelope(self.cluster.dmg("system", "leader-query", patience=SHORT_S)).get("response") or {}
        return next((host for host in self.cluster.hosts if host.address == answer.get("current_leader")), None)

    def calm(self) -> Optional[tuple[int, Host]]:
        """None during a fault. Two equal values mean that no fault and no new leader came between them."""
        edges = self.edges
        leader = None if edges % 2 else self.leader()
        return leader and (edges, leader)

    def victim(self) -> tuple[Host, float]:
        """Usually the leader. Returns the length of the fault too."""
        host, length_s = self.rng.choice(self.cluster.hosts), self.rng.choice(LENGTHS_S)
        if self.rng.random() < 0.65:
            host = self.leader() or host
        self.note(f"    on {host}")
        return host, length_s

    @staticmethod
    def signal_engines(engines: list[str], signum: int) -> None:
        for pid in engines:
            with suppress(ProcessLookupError):  # planned work stops engines too
                os.kill(int(pid), signum)

    def kill(self) -> None:
        host, length_s = self.victim()
        host.stop(kill=True)
        time.sleep(length_s)
        host.start()

    def kill_engine(self) -> None:
        self.signal_engines(self.victim()[0].engines(), signal.SIGKILL)

    def crash(self) -> None:
        self.victim()[0].crash(signal.SIGABRT)

    def pause(self) -> None:
        host, length_s = self.victim()
        engines = host.engines() if self.rng.random() < 0.5 else []
        host.freeze()
        self.signal_engines(engines, signal.SIGSTOP)
        time.sleep(length_s)
        self.signal_engines(engines, signal.SIGCONT)
        host.resume()

    def cut_off(self, host: Host, port: Optional[int]) -> None:
        for other in self.cluster.hosts:
            if other is not host:
                self.cluster.network.cut(host, other, port)
                self.cluster.network.cut(other, host, port)

    def cut(self) -> None:
        """From the other hosts, on all ports or on that of the servers. dmg still reaches the host."""
        host, length_s = self.victim()
        self.cut_off(host, self.rng.choice([None, PORT]))
        time.sleep(length_s)
        self.cluster.network.heal()

    def transfer(self) -> None:
        self.cluster.dmg("system", "replica", "transfer", self.rng.choice(self.model.replicas).address)

    def reexec(self) -> None:
        self.victim()[0].reexec(SHORT_S)

    def exclude(self) -> None:
        """The pools move their service replicas away from the rank."""
        rank = self.model.ranks[self.rng.choice(self.cluster.hosts)]
        self.note(f"    rank {rank}")
        self.cluster.dmg("system", "exclude", "--ranks", rank)
        time.sleep(self.rng.choice(LENGTHS_S[:-1]))
        self.readmit(rank)

    def readmit(self, rank: int) -> None:
        self.cluster.eventually(lambda: ready(self.cluster.dmg("system", "clear-exclude", "--ranks", rank)))
        self.readmitted.add(rank)

    def lose_report(self, check: Optional[Callable[[Pool, int], None]] = None) -> None:
        """A pool's service moves, and the server that must report it is cut off and then crashes.

        `check` runs before the excluded rank returns, which could cause another report. With it, every step must
        succeed. Without it, other work may be in the way, and the fault ends early."""
        pool, result = self.history.create(f"moved{self.edges}", sorted(self.model.ranks.values()))
        if check:
            must(result, "the creation of a pool")
        elif not result.ok:
            return
        patiently = self.cluster.eventually if check else self.briefly
        if roles := patiently(lambda: self.choose_roles(pool)):
            reporter, rank = roles
            self.note(f"    {reporter} cannot report that rank {rank} leaves the service of {pool.first_label}")
            before = self.service_hosts(pool)
            self.cut_off(reporter, PORT)
            self.cluster.dmg("system", "exclude", "--ranks", rank, patience=SHORT_S)
            patiently(lambda: self.has_new_replica(pool, before))
            time.sleep(self.rng.uniform(1, 3))
            reporter.crash(signal.SIGABRT)
            self.cluster.network.heal()
            if check:
                check(pool, rank)
            self.readmit(rank)

    def choose_roles(self, pool: Pool) -> tuple[Host, int]:
        """The host that leads the pool, and the rank of another service replica. Neither may lead the system."""
        hosts = {rank: host for host, rank in self.model.ranks.items()}
        reporter = hosts[ready(self.cluster.dmg("pool", "query", pool.uuid, patience=SHORT_S)).response["svc_ldr"]]
        leader = self.leader()
        if leader in (None, reporter):
            other = next(host for host in self.model.replicas if host is not reporter)
            self.cluster.dmg("system", "replica", "transfer", other.address, patience=SHORT_S)
            raise NotYet(f"{reporter} leads both the pool and the system")
        others = [host for host in self.service_hosts(pool) if host not in (reporter, leader)]
        return reporter, self.model.ranks[others[0]]

    def service_hosts(self, pool: Pool) -> list[Host]:
        """By their files, because the leader would learn from the answer to a command."""
        return [host for host in self.cluster.hosts if (host.scm / f"pool_services/{pool.uuid}").exists()]

    def has_new_replica(self, pool: Pool, before: list[Host]) -> None:
        if not set(self.service_hosts(pool)) - set(before):
            # The cut also keeps the engine from reading the system's policy. This command brings it.
            self.cluster.dmg("system", "self-heal", "eval", patience=SHORT_S)
            raise NotYet(f"the service of {pool.first_label} has not replaced its excluded replica")

    @staticmethod
    def briefly(condition: Callable[[], object]) -> object:
        """Like Cluster.eventually(), but it gives up with None."""
        end = time.monotonic() + SHORT_S
        while time.monotonic() < end:
            with suppress(NotYet):
                return condition()
            time.sleep(0.2)
        return None
