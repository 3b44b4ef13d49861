"""Whom a credential names. The agent sees a user database of the test's own."""
import hashlib
import os
import signal
import socket

import wire
from fixtures import AgentTest, needs_root, wait_until
from wire import unpack

PASSWD = "root:x:0:0::/:\nana:x:7001:7001::/:\nbob:x:7002:7002::/:\n"
GROUP = "root:x:0:\nana:x:7001:\nbob:x:7002:\nstaff:x:7100:ana\n"
NSSWITCH = "passwd: files\ngroup: files\n"
MAP = "client_user_map: {7001: {user: no, group: no}, 7500: {user: eve, group: guests, groups: [a, b]}"


@needs_root
class Credentials(AgentTest):
    def start_with_users(self, config="", group=GROUP):
        files = {"/etc/passwd": PASSWD, "/etc/group": group, "/etc/nsswitch.conf": NSSWITCH}
        self.start(config, self.replace_files(files))

    def identity(self, uid, gid=None):
        reply = self.ask(wire.CREDENTIALS, uid=uid, gid=gid)
        if wire.status(reply):
            return wire.status(reply)
        credential = unpack(reply[2][0])
        self.assertEqual(unpack(credential[2][0])[2], [hashlib.sha512(credential[1][0]).digest()])
        self.assertEqual(credential[3], [b"agent"])
        who = unpack(unpack(credential[1][0])[2][0])
        self.assertEqual(who[2], [socket.gethostname().split(".")[0].encode()])
        return b" ".join(who[3] + who[4] + who[5]).decode()

    def test_each_user_gets_their_own_names_and_sees_changes_at_once(self):
        self.start_with_users()
        self.assertEqual(self.identity(7001), "ana@ ana@ ana@ staff@")
        self.assertEqual(self.identity(7002), "bob@ bob@ bob@")
        self.assertEqual(self.identity(7002, 7100), "bob@ staff@ bob@")
        self.assertEqual(self.identity(7500), -1025)
        self.assertEqual(self.identity(7001, 7999), -1025)
        self.assertIn("uid 7500 has no name", self.log())
        (self.dir / "mount1").write_text(GROUP.replace(":ana\n", ":bob\n"))
        self.assertEqual(self.identity(7001), "ana@ ana@ ana@")

    def test_a_name_with_a_domain_is_its_own_principal(self) -> None:
        self.start_with_users("credential_config: {client_user_map: {7500: {user: eve@lab, group: guests}}}",
                              GROUP + "robin@lab:x:7003:\nphysics@lab:x:7101:robin@lab,bob\n")
        (self.dir / "mount0").write_text(PASSWD + "robin@lab:x:7003:7003::/:\nroot@:x:7004:7001::/:\n")
        self.assertEqual(self.identity(7003), "robin@lab robin@lab robin@lab physics@lab")
        self.assertEqual(self.identity(7002), "bob@ bob@ bob@ physics@lab")
        self.assertEqual(self.identity(7500), "eve@lab guests@")
        self.assertEqual(self.identity(7004, 7001), "root@@ ana@ ana@")

    def test_many_groups_and_a_large_group(self):
        members = ",".join(f"member{i}" for i in range(3000))
        self.start_with_users(group=GROUP + "".join(f"g{i}:x:{8000 + i}:bob\n" for i in range(300)) +
                              f"all:x:9000:{members},bob\n")
        self.assertEqual(len(self.identity(7002).split()), 3 + 301)

    def test_only_users_without_a_name_are_mapped(self):
        self.start_with_users("credential_config: {" + MAP + ", default: {user: nobody, group: nogroup}}}")
        self.assertEqual(self.identity(7001), "ana@ ana@ ana@ staff@")
        self.assertEqual(self.identity(7500), "eve@ guests@ a@ b@")
        self.assertEqual(self.identity(7501), "nobody@ nogroup@")

    def test_the_cache_is_per_user_and_ends_with_sighup(self):
        self.start_with_users("credential_config: {cache_expiration: 1h}")
        self.assertEqual(self.identity(7001), "ana@ ana@ ana@ staff@")
        (self.dir / "mount1").write_text(GROUP.replace(":ana\n", ":bob\n"))
        self.assertEqual(self.identity(7001), "ana@ ana@ ana@ staff@")
        self.assertEqual(self.identity(7002), "bob@ bob@ bob@ staff@")
        self.agent.send_signal(signal.SIGHUP)
        wait_until(lambda: self.identity(7001) == "ana@ ana@ ana@")

    def test_the_cache_expires(self):
        self.start_with_users("credential_config: {cache_expiration: 100ms}")
        self.identity(7001)
        (self.dir / "mount1").write_text(GROUP.replace(":ana\n", ":\n"))
        wait_until(lambda: self.identity(7001) == "ana@ ana@ ana@")

    def test_hung_lookups_of_one_user_do_not_delay_another(self):
        prefix = self.replace_files({"/etc/passwd": PASSWD, "/etc/group": "", "/etc/nsswitch.conf": NSSWITCH})
        groups = self.dir / "mount1"
        groups.unlink()
        os.mkfifo(groups)  # a lookup of a group hangs until this has a writer; a mapped user needs none
        self.start("credential_config: {" + MAP + "}}", prefix)
        calls = [wire.send(wire.connect(self.socket, 7001, 8000 + i), wire.CREDENTIALS) for i in range(200)]
        self.assertEqual(self.identity(7500), "eve@ guests@ a@ b@")
        with open(groups, "r+b", buffering=0):
            for call in calls:
                with call:
                    self.assertEqual(wire.status(unpack(wire.receive(call)[1])), -1025)
