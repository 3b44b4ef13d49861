"""daos_agent, beside upstream's. Both use TLS and the same server; the client is this script."""
import os
import select
import socket
import struct
import subprocess
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Optional

from .bench import OURS, UPSTREAM, Bench, Side, measures
from .cluster import Cluster
from .process import BenchError, memory_mib, seconds_of, wait_until
from .table import samples

CLIENTS = 256
CALLS = 100_000
IDLE_SECONDS = 10
GET_ATTACH_INFO = b"\x08\x02\x10\xce\x01"  # a packed drpc.Call of module 2, method 206
REQUEST_CREDENTIALS = b"\x08\x01\x10\x65"  # module 1, method 101
CRYPTO_POLICY = "openssl_conf=init\n[init]\nssl_conf=ssl\n[ssl]\nsystem_default=tls\n[tls]\nMinProtocol=TLSv1.2\n"


class Agent:
    def __init__(self, cluster: Cluster, side: Side) -> None:
        self.side = side
        self.dir = cluster.dir / f"agent-{side.name}"
        self.dir.mkdir()
        (self.dir / "agent.yml").write_text(
            f"access_points: {[host.address for host in cluster.replicas]}\nruntime_dir: {self.dir}\n"
            "fabric_ifaces: [{numa_node: 0, devices: [{iface: lo, domain: lo}]}]\n"
            "credential_config: {cache_expiration: 1h}\n" + cluster.transport("agent"))
        self.path = str(self.dir / "daos_agent.sock")
        self.child: Optional[subprocess.Popen[bytes]] = None
        self.pid = 0

    def accepts(self) -> bool:
        if self.child is None or self.child.poll() is not None:
            raise BenchError(f"daos_agent exited: {(self.dir / 'output').read_text(errors='replace')[-2000:]}")
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as sock:
            return sock.connect_ex(self.path) == 0

    def restart(self, env: Optional[dict[str, str]] = None) -> float:
        """Returns the seconds until the socket accepts."""
        self.stop()
        with open(self.dir / "output", "wb") as out:
            begin = time.perf_counter()
            self.child = subprocess.Popen([self.side.bin / "daos_agent", "-o", self.dir / "agent.yml"],
                                          stdout=out, stderr=out, env=env)
        self.pid = self.child.pid
        wait_until(60, "daos_agent listens", self.accepts, 0.0002)
        return time.perf_counter() - begin

    def stop(self) -> None:
        if self.child is not None:
            self.child.kill()
            self.child.wait()

    def send(self, call: bytes) -> socket.socket:
        """On a new connection, as libdaos does."""
        sock = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        sock.connect(self.path)
        sock.send(struct.pack("QQII", len(call), len(call), 0, 1) + call)
        return sock

    def call(self, call: bytes, count: int = 1) -> None:
        for _ in range(count):
            with self.send(call) as sock:
                if not is_served(sock, call):
                    raise BenchError(f"{self.side.name} daos_agent refused a call; see {self.dir}/output")

    def context_switches(self) -> int:
        lines = (line for status in Path(f"/proc/{self.pid}/task").glob("*/status")
                 for line in status.read_text().splitlines())
        return sum(int(line.split()[1]) for line in lines if "ctxt_switches" in line)


def is_served(sock: socket.socket, call: bytes) -> bool:
    return (b"ofi+tcp" if call == GET_ATTACH_INFO else b"agent") in sock.recv(65536)


def served_at_once(agent: Agent) -> int:
    """All clients ask an agent that has just started for attach information, and then for credentials."""
    served = set(range(CLIENTS))
    for call in (GET_ATTACH_INFO, REQUEST_CREDENTIALS):
        with ExitStack() as stack:
            for number, sock in enumerate([stack.enter_context(agent.send(call)) for _ in range(CLIENTS)]):
                if not select.select([sock], [], [], 60)[0] or not is_served(sock, call):
                    served.discard(number)
    return len(served)


def measure_start(bench: Bench, agents: list[Agent]) -> None:
    starts, resident, latency = samples(), samples(), samples()
    for _ in range(4 * bench.runs):
        for agent in agents:
            starts[agent.side.name].append(agent.restart() * 1e3)
            time.sleep(0.1)  # upstream's agent still sets up its signals
            resident[agent.side.name].append(memory_mib(agent.pid))
            agent.call(GET_ATTACH_INFO)
            latency[agent.side.name] += [seconds_of(lambda: agent.call(GET_ATTACH_INFO)) * 1e6 for _ in range(1000)]
    half = min(resident[UPSTREAM]) / 2 if resident[UPSTREAM] else 8.5
    bench.table.value("agent memory, idle", resident[OURS], "MiB", "Rss with certificates loaded",
                      at_most=round(half, 1), upstream=resident[UPSTREAM])
    bench.table.time("agent start", starts[OURS], "ms", "exec until the socket accepts", bench.floors.process,
                     upstream=starts[UPSTREAM], lead=5)
    bench.table.time("agent, cached attach info", latency[OURS], "us", "connect, call and close",
                     bench.floors.process, upstream=latency[UPSTREAM], lead=5)


def measure_first_answer(bench: Bench, agents: list[Agent]) -> None:
    """The start leaves the TLS context to the first request, unless the host has a crypto policy."""
    answered, checked = samples(), samples()
    policy = agents[0].dir / "openssl.cnf"
    policy.write_text(CRYPTO_POLICY)
    for _ in range(4 * bench.runs):
        for agent in agents:
            name = agent.side.name
            checked[name].append(agent.restart({**os.environ, "OPENSSL_CONF": str(policy)}) * 1e3)
            answered[name].append((agent.restart() + seconds_of(lambda: agent.call(GET_ATTACH_INFO))) * 1e3)
    bench.table.time("agent start with a crypto policy", checked[OURS], "ms", "exec until the socket accepts",
                     bench.floors.process, upstream=checked[UPSTREAM])
    bench.table.time("agent start and first attach info", answered[OURS], "ms", "with the handshake",
                     bench.floors.process, upstream=answered[UPSTREAM])


def measure_burst(bench: Bench, agents: list[Agent]) -> None:
    served, took = samples(), samples()
    for _ in range(bench.few_runs):
        for agent in agents:
            agent.restart()
            name = agent.side.name
            took[name].append(seconds_of(lambda: served[name].append(served_at_once(agent))) * 1e3)
    bench.table.value("agent, 256 clients at once: served", [min(served[OURS])], "clients", "worst run; cold caches",
                      at_least=CLIENTS, upstream=served[UPSTREAM])
    bench.table.time("agent, 256 clients at once: time", took[OURS], "ms", "attach info, then credentials",
                     bench.floors.process, upstream=took[UPSTREAM])


def measure_growth(bench: Bench, agents: list[Agent]) -> None:
    growth, after = samples(), samples()
    for agent in agents * bench.few_runs:
        agent.restart()
        resident = []
        for count in (1000, CALLS):
            agent.call(GET_ATTACH_INFO, count // 2)
            agent.call(REQUEST_CREDENTIALS, count // 2)
            resident.append(memory_mib(agent.pid))
        after[agent.side.name].append(resident[1])
        growth[agent.side.name].append(resident[1] - resident[0])
    bench.table.value("agent memory after 100,000 calls", after[OURS], "MiB", "Rss; attach info and credentials",
                      upstream=after[UPSTREAM])
    bench.table.value("agent memory growth over 100,000 calls", growth[OURS], "MiB", "after the first 1,000",
                      at_most=0.25, upstream=growth[UPSTREAM])


def measure_wakeups(bench: Bench, agents: list[Agent]) -> None:
    wakeups = samples()
    for agent in agents:
        agent.restart()
        agent.call(GET_ATTACH_INFO)
        agent.call(REQUEST_CREDENTIALS)
    time.sleep(2)  # connections close
    before = [agent.context_switches() for agent in agents]
    time.sleep(IDLE_SECONDS)
    for agent, count in zip(agents, before):
        wakeups[agent.side.name].append(agent.context_switches() - count)
    bench.table.value("agent wake-ups, idle", wakeups[OURS], f"in {IDLE_SECONDS} s", "context switches of all threads",
                      at_most=0, upstream=wakeups[UPSTREAM])


PARTS = {
    measure_start: ("agent memory, idle", "agent start", "agent, cached attach info"),
    measure_first_answer: ("agent start with a crypto policy", "agent start and first attach info"),
    measure_burst: ("agent, 256 clients at once",),
    measure_growth: ("agent memory after 100,000 calls", "agent memory growth over 100,000 calls"),
    measure_wakeups: ("agent wake-ups, idle",),
}


@measures(*(name for names in PARTS.values() for name in names))
def agents(bench: Bench) -> None:
    with Cluster(bench) as cluster, ExitStack() as stack:
        sides = [Agent(cluster, side) for side in bench.sides]
        for agent in sides:
            stack.callback(agent.stop)
        for measure, names in PARTS.items():
            if bench.table.wants(*names):
                measure(bench, sides)
