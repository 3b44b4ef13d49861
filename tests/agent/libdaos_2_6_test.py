"""Clients with libdaos 2.6, whose messages have no header."""
import os
import signal

import wire
from fixtures import AgentTest, wait_until
from handles_test import handle, uuid
from wire import ATTACH, CONNECT, CREDENTIALS, SUCCESS, call_2_6, pack, unpack


class Libdaos26(AgentTest):
    def test_both_framings_get_the_same_answers(self):
        self.start()
        for method, body in ((ATTACH, b""), (ATTACH, pack((1, "daos_server"), (2, 1), (3, "lo"))), (207, b""),
                             (ATTACH, b"\xff\xff")):
            self.assertEqual(call_2_6(self.socket, method, body), wire.call(self.socket, method, body))
        status, credential = call_2_6(self.socket, CREDENTIALS)
        self.assertEqual((status, unpack(credential)), (SUCCESS, self.ask(CREDENTIALS)))
        self.assertEqual(self.log().count(" libdaos:2.6\n"), 2)

    def test_a_header_that_begins_like_a_call_is_still_a_header(self):
        self.start()
        message = pack((1, 2), (2, ATTACH), (3, 7000))
        self.assertEqual(wire.frame(message)[0], message[0])
        with wire.connect(self.socket) as sock:
            sock.send(wire.frame(message))
            self.assertEqual(wire.receive(sock)[0], SUCCESS)

    def test_a_handle_is_tracked_and_gets_an_empty_answer(self):
        self.start()
        self.assertEqual(call_2_6(self.socket, CONNECT, handle(1, 10)), (SUCCESS, b""))
        os.kill(self.agent.pid, signal.SIGUSR1)
        wait_until(lambda: self.service.evictions)
        self.assertEqual(self.service.evictions, [(uuid(1), [uuid(10)])])

    def test_2500_ranks_with_long_addresses_fit_into_one_datagram(self):
        self.service.ranks = 2500
        self.service.uri = lambda rank: f"{rank:040}".encode()
        self.start()
        self.assertEqual(len(unpack(call_2_6(self.socket, ATTACH)[1])[2]), 2500)

    def test_too_many_ranks_are_refused_with_the_cause(self):
        self.service.ranks = 5000
        self.start()
        self.assertEqual(dict(unpack(call_2_6(self.socket, ATTACH)[1])), {1: [-2029]})
        self.assertIn("give the program libdaos 2.8", self.log())
        self.assertEqual(len(self.uris()), 5000)
