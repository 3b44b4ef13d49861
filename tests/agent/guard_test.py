"""The kernel's guard with plain TCP. It is attached to a new cgroup, and the storage host is a network namespace."""
import contextlib
import ctypes
import errno
import os
import select
import shutil
import socket
import subprocess
import time
from pathlib import Path

from fixtures import LOOPBACK, PROGRAM, AgentTest, ip, needs_root, wait_until
from wire import ATTACH, CONNECT, pack

LOADER = PROGRAM.with_name("daos_agent_guard")
NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--bounding-set=-all", "--no-new-privs"]
CLIENT, STORAGE, SECOND, STRANGER = "10.9.0.9", "10.9.0.1", "10.9.0.2", "10.9.0.3"
CLIENT6, STORAGE6 = "fd09::9", "fd09::1"
UNTOUCHED, GUARDED, UNANSWERED = (0, 0), (1, 300_000), (1, 45_000)
WARNING = "clients can hang when a storage host dies"
CLONE_NEWNET, TCP_REPAIR, BPF_PROG_TYPE_SOCK_OPS = 0x40000000, 19, 13
LONG_PATIENCE = 150  # without the guard, TCP takes a quarter of an hour, or for ever
libc = ctypes.CDLL(None, use_errno=True)


def options(connection):
    return (connection.getsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE),
            connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT))


def fill(connection):
    """Sends until the socket is full, and returns the number of bytes."""
    sent = 0
    with contextlib.suppress(BlockingIOError):
        while True:
            sent += connection.send(bytes(65536), socket.MSG_DONTWAIT)
    return sent


def await_error(connection):
    poll = select.poll()
    poll.register(connection, select.POLLERR)
    assert poll.poll(LONG_PATIENCE * 1000), "the connection stays open"
    return connection.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)


class GuardTest(AgentTest):
    def setUp(self):
        super().setUp()
        self.env = {"DAOS_AGENT_GUARD_DIR": str(self.dir / "guard")}
        self.service.variables = ["DAOS_CLIENT_GUARD=1"]
        self.set_hosts(STORAGE)

    def set_hosts(self, *addresses):
        self.service.uri = lambda rank: f"{self.service.provider}://{addresses[rank % len(addresses)]}:31416".encode()

    def loader(self, *arguments, prefix=()):
        return subprocess.run([*prefix, LOADER, *arguments], env={**os.environ, **self.env}, umask=0o077,
                              stderr=subprocess.PIPE, text=True)

    def warnings(self):
        return [line for line in self.log().splitlines() if WARNING in line]


class Missing(GuardTest):
    def setUp(self):
        super().setUp()
        self.start(LOOPBACK + "disable_caching: true", env=self.env)

    def test_clients_are_served_and_each_cause_is_logged_once(self):
        self.assertEqual(self.uris(), self.uris())
        self.assertRegex("\n".join(self.warnings()), r"^.*is not loaded in .*run systemctl restart daos_agent_guard.*$")
        failed = self.loader("start", "--cgroup", self.dir)
        self.assertEqual(failed.returncode, 1)
        self.assertIn(f"{self.dir} is no cgroup of version 2", failed.stderr)
        self.assertEqual(self.uris(), self.uris())
        self.assertRegex("\n".join(self.warnings()[1:]), r"^.*has failed: .* is no cgroup of version 2.*$")

    def test_systems_that_need_no_guard_cause_no_message(self):
        self.set_hosts("127.0.0.2", "[::1]")
        self.ask(ATTACH)
        self.set_hosts(STORAGE)
        self.service.provider = "ofi+verbs;ofi_rxm"
        self.ask(ATTACH)
        self.service.provider, self.service.variables = "ofi+tcp", ["DAOS_CLIENT_GUARD=0"]
        self.ask(ATTACH)
        self.assertEqual(self.warnings(), [])

    def test_the_loader_refuses_bad_words(self):
        for words in ([], ["begin"], ["stop", "now"], ["stop", "--user"]):
            refused = self.loader(*words)
            self.assertEqual(refused.returncode, 1)
            self.assertIn("usage:", refused.stderr)


@needs_root
class Loaded(GuardTest):
    def setUp(self):
        super().setUp()
        # The kernel allows BPF programs only to the root of the first user namespace, and a container may forbid them.
        probe = ctypes.CDLL("libbpf.so.1").libbpf_probe_bpf_prog_type
        if probe(BPF_PROG_TYPE_SOCK_OPS, None) != 1 or "cgroup2" not in Path("/proc/filesystems").read_text():
            self.skipTest("needs BPF and cgroups of version 2")
        self.enter_cgroup()
        self.add_storage_host()
        self.addCleanup(lambda: self.assertEqual(self.loader("stop").returncode, 0))
        self.load()
        os.chown(self.dir, 65534, 65534)
        shutil.copy(PROGRAM, self.dir)  # that user may not reach the build directory
        self.start(LOOPBACK + "disable_caching: true", NOBODY, self.env)

    def configure(self, config):
        return [self.dir / PROGRAM.name, *super().configure(config)[1:]]

    def enter_cgroup(self):
        create = Path(__file__).parent.parent / "lib/guard_cgroup"
        self.cgroup = Path(subprocess.check_output(create, text=True).strip())
        self.addCleanup(self.cgroup.rmdir)
        (self.cgroup / "cgroup.procs").write_text("0")
        self.addCleanup((self.cgroup.parent / "cgroup.procs").write_text, "0")

    def add_storage_host(self):
        self.here = self.closing(open("/proc/thread-self/ns/net"))
        self.assertEqual(libc.unshare(CLONE_NEWNET), 0)
        self.there = self.closing(open("/proc/thread-self/ns/net"))
        with self.on_storage_host():
            ip(f"link add name far type veth peer name near netns /proc/{os.getpid()}/fd/{self.here.fileno()}",
               "link set far up", f"address add {STORAGE6}/64 dev far nodad",
               *(f"address add {address}/32 dev far" for address in (STORAGE, SECOND, STRANGER)),
               f"route add {CLIENT} dev far")
        self.addCleanup(ip, "link delete near")
        ip("link set near up", f"address add {CLIENT}/24 dev near", f"address add {CLIENT6}/64 dev near nodad")

    @contextlib.contextmanager
    def on_storage_host(self):
        self.assertEqual(libc.setns(self.there.fileno(), CLONE_NEWNET), 0)
        try:
            yield
        finally:
            self.assertEqual(libc.setns(self.here.fileno(), CLONE_NEWNET), 0)

    def closing(self, thing):
        self.addCleanup(thing.close)
        return thing

    def load(self, user="65534"):
        loaded = self.loader("start", "--cgroup", self.cgroup, "--user", user)
        self.assertEqual(loaded.returncode, 0, loaded.stderr)

    def connect(self, address, port=0, source=None):
        """Returns the client's end and the host's."""
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        with self.on_storage_host():
            listener = socket.create_server((address, port), family=family)
        with listener:
            near = self.closing(socket.create_connection(listener.getsockname()[:2], source_address=source))
            return near, self.closing(listener.accept()[0])

    def accept(self, address):
        """The client's end of a connection that the host has made, through a listener for both families."""
        with socket.create_server(("::", 0), family=socket.AF_INET6, dualstack_ipv6=True) as listener:
            with self.on_storage_host():
                self.closing(socket.create_connection((CLIENT, listener.getsockname()[1]), source_address=(address, 0)))
            return self.closing(listener.accept()[0])

    def is_guarded(self, address):
        near, far = self.connect(address)
        with near, far:
            return options(near) == GUARDED

    def set_power(self, address, is_on):
        with self.on_storage_host():
            ip(f"address {'add' if is_on else 'delete'} {address}/32 dev far")

    def test_an_unprivileged_agent_has_only_the_storage_hosts_guarded_before_it_answers(self):
        self.set_hosts(STORAGE, f"[{STORAGE6}]")
        self.assertFalse(self.is_guarded(STORAGE))
        self.ask(ATTACH)
        for near in (self.connect(STORAGE)[0], self.connect(STORAGE6)[0], self.accept(STORAGE)):
            self.assertEqual(options(near), GUARDED)
        for near in (self.connect(STRANGER)[0], self.accept(STRANGER), self.connect(STORAGE, port=22)[0],
                     self.connect(STORAGE, source=(CLIENT, 900))[0]):
            self.assertEqual(options(near), UNTOUCHED)
        self.assertEqual(self.warnings(), [])

    def test_nothing_is_guarded_with_rdma_or_without_the_consent_of_the_servers(self):
        consent = self.service.variables
        for provider, variables in (("ofi+verbs;ofi_rxm", consent), ("ucx+dc_x", consent),
                                    ("ofi+tcp", ["DAOS_CLIENT_GUARD=0"]), ("ofi+tcp", [])):
            self.service.provider, self.service.variables = provider, variables
            self.ask(ATTACH)
            self.assertEqual(options(self.connect(STORAGE)[0]), UNTOUCHED)
        self.assertRegex("\n".join(self.warnings()), r"^.*needs servers that give keep-alive.*$")

    def test_connections_to_a_dead_host_end_and_those_to_a_paused_engine_or_a_stranger_do_not(self):
        early = self.connect(SECOND)[0]  # before its host is listed
        self.set_hosts(STORAGE, SECOND)
        self.ask(ATTACH)
        (paused, engine), stranger = self.connect(STORAGE), self.connect(STRANGER)[0]
        dead = [early, self.connect(SECOND)[0], self.accept(SECOND)]
        sent = fill(paused)
        self.set_power(STRANGER, False)
        fill(stranger)
        self.set_power(SECOND, False)
        self.set_hosts(STORAGE)  # the servers leave out an excluded rank
        self.ask(ATTACH)
        for near in dead:
            fill(near)
        for near in dead:
            self.assertIn(await_error(near), (errno.ETIMEDOUT, errno.EHOSTUNREACH))
        self.assertEqual((options(paused), options(stranger)), (GUARDED, UNTOUCHED))
        self.assertEqual(len(engine.recv(sent, socket.MSG_WAITALL)), sent)

    def test_the_long_deadline_returns_after_a_short_outage(self):
        self.ask(ATTACH)
        near, far = self.connect(STORAGE)
        self.set_power(STORAGE, False)
        near.send(b"request")
        wait_until(lambda: options(near) == UNANSWERED)
        self.set_power(STORAGE, True)
        self.assertEqual(far.recv(100), b"request")
        wait_until(lambda: near.send(b"more") and options(near) == GUARDED)

    def test_an_idle_connection_ends_after_its_host_has_rebooted(self):
        self.ask(ATTACH)
        near, far = self.connect(STORAGE)
        far.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 1)  # it vanishes without a FIN
        far.close()
        self.assertEqual(await_error(near), errno.ECONNRESET)

    def test_a_running_client_is_guarded_against_an_added_host_and_after_a_restart_of_the_guard(self):
        self.client((ATTACH, b""), (CONNECT, pack(*((n, f"00000000-0000-4000-8000-{n:012}") for n in (2, 3)))))
        self.assertEqual(self.loader("stop").returncode, 0)
        self.load()
        self.set_hosts(STORAGE, SECOND)
        self.await_both_guarded()

    def test_a_client_of_the_former_agent_is_guarded_against_an_added_host(self):
        self.client((ATTACH, b""), (CONNECT, pack(*((n, f"00000000-0000-4000-8000-{n:012}") for n in (2, 3)))))
        self.agent.kill()
        self.agent.wait()
        self.set_hosts(STORAGE, SECOND)
        self.start(LOOPBACK + "disable_caching: true", NOBODY, self.env)
        self.await_both_guarded()

    def await_both_guarded(self):
        end = time.monotonic() + LONG_PATIENCE
        while not (self.is_guarded(STORAGE) and self.is_guarded(SECOND)):
            self.assertLess(time.monotonic(), end)
            time.sleep(0.2)

    def test_a_reload_keeps_the_hosts_also_if_it_fails_and_a_stop_leaves_nothing(self):
        self.ask(ATTACH)
        self.load()
        self.assertTrue(self.is_guarded(STORAGE))
        self.assertIn("there is no user no-such", self.loader("start", "-c", self.cgroup, "-u", "no-such").stderr)
        self.assertTrue(self.is_guarded(STORAGE))
        self.assertEqual(self.loader("stop").returncode, 0)
        self.assertEqual(os.listdir(self.dir / "guard"), [])
        wait_until(lambda: not self.is_guarded(STORAGE))

    def test_the_agent_names_what_the_kernel_has_refused_and_says_when_the_guard_works(self):
        self.assertEqual(self.loader("stop").returncode, 0)
        self.loader("start", "-c", self.cgroup, "-u", "65534", prefix=["setpriv", "--bounding-set=-sys_admin"])
        self.ask(ATTACH)
        self.assertRegex(self.warnings()[-1], "cannot mount a BPF file system on .*: Operation not permitted")
        self.load(user="root")
        self.ask(ATTACH)
        self.assertRegex(self.warnings()[-1], "Permission denied.*--user 65534")
        self.load()
        self.ask(ATTACH)
        self.assertIn("the guard now ends connections", self.log())
        self.assertTrue(self.is_guarded(STORAGE))

    def test_the_capabilities_of_the_unit_suffice_and_the_default_is_the_root_of_the_cgroups(self):
        unit = Path(__file__).parents[2] / "packaging/systemd/daos_agent_guard.service.in"
        names = next(line for line in unit.read_text().splitlines() if line.startswith("CapabilityBoundingSet="))
        limit = ["setpriv", "--bounding-set=-all" + "".join(",+" + name[4:].lower() for name in names[22:].split())]
        self.assertEqual(self.loader("stop").returncode, 0)
        # The loader sees only this test's cgroup there.
        subprocess.run(["mount", "--bind", self.cgroup, "/sys/fs/cgroup"], check=True)
        self.addCleanup(subprocess.run, ["umount", "/sys/fs/cgroup"], check=True)
        for _ in ("start", "reload"):
            self.assertEqual(self.loader("start", "-u", "65534", prefix=limit).stderr, "")
        self.ask(ATTACH)
        self.assertTrue(self.is_guarded(STORAGE))
        self.assertEqual(self.loader("stop", prefix=limit).stderr, "")
