"""One run of concurrent administrators under faults."""
import itertools
import random
import subprocess
import threading
import time
import traceback
from contextlib import contextmanager
from pathlib import Path
from typing import Callable, Iterator, Sequence

from actions import Administrator
from administrators import PLANNED_WORK, Administrators
from audit import AuditedModel
from cluster import Cluster, NotYet, Violation
from history import History
from model import ready
from nemesis import NEED_ROUTER, SUSPECT_S, Nemesis
from network import Routed

SLOW_ENGINES = Path(__file__).resolve().parents[1] / "lib/slow_engines"
DELAY_MS = 30  # of each call to an engine, so that operations overlap
# The threads of each kind of administrator, and their longest pause between two turns in seconds.
ADMINISTRATORS = {"job": (2, 0.5), "contest": (1, 1), "attributes": (1, 1), "monitor": (1, 2), "planned": (1, 3),
                  "repair": (1, 3)}


class Installer(Administrator):
    def create_pool(self, *options: str) -> None:
        """No pool gets values, because the embedded engine could not drain them."""


class BusyRun:
    def __init__(self, cluster: Cluster, replicas: int, seed: int, note: Callable[[str], None]) -> None:
        self.cluster, self.seed, self.note = cluster, seed, note
        self.history = History(cluster)
        self.model = AuditedModel(self.history, cluster.hosts[:replicas])
        self.nemesis = Nemesis(self.model, self.history, note)
        cluster.engine_env.append(f"SWIM_SUSPECT_TIMEOUT={SUSPECT_S * 1000}")
        Installer(self.model, random.Random(seed), note).boot(forced=False)
        self.admins = Administrators(self.model, self.history, self.nemesis, note)

    @contextmanager
    def slow_engines(self) -> Iterator[None]:
        (self.cluster.dir / "delay_ms").write_text(str(DELAY_MS))
        sockets = [host.dir / "run" for host in self.cluster.hosts]
        with subprocess.Popen([SLOW_ENGINES, self.cluster.dir, *sockets]) as proxy:
            try:
                yield
            finally:
                proxy.terminate()

    def take_turns(self, name: str, number: int, stop: threading.Event) -> None:
        try:
            for turn in itertools.count():
                rng = random.Random(f"{self.seed}/{name}/{number}/{turn}")
                if stop.wait(rng.uniform(0, ADMINISTRATORS[name][1])):
                    return
                getattr(self.admins, name)(rng)
        except Violation as violation:
            self.cluster.violations.append(violation)
        except Exception:
            self.cluster.violations.append(Violation(f"the administrator {name} has failed: {traceback.format_exc()}"))

    @contextmanager
    def working(self, names: Sequence[str]) -> Iterator[None]:
        """After a violation it does not wait for the threads, whose commands may hang."""
        stop = threading.Event()
        threads = [threading.Thread(target=self.take_turns, args=(name, number, stop), daemon=True)
                   for name in names for number in range(ADMINISTRATORS[name][0])]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            stop.set()
        for thread in threads:
            thread.join()
        self.cluster.check_processes()

    def step(self, text: str) -> None:
        self.cluster.check_processes()
        self.note(f"{time.strftime('%T')} {text}")

    def inject(self, faults: Sequence[str]) -> None:
        for number, name in enumerate(faults, 1):
            time.sleep(random.Random(f"{self.seed}/{number}/pause").uniform(2, 6))
            self.step(f"{number}. {name}")
            if name in NEED_ROUTER and not isinstance(self.cluster.network, Routed):
                self.note("    skipped: nothing can be cut")
            else:
                self.nemesis.inject(name, f"{self.seed}/{number}")

    def await_planned_work(self) -> None:
        """Without faults, each kind of work must succeed, although pools still come and go."""
        def done(count: int) -> None:
            if len(self.admins.planned_done & {*PLANNED_WORK}) < count:
                raise NotYet(f"only {sorted(self.admins.planned_done)} has succeeded; {self.admins.planned_error}")

        self.step("the faults have ended")
        for count in range(1, len(PLANNED_WORK) + 1):
            self.cluster.eventually(lambda: done(count))

    def heal(self) -> None:
        def healthy() -> None:
            if left := self.admins.end_reservations():
                raise NotYet(f"reservations are left: {left}")
            ready(self.admins.repair())

        self.cluster.eventually(healthy)

    def run(self, faults: Sequence[str], names: Sequence[str]) -> None:
        with self.slow_engines():
            with self.working(names):
                self.inject(faults)
                if "planned" in names:
                    self.await_planned_work()
            self.step("repairs")
            self.heal()
            if isinstance(self.cluster.network, Routed):
                # Last, because any restart of a pool's leader would repeat the report.
                self.step("lose_report")
                self.nemesis.inject("lose_report", f"{self.seed}/last", self.model.check_repair)
                self.heal()
            self.cluster.eventually(self.admins.return_drained_ranks)
            self.heal()
            self.step("audit")
            self.model.settle()
            pools = self.cluster.eventually(self.model.audit)
            self.cluster.eventually(lambda: ready(self.model.health()))
        self.note(f"{pools} pools agree after {self.history.acknowledged} pool commands, "
                  f"and {self.history.failed} that failed")
