"""A system with many pools, slow engines, and jobs that create and destroy pools."""
import json
import re
import subprocess
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Callable, Iterator, NamedTuple, Sequence

from .bench import Bench
from .cluster import Cluster, Host
from .process import TOP, Argv, BenchError, wait_until

REPLICAS = 3
POOL_RANKS = 3
JOB_LOOPS = 3
COMMAND_LIMIT_S = 300
SIMILAR_FAILURES = 5  # more are counted, but not printed


class Call(NamedTuple):
    """A dRPC call to an engine."""

    method: int
    pool: str  # a UUID, or "-"


def run(argv: Argv, statuses: Sequence[int] = (0,)) -> str:
    """The standard output of a command that must succeed in time. A failure has both of its outputs."""
    command = " ".join(map(str, argv[3:] if argv[1] == "-o" else argv[1:]))
    try:
        done = subprocess.run(argv, capture_output=True, text=True, check=False, timeout=COMMAND_LIMIT_S)
    except subprocess.TimeoutExpired:
        raise BenchError(f"{command}: no end within {COMMAND_LIMIT_S} s") from None
    if done.returncode not in statuses:
        raise BenchError(f"{command}: {' '.join((done.stderr + done.stdout).split())[:1000]}")
    return done.stdout


@contextmanager
def repeated(*actions: Callable[[], object]) -> Iterator[None]:
    """Runs each action again and again on a thread of its own."""
    stop = threading.Event()

    def repeat(action: Callable[[], object]) -> None:
        while not stop.is_set():
            action()

    with ThreadPoolExecutor(len(actions)) as threads:
        loops = [threads.submit(repeat, action) for action in actions]
        try:
            yield
        finally:
            stop.set()
        for loop in loops:
            loop.result()


class Site:
    """The first hosts are the replicas, the next ones have the jobs' pools, and the last one is maintained."""

    def __init__(self, cluster: Cluster, delay_ms: int) -> None:
        self.cluster, self.delay_ms = cluster, delay_ms
        self.maintained = cluster.hosts[-1]
        self.job_hosts = cluster.hosts[REPLICAS:-1][:POOL_RANKS]
        ranks = {member["addr"]: member["rank"] for member in cluster.response("system", "query")["members"]}
        self.ranks = {host: ranks[host.address] for host in cluster.hosts}
        self.pools: dict[str, list[Host]] = {}  # by UUID; not those of the jobs
        self.job_commands: list[bool] = []  # whether each succeeded
        self.failures: Counter[str] = Counter()
        self.begin = time.monotonic()

    def say(self, text: str) -> None:
        print(f"# {time.monotonic() - self.begin:4.0f} s, {len(self.pools)} pools: {text}\n", end="", flush=True)

    def dmg(self, *args: str) -> str:
        return run(self.cluster.dmg_argv(*args))

    def create(self, label: str, hosts: list[Host]) -> str:
        redundancy = ["--properties=rd_fac:1", "--nsvc=3"] if len(hosts) == POOL_RANKS else []
        ranks = ",".join(str(self.ranks[host]) for host in hosts)
        reply = self.dmg("-j", "pool", "create", "--scm-size=16MiB", f"--ranks={ranks}", *redundancy, label)
        return str(json.loads(reply)["response"]["uuid"])

    def grow(self, pools: int) -> None:
        """Adds pools without the delay. Every host gets the same share of them."""
        hosts = self.cluster.hosts

        def add(number: int) -> None:
            stride = 1 + number // len(hosts) % ((len(hosts) - 1) // 2)
            chosen = [hosts[(number + stride * step) % len(hosts)] for step in range(POOL_RANKS)]
            self.pools[self.create(f"project{number}", chosen)] = chosen

        (self.cluster.dir / "delay_ms").write_text("0")
        with ThreadPoolExecutor(8) as threads:
            list(threads.map(add, range(len(self.pools), pools)))
        wait_until(120, "health is OK", lambda: bool(self.cluster.response("system", "health", "--refresh")), 1)
        (self.cluster.dir / "delay_ms").write_text(str(self.delay_ms))
        self.say(f"created; {self.pools_of(self.maintained)} use the maintained host")

    def pools_of(self, host: Host) -> int:
        return sum(host in hosts for hosts in self.pools.values())

    def succeeds(self, action: Callable[[], object]) -> bool:
        try:
            action()
        except BenchError as error:
            kind = re.sub(r"\d+", "", str(error))[:120]
            self.failures[kind] += 1
            if self.failures[kind] <= SIMILAR_FAILURES:
                self.say(f"FAILED: {error}")
            return False
        return True

    def job(self) -> None:
        """The prolog and the epilog of docs/scripting.md."""
        label = f"job-{threading.get_native_id()}-{len(self.job_commands)}"
        created = self.succeeds(lambda: self.create(label, self.job_hosts))
        self.job_commands.append(created)
        if created:
            self.job_commands.append(self.succeeds(lambda: self.dmg("pool", "destroy", "--force", "-r", label)))
        else:
            self.cluster.response("pool", "destroy", "--force", "-r", label)  # it may exist all the same

    @contextmanager
    def jobs(self) -> Iterator[None]:
        with repeated(*[self.job] * JOB_LOOPS):
            yield

    @contextmanager
    def recorded_calls(self) -> Iterator[list[Call]]:
        """Afterwards, the list has the calls to all engines, except those about the jobs' pools."""
        calls: list[Call] = []
        with open(self.cluster.dir / "calls") as log:
            log.seek(0, 2)
            yield calls
            lines = [line.split() for line in log if line.endswith("\n")]
        calls += (Call(int(method), pool) for _, method, pool in lines if pool == "-" or pool in self.pools)

    def end_maintenance(self) -> None:
        """Cleans up after planned work that has failed."""
        self.cluster.response("system", "rolling-restart", "--abort")
        for reservation in self.cluster.response("system", "maintenance", "list").get("reservations") or []:
            self.dmg("system", "maintenance", "exit", reservation["host"])


@contextmanager
def slow_site(bench: Bench, hosts: int, delay_ms: int) -> Iterator[Site]:
    if hosts < REPLICAS + 2:
        raise BenchError(f"a busy site needs at least {REPLICAS + 2} hosts")
    with Cluster(bench, hosts, "ec:P-256", replicas=REPLICAS) as cluster:
        sockets = [host.dir / "run" for host in cluster.hosts]
        with subprocess.Popen([TOP / "tests/lib/slow_engines", cluster.dir, *sockets]) as proxy:
            try:
                wait_until(30, "the proxy covers the engines", (cluster.dir / "ready").exists)
                yield Site(cluster, delay_ms)
                if proxy.poll() is not None:
                    raise BenchError("the proxy has exited, so calls were not delayed")
            finally:
                proxy.terminate()
