"""The socket is open to every local user."""
import contextlib
import stat
from pathlib import Path

import wire
from fixtures import AgentTest, needs_root, wait_until
from wire import ATTACH, HEADER


class Socket(AgentTest):
    def test_garbage_ends_only_its_own_connection(self):
        self.start()
        self.assertEqual(stat.S_IMODE(self.socket.stat().st_mode), 0o666)
        for garbage in (b"x", b"\xff" * 100, HEADER.pack(2**40, 1, 0, 2**23) + b"x", wire.frame(b"x" * 100000),
                        HEADER.pack(1, 1, 5, 1) + b"x"):
            with wire.connect(self.socket) as sock:
                sock.send(garbage)
                self.assertIsNone(wire.receive(sock))
        with wire.connect(self.socket) as sock:
            sock.send(wire.frame(b"\xff\xff"))
            self.assertEqual(wire.receive(sock)[0], wire.BAD_CALL)
            self.assertEqual(wire.receive(wire.send(sock, 207))[0], wire.UNKNOWN_METHOD)
            for method in (ATTACH, wire.CONNECT, wire.DISCONNECT, wire.TELEMETRY):
                self.assertEqual(wire.receive(wire.send(sock, method, b"\xff\xff"))[0], wire.BAD_PAYLOAD)
        self.assertEqual(len(self.uris()), 2)

    @needs_root
    def test_idle_connections_of_some_users_displace_only_their_own(self):
        self.start(prefix=["prlimit", "--nofile=128"])
        with wire.connect(self.socket, 7001) as patient:
            flood = [wire.connect(self.socket, uid) for uid in (7002, 7003) for _ in range(200)]
            for sock in flood:
                self.addCleanup(sock.close)
            self.assertEqual(len(self.ask(ATTACH, uid=7004)[2]), 2)
            self.assertIsNone(wire.receive(flood[0]))
            self.assertEqual(wire.receive(wire.send(patient, ATTACH))[0], wire.SUCCESS)

    @needs_root
    def test_calls_that_wait_for_a_hung_service_leave_room_for_another_user(self):
        self.start(prefix=["prlimit", "--nofile=128"])
        self.service.answering.clear()
        for uid in (7002, 7003) * 40:
            sock = wire.connect(self.socket, uid)
            self.addCleanup(sock.close)
            with contextlib.suppress(ConnectionError):
                wire.send(sock, ATTACH)
            self.ask(wire.EXIT, uid=7001)
        self.assertEqual(wire.status(self.ask(wire.CREDENTIALS)), 0)

    @needs_root
    def test_a_user_who_sends_without_reading_stops_no_other(self):
        self.start()
        for _ in range(100):
            sock = wire.connect(self.socket, 7002)
            self.addCleanup(sock.close)
            for _ in range(25):
                wire.send(wire.send(sock, ATTACH), wire.CREDENTIALS)
        self.assertEqual(len(self.ask(ATTACH, uid=7001)[2]), 2)
        self.assertEqual(wire.status(self.ask(wire.CREDENTIALS)), 0)

    def test_a_flood_of_calls_does_not_flood_the_log(self):
        self.start()
        with wire.connect(self.socket) as sock:
            for _ in range(5000):
                wire.receive(wire.send(sock, ATTACH))
        self.assertIn("more are dropped", self.log())
        self.assertLess(self.log().count("\n"), 4100)

    @needs_root
    def test_the_errors_of_one_user_do_not_hide_those_of_others(self):
        self.start()
        with wire.connect(self.socket, 7001) as sock:
            for _ in range(2001):
                wire.receive(wire.send(sock, wire.CONNECT))
        self.assertIn("more are dropped", self.log())
        self.ask(ATTACH, wire.pack((1, "elsewhere")), uid=7002)
        self.assertIn("elsewhere: unknown system name", self.log())
        self.service.error = "out of order"
        wire.call(self.socket, ATTACH, uid=7001)
        self.assertIn("out of order", self.log())

    def test_an_idle_agent_sleeps_without_a_timer(self):
        def sleeps_for_good():
            arguments = Path(f"/proc/{self.agent.pid}/syscall").read_text().split()
            return len(arguments) > 4 and arguments[4] in ("0xffffffff", "0xffffffffffffffff")  # epoll's timeout

        self.start()
        self.uris()
        self.ask(wire.CREDENTIALS)
        wait_until(sleeps_for_good)
