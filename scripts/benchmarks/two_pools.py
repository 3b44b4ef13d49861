"""Six hosts with upstream's engine and two pools. Each pool has a client that verifies, and a series of new clients."""
import os
import re
import subprocess
import sys
import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from . import dfs_client
from .bench import Bench, Side
from .cluster import Cluster, Host
from .load import start_agent
from .process import BenchError, output, wait_until

ENGINE_ENV = {"DAOS_DTX_BATCHED_ULT_MAX": "0", "D_LOG_FLUSH": "INFO"}  # Pool.copies() reads the log
NEW_CLIENT_PAUSE_S = 5
STRIPE_BYTES = 64 << 10


class Container(NamedTuple):
    label: str
    file_class: str
    dir_class: str
    properties: str
    block_bytes: int


REPLICATED = Container("replicated", "RP_2G2", "RP_2G1", "rd_fac:1", STRIPE_BYTES)
CODED = Container("coded", "EC_2P1G1", "RP_2G1", f"rd_fac:1,ec_cell_sz:{STRIPE_BYTES // 2}", STRIPE_BYTES)
CODED_IN_PARTS = CODED._replace(block_bytes=STRIPE_BYTES // 4)
PLAIN = Container("plain", "SX", "S1", "rd_fac:0", STRIPE_BYTES)


class Call(NamedTuple):
    result: str
    begin: float
    seconds: float


def member_of(host: Host) -> Any:
    members = host.cluster.response("system", "query")["members"]
    return next(member for member in members if member["addr"].endswith(f":{host.port}"))


def rank_of(host: Host) -> int:
    return int(member_of(host)["rank"])


class Pool:
    def __init__(self, stack: ExitStack, label: str, hosts: Sequence[Host], containers: Sequence[Container],
                 peer: Path, env: dict[str, str]) -> None:
        self.cluster = hosts[0].cluster
        self.label = label
        self.daos = peer / "daos"
        self.env = env
        ranks = ",".join(str(rank_of(host)) for host in hosts)
        self.cluster.dmg("pool", "create", "--scm-size=256MB", "--properties=rd_fac:1,svc_rf:1", f"--ranks={ranks}",
                         label)
        for container in containers:
            output([self.daos, "container", "create", "--type=POSIX", f"--file-oclass={container.file_class}",
                    f"--dir-oclass={container.dir_class}", f"--properties={container.properties}", label,
                    container.label], env)
        self.record = Path(env["D_LOG_FILE"]).with_name(f"{label}.log")
        with open(self.record, "wb") as record:
            self.client = stack.enter_context(subprocess.Popen(
                [sys.executable, dfs_client.__file__, peer.parent / "lib64/libdfs.so", label,
                 *(f"{container.label}:{container.block_bytes}" for container in containers)],
                stdin=subprocess.PIPE, stdout=record, bufsize=0, env={**os.environ, **env}))
        stack.callback(self.client.kill)
        self.connects: list[Call] = []
        self.stopping = threading.Event()
        self.new_clients = threading.Thread(target=self.connect_repeatedly, daemon=True)
        stack.callback(self.stopping.set)

    def calls(self) -> list[Call]:
        lines = self.record.read_text().split("\n")[:-1]
        return [Call(result, float(begin), float(seconds)) for result, begin, seconds in map(str.split, lines)]

    def count(self, result: str) -> int:
        return sum(call.result == result for call in self.calls())

    def is_running(self) -> bool:
        if self.client.poll() is not None:
            raise BenchError(f"the client of the pool {self.label} has exited")
        return self.count("running") > 0

    def connect_repeatedly(self) -> None:
        while not self.stopping.wait(NEW_CLIENT_PAUSE_S):
            begin = time.monotonic()
            done = subprocess.run(["timeout", "-sKILL", "300", self.daos, "container", "query", self.label,
                                   REPLICATED.label], capture_output=True, check=False, env={**os.environ, **self.env})
            self.connects.append(Call("failed" if done.returncode else "ok", begin, time.monotonic() - begin))

    def stop_updates(self) -> None:
        if self.client.stdin is not None and self.client.poll() is None:
            self.client.stdin.write(b"\n")

    def verify_all(self) -> None:
        """Ends the clients."""
        self.stopping.set()
        try:
            self.client.communicate(timeout=300)
        except subprocess.TimeoutExpired:
            raise BenchError(f"I/O does not continue in the pool {self.label}") from None
        if self.client.returncode != 0:
            raise BenchError(f"the client of the pool {self.label} gave up")
        self.new_clients.join()

    def longest(self, begin: float, end: float) -> float:
        """The seconds of the longest read or write that began in this period."""
        return max((call.seconds for call in self.calls() if begin <= call.begin < end), default=0)

    def query(self) -> Any:
        return self.cluster.response("pool", "query", "--health-only", self.label)

    def map_changes(self) -> int:
        """Each exclusion and each rebuild raises the version of the pool map, which starts at 1."""
        pool: dict[str, int] = wait_until(120, f"the pool {self.label} answers", self.query, 2)
        return pool["version"] - 1

    def await_rebuild(self, rank: int, excluded: bool) -> None:
        def is_done() -> bool:
            pool = self.query()
            return bool(pool and (rank in (pool.get("disabled_ranks") or [])) == excluded
                        and pool["rebuild"]["state"] == "done" and not pool["rebuild"]["degraded"])

        wait_until(300, f"the pool {self.label} has rebuilt rank {rank}", is_done, 1)

    def copies(self) -> int:
        """The rebuilds that moved data. A query shows only the last, so this reads the engines' logs."""
        logs = "".join(host.engine_log.read_text(errors="replace") for host in self.cluster.hosts)
        return len(set(re.findall(rf"rb=({self.query()['uuid'][:8]}/\d+)\S* \[completed\].* size= ?[1-9]", logs)))


class System(NamedTuple):
    cluster: Cluster
    near: Pool  # on hosts 1 to 3 and 6; host 6 is the one that is switched off
    far: Pool  # on hosts 1 to 5

    def verify_all(self) -> dict[str, float]:
        pools = (self.near, self.far)
        for pool in pools:
            pool.verify_all()
        seen: dict[str, float] = {result: sum(pool.count(result) for pool in pools)
                                  for result in ("ok", "failed", "wrong")}
        seen["failed"] += sum(call.result == "failed" for pool in pools for call in pool.connects)
        return seen


@contextmanager
def two_pools(bench: Bench, side: Side, peer: Path, near: Sequence[Container],
              far: Sequence[Container], crt_timeout_s: int) -> Iterator[System]:
    with ExitStack() as stack:
        cluster = stack.enter_context(Cluster(bench, 6, side=side, upstream_engine=True, engine_env=ENGINE_ENV,
                                              extra_config=f"crt_timeout: {crt_timeout_s}\n", replicas=3))
        env = start_agent(stack, cluster)
        system = System(cluster, Pool(stack, "near", [*cluster.replicas, cluster.hosts[5]], near, peer, env),
                        Pool(stack, "far", cluster.hosts[:5], far, peer, env))
        for pool in (system.near, system.far):
            wait_until(300, "the client has written its files", pool.is_running, 0.5)
            pool.new_clients.start()
        yield system
