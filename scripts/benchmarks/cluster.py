"""Systems on loopback, of our servers or upstream's. Every host has one engine, and by default a replica."""
import json
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any, Iterator, Optional

from .bench import OURS, UPSTREAM, Bench, Side
from .process import Argv, BenchError, figures, free_port, output, wait_until

RSA = "rsa:3072"
PLAINTEXT = None
QUICK_JOINS = ("--window", "64")  # for a set-up: upstream slows down when all hosts join at once
# Upstream's engines and clients otherwise allocate a gigabyte of network buffers each. With fewer, a rebuild can hang.
SMALL_BUFFERS = {"D_POST_INIT": "64", "D_POST_INCR": "32", "D_MRECV_BUF": "8", "D_MRECV_BUF_COPY": "7",
                 "FI_OFI_RXM_MSG_RX_SIZE": "128", "FI_OFI_RXM_BUFFER_SIZE": "4352"}
UPSTREAM_ENGINE_ENV = {"DAOS_TARGET_OVERSUBSCRIBE": "1", "DAOS_MD_CAP": "128", "DAOS_SCHED_RELAX_INTVL": "4",
                       **SMALL_BUFFERS}
if "ENGINE_PRELOAD" in os.environ:
    UPSTREAM_ENGINE_ENV["LD_PRELOAD"] = os.environ["ENGINE_PRELOAD"]


class Host:
    def __init__(self, cluster: "Cluster", number: int) -> None:
        self.cluster = cluster
        self.number = number
        self.ip = f"127.0.1.{number}"
        self.port = free_port()  # upstream's server binds all addresses
        self.address = f"{self.ip}:{self.port}"
        self.dir = cluster.dir / f"host{number}"
        self.config = self.dir / "server.yml"
        self.log = self.dir / "server.log"
        self.engine_log = self.dir / "engine.log"
        self.storage = self.dir / "scm"
        self.child: Optional[subprocess.Popen[bytes]] = None
        self.pid = 0

    def configure(self, extra: str) -> None:
        cluster = self.cluster
        (self.dir / "run").mkdir(parents=True)
        self.storage.mkdir()
        own_keys = f"control_addr: {self.ip}\nms_backup_dir: {self.dir}/backups\n" if cluster.side.name == OURS else ""
        env_vars = [f"{key}={value}" for key, value in {**UPSTREAM_ENGINE_ENV, **cluster.engine_env}.items()]
        engine_keys = ""
        if cluster.upstream_engine:
            engine_keys = f"  env_pass_through: [LD_LIBRARY_PATH]\n  env_vars: {env_vars}\n"
        # Upstream's engine also takes the next ports, and needs them again after a restart.
        fabric_port = 31000 + 100 * self.number if cluster.upstream_engine else free_port()
        self.config.write_text(f"""\
name: daos_server
port: {self.port}
mgmt_svc_replicas: {[host.address for host in cluster.replicas]}
fault_path: /replica{self.number}
control_log_file: {self.log}
control_log_mask: {cluster.log_mask}
socket_dir: {self.dir}/run
provider: {cluster.provider}
system_ram_reserved: 1
disable_hugepages: true
disable_vmd: true
{own_keys}{extra}{cluster.transport("server")}\
engines:
- targets: 1
  nr_xs_helpers: 0
  first_core: 0
  fabric_iface: lo
  fabric_iface_port: {fabric_port}
  log_file: {self.engine_log}
  log_mask: INFO
{engine_keys}  storage:
  - scm_mount: {self.storage}
""" + ("    class: ram\n    scm_size: 4\n" if cluster.ramdisk else "    class: dir\n"))

    def logged(self, text: str) -> int:
        return self.log.read_text(errors="replace").count(text) if self.log.exists() else 0

    def listens(self) -> bool:
        if self.child is None or self.child.poll() is not None:
            raise BenchError(f"daos_server exited: {(self.dir / 'output').read_text(errors='replace')[-2000:]}")
        with socket.socket() as sock:
            return sock.connect_ex((self.ip, self.port)) == 0

    def spawn(self, wrapper: Argv) -> float:
        side = self.cluster.side
        path = f"{self.cluster.dir}/bin:{side.bin}:{os.environ['PATH']}"
        with open(self.dir / "output", "wb") as out:
            begin = time.perf_counter()
            self.child = subprocess.Popen([*wrapper, self.cluster.server, "start", "--auto-format", "-o", self.config],
                                          stdout=out, stderr=out, cwd=self.dir,
                                          env={**os.environ, **self.cluster.environment, "PATH": path})
        self.pid = self.child.pid
        wait_until(60, "daos_server listens", self.listens, 0.0002)
        return time.perf_counter() - begin

    def start(self) -> float:
        """Returns the seconds until the port accepts. Blank storage is formatted."""
        self.log.write_text("")
        if self.cluster.side.name == OURS:
            # Upstream's engines of different hosts use the same keys for shared memory.
            return self.spawn(["unshare", "--ipc"] if self.cluster.upstream_engine else [])
        # Upstream's server refuses to run beside a process of its name, and takes the first replica address
        # that is on an interface for its own.
        output(["ip", "address", "add", f"{self.ip}/32", "dev", "lo"])
        try:
            seconds = self.spawn(["unshare", "--ipc", "--pid", "--fork", "--mount-proc", "--propagation", "unchanged"])
            self.pid = int(Path(f"/proc/{self.pid}/task/{self.pid}/children").read_text())
            wait_until(60, "upstream has opened its database", lambda: self.logged("Starting I/O Engine"))
        finally:
            output(["ip", "address", "del", f"{self.ip}/32", "dev", "lo"])
        return seconds

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        if self.child is not None and self.child.poll() is None:
            os.kill(self.pid, how)
            self.child.wait()
        self.child = None

    @contextmanager
    def hung(self) -> Iterator[None]:
        os.kill(self.pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(self.pid, signal.SIGCONT)

    def engine_pid(self) -> int:
        """Sockets of earlier engines may have stayed, and so may their zombies."""
        pids = (int(path.stem.rsplit("_", 1)[1]) for path in (self.dir / "run").glob("daos_engine_*.sock"))
        return next(pid for pid in pids if Path(f"/proc/{pid}/exe").exists())


class Cluster:
    """Use it in a `with` statement, which starts and formats it and waits for all ranks."""

    provider = os.environ.get("UPSTREAM_PROVIDER", "ofi+tcp;ofi_rxm")

    def __init__(self, bench: Bench, hosts: int = 1, key: Optional[str] = RSA, *, side: Optional[Side] = None,
                 log_mask: str = "INFO", extra_config: str = "", upstream_engine: bool = False,
                 engine_env: Optional[dict[str, str]] = None, replicas: Optional[int] = None) -> None:
        """With `side`, the system is compared with the other side's: both then use a ramdisk, as upstream must."""
        self.bench = bench
        self.side = side or bench.ours
        self.ramdisk = side is not None and bench.peer is not None
        self.upstream_engine = upstream_engine
        self.engine_env = engine_env or {}  # for upstream's engine
        self.log_mask = log_mask
        self.environment: dict[str, str] = {}  # added for the servers
        self.certs = None if key is None else bench.certificates(key)
        self.dir = Path(tempfile.mkdtemp(prefix="c", dir=bench.scratch))
        self.hosts = [Host(self, number + 1) for number in range(hosts)]
        self.replicas = self.hosts[:replicas]
        self.control = self.dir / "control.yml"
        self.kv_config = self.dir / "kv.yml"
        self.server = self.side.bin / "daos_server"
        (self.dir / "bin").mkdir()
        engines = bench.peer if upstream_engine and bench.peer is not None else bench.ours
        (self.dir / "bin/daos_engine").symlink_to(engines.bin / "daos_engine")
        (self.dir / "bin/daos_hwprobe").symlink_to(bench.ours.bin / "daos_hwprobe")
        if self.side.name == UPSTREAM or upstream_engine:  # a server prefers the engine beside itself
            self.server = Path(shutil.copy(self.server, self.dir / "bin"))
        for host in self.hosts:
            host.configure(extra_config)
        hostlist = f"hostlist: {[host.address for host in self.hosts]}\n"
        self.control.write_text(hostlist + self.transport("admin"))
        self.kv_config.write_text(hostlist + self.transport("agent"))

    def transport(self, role: str) -> str:
        if self.certs is None:
            return "transport_config:\n  allow_insecure: true\n"
        clients = f"  client_cert_dir: {self.certs}/clients\n" if role == "server" else ""
        return (f"transport_config:\n  ca_cert: {self.certs}/daosCA.crt\n  cert: {self.certs}/{role}.crt\n"
                f"  key: {self.certs}/{role}.key\n{clients}")

    def __enter__(self) -> "Cluster":
        with ExitStack() as on_failure:
            on_failure.callback(self.close)
            self.route("add")
            for host in self.hosts:
                host.start()
            self.settle()
            on_failure.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def route(self, verb: str) -> None:
        """Upstream's leader takes a host that is no replica for itself, if it calls from an interface's address."""
        if self.side.name == UPSTREAM and self.replicas != self.hosts:
            output(["ip", "route", verb, "local", "127.0.1.0/24", "dev", "lo", "src", "127.0.2.1", "table", "local"])

    def close(self) -> None:
        for host in self.hosts:
            host.stop(signal.SIGKILL)
            if self.ramdisk:
                subprocess.run(["umount", "--lazy", host.storage], capture_output=True, check=False)
        if "KEEP" in os.environ:
            for log in self.dir.glob("*/*.log"):
                copy = os.environ["KEEP"] / log.relative_to(self.dir.parent)
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(log, copy)
        shutil.rmtree(self.dir, ignore_errors=True)
        self.route("del")

    def dmg_argv(self, *args: str) -> Argv:
        return [self.side.bin / "dmg", "-o", self.control, *args]

    def dmg(self, *args: str) -> str:
        return output(self.dmg_argv(*args))

    def response(self, *args: str) -> Any:
        """The response of a dmg command, or {} if it failed."""
        done = subprocess.run(self.dmg_argv("-j", *args), capture_output=True, text=True, check=False)
        return (json.loads(done.stdout)["response"] or {}) if done.returncode == 0 else {}

    def settle(self) -> None:
        """Waits until the rank of each host has joined and every replica votes."""
        def joined() -> bool:
            members = self.response("system", "query", f"--ranks=0-{len(self.hosts) - 1}").get("members") or []
            return [member["state"] for member in members] == ["joined"] * len(self.hosts)

        def voting() -> bool:
            replicas = self.response("system", "replica", "list").get("replicas") or []
            return sum(replica["role"] in ("leader", "voter") for replica in replicas) == len(self.replicas)

        wait_until(300 if self.upstream_engine else 90, "all ranks have joined", joined,
                   1 if self.upstream_engine else 0.05)
        if self.side.name == OURS:  # upstream's replicas vote from their join on
            wait_until(60, "all replicas vote", voting, 0.05)

    def leader(self) -> Host:
        def find() -> Optional[Host]:
            address = self.response("system", "leader-query").get("current_leader")
            return next((host for host in self.hosts if host.address == address), None)

        return wait_until(60, "a replica leads", find, 0.1)

    def leaderships_lost(self) -> int:
        text = "no longer leads" if self.side.name == OURS else "MS leader no longer running"
        return sum(host.logged(text) for host in self.hosts)

    def storm_argv(self, mode: str, *args: str, to: Optional[Host] = None) -> Argv:
        """The load generator, aimed at one host or at all. It reports the CPU time of that host, or of the first."""
        role = {"query": "admin", "attach": "agent"}.get(mode, "server")
        tls = [] if self.certs is None else ["--ca", f"{self.certs}/daosCA.crt", "--cert", f"{self.certs}/{role}.crt",
                                             "--key", f"{self.certs}/{role}.key"]
        hosts = self.hosts if to is None else [to]
        servers = [word for host in hosts for word in ("--server", host.address)]
        return [self.bench.tool("storm"), *servers, "--server-pid", str(hosts[0].pid), "--provider", self.provider,
                "--try-ms", "60000", "--state", self.dir / "storm", *tls, *args, mode]

    def storm(self, mode: str, *args: str, to: Optional[Host] = None) -> dict[str, float]:
        """The figures of one run. It fails if an answer was wrong."""
        return figures(output(self.storm_argv(mode, *args, to=to)))

    def add_ranks(self, count: int, *args: str) -> dict[str, float]:
        """Joins simulated ranks, two a host, at the leader. They stay members although no engine answers for them."""
        self.dmg("system", "set-prop", "self_heal:none")
        return self.storm("join", "--hosts", str(count // 2), *args, to=self.leader())


@contextmanager
def on_all_sides(bench: Bench, hosts: int = 1, key: Optional[str] = RSA) -> Iterator[list[Cluster]]:
    """Our system and, with a peer, an equal one of upstream's."""
    with ExitStack() as stack:
        yield [stack.enter_context(Cluster(bench, hosts, key, side=side)) for side in bench.sides]
