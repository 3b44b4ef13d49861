"""Eviction of the pool handles that clients leave behind."""
import os
import signal
import socket
import subprocess
from pathlib import Path

import wire
from fixtures import LOOPBACK, AgentTest, needs_root, wait_until
from wire import CONNECT, DISCONNECT, EXIT, pack


def uuid(n):
    return f"00000000-0000-4000-8000-{n:012}"


def handle(pool, number):
    return pack((2, uuid(pool)), (3, uuid(number)))


class Handles(AgentTest):
    def expect(self, *pools):
        """Each pool is its number and those of its handles. No other eviction may have been sent."""
        wait_until(lambda: len(self.service.evictions) >= len(pools))
        self.assertEqual(sorted(self.service.evictions), [(uuid(p), list(map(uuid, h))) for p, *h in pools])
        self.service.evictions.clear()

    def test_a_killed_client_loses_its_open_handles_before_it_is_reaped(self):
        self.start()
        self.client((CONNECT, handle(1, 10)))
        victim = self.client(*[(CONNECT, handle(*h)) for h in ((1, 11), (2, 21), (1, 12), (1, 13))],
                             (DISCONNECT, handle(1, 13)))
        os.kill(victim.pid, signal.SIGKILL)
        self.expect((1, 11, 12), (2, 21))
        self.assertIn(f"pool {uuid(1)}: cleaning up 2 leaked handles from pid:{victim.pid} ", self.log())

    def test_exit_sigusr1_and_sigterm_evict(self):
        self.start()
        self.client((CONNECT, handle(1, 10)))
        self.client((CONNECT, handle(1, 11)), (EXIT, b""))
        self.expect((1, 11))
        self.agent.send_signal(signal.SIGUSR1)
        self.expect((1, 10))
        self.ask(CONNECT, handle(1, 12))
        self.stop()
        self.expect((1, 12))
        self.assertFalse(self.socket.exists())

    def kill_agent(self):
        self.agent.kill()
        self.agent.wait()

    def test_the_next_agent_goes_on_with_the_handles_of_a_killed_one(self):
        self.start()
        runs = self.client((CONNECT, handle(1, 10)), (CONNECT, handle(1, 11)), (DISCONNECT, handle(1, 11)))
        dies = self.client((CONNECT, handle(2, 20)))
        self.ask(CONNECT, handle(3, 30))
        self.kill_agent()
        dies.kill()
        self.start()
        self.expect((2, 20))
        self.ask(DISCONNECT, handle(3, 30))
        runs.kill()
        self.expect((1, 10))
        self.stop()
        self.expect()
        self.assertFalse((self.socket.parent / "handles").exists())

    def test_the_next_agent_repeats_an_eviction_without_an_answer(self):
        self.start()
        self.service.answering.clear()
        self.client((CONNECT, handle(1, 10))).kill()
        self.expect((1, 10))
        self.kill_agent()
        self.service.answering.set()
        self.start()
        self.expect((1, 10))

    def test_records_that_are_damaged_or_open_to_others_evict_nothing(self):
        records = self.socket.parent / "handles"
        records.mkdir(0o700)
        for number, text in enumerate(("", "0", "0 0 " + uuid(1), "0 4194304", "0 4194304 tank", "x" * 200)):
            (records / uuid(number)).symlink_to(text or " ")
        (records / "tank").symlink_to("0 4194304 " + uuid(1))
        self.start()
        self.stop()
        (records / uuid(10)).symlink_to("0 4194304 " + uuid(1))
        records.chmod(0o777)
        self.start()
        self.assertIn("a restart will lose track", self.log())
        self.stop()
        self.expect()
        records.chmod(0o700)
        self.start()
        self.expect((1, 10))

    def test_stray_signals_are_ignored(self) -> None:
        self.start()
        for stray in (signal.SIGALRM, signal.SIGIO, signal.SIGPWR, signal.SIGXCPU, signal.SIGRTMIN):
            self.agent.send_signal(stray)
        self.ask(CONNECT, handle(1, 12))
        self.stop()
        self.expect((1, 12))

    def test_eviction_at_start_and_none_at_stop(self):
        config = LOOPBACK + "enable_evict_on_start: true\ndisable_auto_evict: true"
        self.start(config)
        second = subprocess.run(self.configure(config), capture_output=True, text=True)
        self.assertIn("already in use", second.stderr)
        self.assertEqual(self.service.cleanups, [socket.gethostname().split(".")[0]])
        self.ask(CONNECT, handle(1, 10))
        self.stop()
        self.expect()

    def test_a_bad_notification_never_becomes_an_eviction_of_all_handles(self):
        self.start()
        for body in (b"", pack((2, uuid(1))), pack((2, "tank"), (3, uuid(2))), pack((2, uuid(1)), (3, "\n"))):
            self.assertEqual(wire.call(self.socket, CONNECT, body)[0], wire.FAILURE)
        self.stop()
        self.expect()

    def test_a_process_cannot_claim_or_drop_the_handle_of_another(self):
        self.start()
        owner = self.client((CONNECT, handle(1, 10)))
        self.client((DISCONNECT, handle(1, 10)), (CONNECT, handle(1, 10)), (CONNECT, handle(2, 20)), (EXIT, b""))
        self.expect((2, 20))
        owner.kill()
        self.expect((1, 10))

    @needs_root
    def test_a_connection_of_a_dead_process_does_not_speak_for_the_heir_of_its_pid(self):
        self.start()
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as inherited:
            code = f"import socket; socket.socket(fileno={inherited.fileno()}).connect('{self.socket}')"
            with subprocess.Popen(["/usr/bin/python3", "-Sc", code], pass_fds=[inherited.fileno()]) as dead:
                pass
            if tuple(map(int, os.uname().release.split(".")[:2])) < (6, 5):
                self.skipTest("needs SO_PEERPIDFD")
            Path("/proc/sys/kernel/ns_last_pid").write_text(str(dead.pid - 1))
            heir = self.client((CONNECT, handle(1, 10)))
            if heir.pid != dead.pid:
                self.skipTest("a thread took the pid")
            wire.receive(wire.send(inherited, EXIT))
            wire.receive(wire.send(inherited, CONNECT, handle(2, 20)))
        self.expect((2, 20))
        heir.kill()
        self.expect((1, 10))

    @needs_root
    def test_slow_evictions_of_one_user_do_not_delay_another(self):
        self.start()
        self.service.answering.clear()
        for pool in range(50):
            self.ask(CONNECT, handle(pool, 100 + pool), uid=7001)
            self.ask(EXIT, uid=7001)
        self.ask(CONNECT, handle(99, 10), uid=7002)
        self.ask(EXIT, uid=7002)
        self.expect((0, 100), (1, 101), (2, 102), (3, 103), (99, 10))

    @needs_root
    def test_the_processes_of_many_users_leave_descriptors_for_connections(self):
        self.start(prefix=["prlimit", "--nofile=256"])
        for number in range(300):
            self.ask(CONNECT, handle(1, number), uid=7000 + number)
        idle = [wire.connect(self.socket) for _ in range(20)]
        for sock in idle:
            self.addCleanup(sock.close)
        self.assertEqual(len(self.uris()), 2)
        self.assertIsNotNone(wire.receive(wire.send(idle[0], wire.ATTACH)))
        self.assertIn("will not be evicted", self.log())
        self.agent.send_signal(signal.SIGUSR1)
        wait_until(lambda: self.service.evictions)
        self.client((CONNECT, handle(2, 1000))).kill()
        wait_until(lambda: (uuid(2), [uuid(1000)]) in self.service.evictions)

    def test_a_start_that_fails_evicts_nothing(self):
        with socket.create_server(("127.0.0.1", 0)) as taken:
            config = f"enable_evict_on_start: true\ntelemetry_port: {taken.getsockname()[1]}"
            self.assertEqual(subprocess.run(self.configure(config), capture_output=True).returncode, 1)
        self.assertEqual(self.service.cleanups, [])
