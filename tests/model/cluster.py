"""Real servers on one machine, and the programs that an administrator runs against them."""
import json
import os
import re
import resource
import shutil
import signal
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

# Below the ephemeral ports, and different for runs that share a network namespace.
PORT = 11000 + os.getpid() % 2000 * 10
# Only bounds a hang: no check depends on how long something took.
DEADLINE_S = int(os.environ.get("MODEL_DEADLINE_S", 120))
CRASH = re.compile(r"Sanitizer|runtime error:|Assertion .* failed|double free|signal: (aborted|segmentation|bus error)")


class Violation(Exception):
    """The system did something that the model forbids."""


class NotYet(Exception):
    """A condition that must hold eventually does not hold now."""


@dataclass
class Result:
    status: int  # None: abandoned before it ended
    out: str
    err: str

    @property
    def ok(self):
        return self.status == 0

    @property
    def response(self):
        return json.loads(self.out)["response"]

    @property
    def text(self):
        return " ".join((self.out + self.err).split())[:1200]


class Host:
    def __init__(self, cluster, number):
        self.cluster = cluster
        self.number = number
        self.ip, self.prefix = cluster.network.attach(number)
        self.address = f"{self.ip}:{PORT}"
        self.old_address = None
        self.lost = False  # dead for good
        self.wiped = False  # its storage is lost, and not yet formatted
        self.reformatted = False  # after such a loss; the leader may refuse its join
        self.dir = cluster.dir / f"host{number}"
        self.scm = self.dir / "scm"
        self.database = self.scm / "control_raft"
        self.config = self.dir / "server.yml"
        self.output = self.dir / "server.out"
        self.process = None
        self.frozen = False
        self.started_at = 0
        self.crashes = 0
        self.scm.mkdir(parents=True)
        (self.dir / "run").mkdir()
        self.output.touch()

    def __repr__(self):
        return f"host{self.number}"

    @property
    def up(self):
        return self.process is not None and not self.frozen

    def configure(self, replicas):
        self.config.write_text(json.dumps({
            "name": "daos_server", "port": PORT, "control_addr": self.ip,
            "mgmt_svc_replicas": [host.address for host in replicas], "fault_path": f"/{self}",
            "control_log_file": str(self.dir / "server.log"), "control_log_mask": "DEBUG",
            "socket_dir": str(self.dir / "run"), "provider": "ofi+tcp", "system_ram_reserved": 1,
            "disable_hugepages": True, "engine_path": str(self.cluster.bin / "daos_engine"),
            "transport_config": {**self.cluster.transport("server"),
                                 "client_cert_dir": str(self.cluster.certs / "clients")},
            "engines": [{
                "targets": 1, "nr_xs_helpers": 0, "first_core": 0, "fabric_iface": self.cluster.network.interface,
                "fabric_iface_port": PORT + self.number,
                "log_file": str(self.dir / "engine.log"), "log_mask": "INFO",
                "env_vars": self.cluster.engine_env,
                "env_pass_through": ["ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS"],
                "storage": [{"class": "dir", "scm_mount": str(self.scm)}]}]}, indent=1))

    def start(self):
        self.started_at = self.output.stat().st_size
        with self.output.open("ab") as output:
            self.process = subprocess.Popen(
                [*self.prefix, self.cluster.bin / "daos_server", "start", "-o", self.config],
                stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                env={**os.environ, "STATE_DIRECTORY": str(self.dir / "run")})
        resource.prlimit(self.process.pid, resource.RLIMIT_CORE, (0, 0))
        self.await_output("listening on")

    def await_output(self, text):
        def printed():
            if text.encode() not in self.output.read_bytes()[self.started_at:]:
                raise NotYet(f"{self} has not printed '{text}'")
        self.cluster.eventually(printed)

    def children(self):
        path = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children")
        return path.read_text().split() if path.exists() else []

    def engines(self):
        return [pid for pid in self.children() if os.path.realpath(f"/proc/{pid}/exe").endswith("/daos_engine")]

    def starts(self):
        """How often a server began to listen."""
        return self.output.read_bytes().count(b"listening on")

    def reexec(self, timeout_s):
        return self.cluster.run("daos_server", "reexec", "-o", self.config, "--timeout", timeout_s, prefix=self.prefix)

    def recoveries(self):
        return self.output.read_bytes().count(b"it recovered and took over")

    def crash(self, signum):
        """Returns when the server listens again."""
        starts = self.starts()
        self.crashes += 1
        self.process.send_signal(signum)

        def recovered():
            if self.recoveries() < self.crashes or self.starts() == starts:
                raise NotYet(f"{self} has not recovered from its crash")
        self.cluster.eventually(recovered)

    def stop(self, kill=False):
        engines = self.children()
        process, self.process, self.frozen = self.process, None, False
        process.send_signal(signal.SIGKILL if kill else signal.SIGTERM)
        try:
            status = process.wait(DEADLINE_S)
        except subprocess.TimeoutExpired:
            process.kill()
            raise Violation(f"{self} does not stop") from None
        if status != (-signal.SIGKILL if kill else 0):
            raise Violation(f"{self} ended with status {status}")

        def engines_gone():
            if any(os.path.exists(f"/proc/{pid}/exe") for pid in engines):
                raise NotYet(f"an engine outlives the server of {self}")
        self.cluster.eventually(engines_gone)

    def freeze(self):
        self.process.send_signal(signal.SIGSTOP)
        self.frozen = True

    def resume(self):
        if self.process is None:
            self.start()
        elif self.frozen:
            self.process.send_signal(signal.SIGCONT)
            self.frozen = False

    def restart(self):
        if self.process:
            self.stop(kill=self.frozen)
        self.start()

    def move(self):
        """Needs the loopback network."""
        self.old_address = self.address
        self.ip, _ = self.cluster.network.attach(self.number + 10)
        self.address = f"{self.ip}:{PORT}"

    def wipe(self):
        shutil.rmtree(self.scm)
        self.scm.mkdir()

    def ms(self, *args):
        return self.cluster.run("daos_server", "ms", *args, "-o", self.config, prefix=self.prefix)


class Cluster:
    def __init__(self, bin_dir, certs, directory, size, network):
        self.bin, self.certs, self.dir, self.network = bin_dir, certs, directory, network
        self.engine_env = []
        self.violations = []  # that other threads have found
        self.hosts = [Host(self, number) for number in range(1, size + 1)]
        self.configure_clients()

    def configure_clients(self):
        for role in "admin", "agent":
            (self.dir / f"{role}.yml").write_text(json.dumps({
                "name": "daos_server", "port": PORT, "hostlist": [host.address for host in self.hosts if not host.lost],
                "transport_config": self.transport(role)}))

    def transport(self, role):
        return {"ca_cert": f"{self.certs}/daosCA.crt", "cert": f"{self.certs}/{role}.crt",
                "key": f"{self.certs}/{role}.key"}

    def run(self, program, *args, patience=DEADLINE_S, prefix=()):
        """Runs a command. After `patience` seconds it is abandoned, and its effect is unknown."""
        args = [str(arg) for arg in args]
        try:
            done = subprocess.run([*prefix, self.bin / program, *args], stdin=subprocess.DEVNULL,
                                  capture_output=True, text=True, timeout=patience)
            result = Result(done.returncode, done.stdout, done.stderr)
        except subprocess.TimeoutExpired as expired:
            result = Result(None, "", (expired.stderr or b"").decode() + "no answer")
        with (self.dir / "commands.log").open("a") as log:
            print(time.strftime("%T"), program, *args, "->", result.status, result.text, file=log)
        if (result.status or 0) < 0 or CRASH.search(result.err):
            raise Violation(f"{program} {' '.join(args)} crashed: {result.text}")
        return result

    def dmg(self, *args, **options):
        return self.run("dmg", "-o", self.dir / "admin.yml", "-j", *args, **options)

    def kv(self, *args, **options):
        return self.run("daos_kv", "-o", self.dir / "agent.yml", *args, **options)

    def check_processes(self):
        if self.violations:
            raise self.violations[0]
        for host in self.hosts:
            if host.process and host.process.poll() is not None:
                raise Violation(f"the server of {host} ended by itself with status {host.process.returncode}")
            if host.recoveries() > host.crashes:
                raise Violation(f"the server of {host} crashed by itself")
            for line in host.output.read_text(errors="replace").splitlines():
                if CRASH.search(line) or "system database has stopped" in line:
                    raise Violation(f"{host}: {line}")

    def eventually(self, condition):
        """Polls until `condition` no longer raises NotYet, and returns its result."""
        deadline, interval = time.monotonic() + DEADLINE_S, 0.02
        while True:
            try:
                return condition()
            except NotYet as pending:
                self.check_processes()
                if time.monotonic() > deadline:
                    raise Violation(f"still true at the deadline: {pending}") from None
            time.sleep(interval)
            interval = min(interval * 1.5, 0.5)

    def close(self):
        for host in self.hosts:
            if host.process:
                host.process.kill()
                host.process.wait()
        self.network.close()
