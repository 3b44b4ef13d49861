"""The choice of an interface while links and addresses come and go."""
import os
import shutil
import signal
from pathlib import Path

import fixtures
import wire
from fixtures import AgentTest, ip, needs_root, wait_until
from wire import ATTACH, pack, unpack

ETHERNET = 1
LISTED = "fabric_ifaces: [{numa_node: 0, devices: [{iface: fab0}, {iface: fab1}, {iface: fab2}]}]"

# Counts its runs. It waits while the file `hold` exists, and fails while `fail` does.
SCANNER = """#!/bin/sh
cd "$(dirname "$0")" && echo >>scans
while [ -e hold ]; do sleep 0.01; done
[ ! -e fail ] && exec {} "$@"
"""


@needs_root
class Links(AgentTest):
    def setUp(self) -> None:
        super().setUp()
        self.service.net_class = ETHERNET
        self.add_port("fab0", "10.9.0.1/24")
        self.add_port("fab1", "10.9.1.1/24")

    def configure(self, config: str) -> list[object]:
        """A copy of the agent, so that it finds SCANNER beside itself."""
        scanner = self.dir / "daos_hwprobe"
        scanner.write_text(SCANNER.format(fixtures.PROGRAM.with_name("daos_hwprobe")))
        scanner.chmod(0o755)
        return [shutil.copy(fixtures.PROGRAM, self.dir), *super().configure(config)[1:]]

    def scans(self) -> int:
        return len((self.dir / "scans").read_text())

    def chosen(self) -> str:
        """The interfaces that six clients get."""
        return " ".join(sorted({self.hint()[2][0].decode() for _ in range(6)}))

    def listed(self) -> str:
        """The interfaces that a client with D_DYNAMIC_CTX uses."""
        return " ".join(unpack(i)[2][0].decode() for node in self.ask(ATTACH)[10] for i in unpack(node)[2])

    def expect(self, names: str) -> None:
        wait_until(lambda: self.chosen() == names)
        self.assertEqual((self.chosen(), self.listed()), (names, names))

    def follow_changes(self, config: str) -> None:
        self.start(config)
        self.expect("fab0 fab1")
        for loss, repair in (("link set sw-fab1 down", "link set sw-fab1 up"),
                             ("link set fab1 down", "link set fab1 up"),
                             ("address flush dev fab1", "address add 10.9.1.1/24 dev fab1")):
            ip(loss)
            self.expect("fab0")
            self.assertEqual(self.hint(pack((3, "fab1")))[2], [b"fab1"])
            ip(repair)
            self.expect("fab0 fab1")
        self.assertIn("fabric interface fab1 is down", self.log())
        self.add_port("fab2")
        self.expect("fab0 fab1")
        ip("address add 10.9.2.1/24 dev fab2")
        self.expect("fab0 fab1 fab2")
        ip("link delete fab0")
        self.expect("fab1 fab2")

    def test_scanned_interfaces_are_followed_and_only_a_new_one_causes_a_scan(self) -> None:
        self.follow_changes("")
        self.assertEqual(self.scans(), 2)

    def test_listed_interfaces_are_followed(self) -> None:
        self.follow_changes(LISTED)

    def test_interfaces_of_ucx_are_followed(self) -> None:
        self.service.provider = "ucx+tcp"
        self.follow_changes("")

    def test_an_interface_that_was_down_at_the_first_scan_is_found(self) -> None:
        ip("link set fab1 down")
        self.start("")
        self.expect("fab0")
        ip("link set fab1 up")
        self.expect("fab0 fab1")

    def test_an_interface_with_only_ipv6_is_followed(self) -> None:
        if not Path("/proc/net/if_inet6").exists():
            self.skipTest("needs IPv6")
        self.start(LISTED)
        self.add_port("fab2", "fd00::1/64")
        self.expect("fab0 fab1 fab2")
        ip("link set sw-fab2 down")
        self.expect("fab0 fab1")

    def test_without_any_link_clients_get_an_interface_with_an_address(self) -> None:
        self.start("")
        self.expect("fab0 fab1")
        ip("link set fab0 down", "link set fab1 down")
        wait_until(lambda: "fab1 is down" in self.log())
        self.agent.send_signal(signal.SIGUSR2)  # this scan finds nothing
        wait_until(lambda: self.scans() == 2)
        self.expect("fab0 fab1")
        self.assertIn("no fabric interface is up", self.log())
        ip("address flush dev fab0", "address flush dev fab1")
        wait_until(lambda: wire.call(self.socket, ATTACH)[0] == wire.FAILURE)

    def test_a_scan_for_a_new_interface_neither_delays_nor_fails_clients(self) -> None:
        self.start("")
        self.expect("fab0 fab1")
        (self.dir / "hold").touch()
        self.add_port("fab2", "10.9.2.1/24")
        wait_until(lambda: self.scans() == 2)
        self.assertEqual(self.chosen(), "fab0 fab1")
        self.assertNotIn("cannot scan", self.log())
        os.rename(self.dir / "hold", self.dir / "fail")
        wait_until(lambda: "cannot scan" in self.log())
        self.assertEqual(self.chosen(), "fab0 fab1")
        self.assertEqual(self.hint(pack((3, "fab2")))[2], [b"fab2"])
        (self.dir / "fail").unlink()
        self.expect("fab0 fab1 fab2")

    def add_strays(self) -> None:
        """A container's bridge, and a BMC's link with the default route of zeroconf."""
        self.add_port("docker0", "172.17.0.1/16")
        self.add_port("usb0", "169.254.3.1/16")
        ip("route add default dev usb0 metric 1000")

    def test_only_the_ports_in_the_subnet_of_the_ranks_get_clients(self) -> None:
        self.add_port("fab2", "10.1.9.2/16")
        self.add_port("fab3", "10.1.9.3/16")
        ip("route add default via 10.9.0.254")
        self.start("")
        self.expect("fab2 fab3")
        self.add_strays()
        wait_until(lambda: self.chosen() == "fab2 fab3" and "usb0 gets no clients" in self.log())
        self.expect("fab2 fab3")
        self.assertEqual(self.log().count("fab0 gets no clients"), 1)
        self.assertEqual(self.hint(pack((3, "docker0")))[2], [b"docker0"])

    def test_routes_are_followed(self) -> None:
        self.add_strays()
        self.start("")
        self.expect("docker0 fab0 fab1 usb0")
        ip("route add default via 10.9.0.254")
        self.expect("fab0")
        ip("route add 10.1.0.0/23 via 10.9.1.254")
        self.expect("fab1")
        ip("route replace 10.1.0.0/23 nexthop via 10.9.0.254 nexthop via 10.9.1.254")
        self.expect("fab0 fab1")
        ip("route replace 10.1.0.0/23 via 10.9.1.254 src 10.9.0.1")
        self.expect("fab0 fab1")
        ip("route replace 10.1.0.0/23 via 10.9.1.254")
        self.expect("fab1")
        ip("route add default via 10.9.0.254 table 1000")
        self.expect("fab1")
        ip("rule add from 10.9.0.1 table 1000")
        self.addCleanup(ip, "rule delete table 1000")
        self.expect("fab0 fab1")
        ip("link set fab0 down", "link set fab1 down")
        self.expect("docker0 usb0")

    def add_table(self, source: str, route: str) -> None:
        """Gives the port with that address a routing table of its own."""
        ip(f"route add {route} table 100", f"rule add from {source} table 100")
        self.addCleanup(ip, "rule delete table 100")

    def test_a_fallback_route_gets_no_clients(self) -> None:
        ip("route add default via 10.9.0.254 metric 100", "route add default via 10.9.1.254 metric 200")
        self.start("")
        self.expect("fab0")
        ip("route add default via 10.9.1.254 metric 50")
        self.expect("fab1")
        ip("route append default via 10.9.0.254 metric 50")
        self.expect("fab0 fab1")

    def test_the_next_route_follows_one_without_a_carrier(self) -> None:
        self.add_port("fab2", "10.9.2.1/24")
        ip("route add default via 10.9.2.254", "route add 10.1.0.0/16 via 10.9.0.254 metric 100",
           "route add 10.1.0.0/16 via 10.9.1.254 metric 101")
        self.start("")
        self.expect("fab0")
        ip("link set sw-fab0 down")
        self.expect("fab1")

    def test_a_table_that_an_interface_selects_counts(self) -> None:
        ip("route add 10.1.0.0/16 via 10.9.0.254", "route add default via 10.9.1.254 table 100",
           "rule add oif fab1 table 100")
        self.addCleanup(ip, "rule delete table 100", "route flush table 100")
        self.start("")
        self.expect("fab0 fab1")

    def test_ports_in_one_network_get_clients_whatever_their_metrics(self) -> None:
        self.add_port("fab2", "10.9.0.2/24")
        ip(*(f"route add default via {hop} metric {100 + i}"
             for i, hop in enumerate(("10.9.0.254 dev fab0", "10.9.1.254", "10.9.0.254 dev fab2"))))
        self.start("")
        self.expect("fab0 fab2")
        ip("route add 10.1.0.0/16 dev fab1 metric 100", "route add 10.1.0.0/16 dev fab2 metric 101")
        self.expect("fab1 fab2")
        ip("route add 10.0.0.0/8 dev fab0")
        self.expect("fab1 fab2")

    def test_a_port_in_the_network_of_the_ranks_beats_a_gateway_in_any_table(self) -> None:
        self.add_port("fab2", "10.1.9.2/16")
        self.add_table("10.9.1.1", "default via 10.9.1.254")
        self.start("")
        self.expect("fab2")
        ip("route add 10.1.0.0/16 dev fab1 table 100")
        self.expect("fab1 fab2")
        ip("route add default via 10.9.0.254", "link delete fab2")
        self.expect("fab1")

    def test_a_tunnel_does_not_beat_a_gateway(self) -> None:
        ip("route add default via 10.9.0.254", "route add default dev fab1 metric 100")
        self.start("")
        self.expect("fab0")
        self.add_table("10.9.1.1", "default dev fab1")
        self.expect("fab0 fab1")

    def test_a_rule_for_the_ranks_beats_the_main_table(self) -> None:
        ip("route add default via 10.9.0.254", "route add default via 10.9.1.254 table 100",
           "rule add to 10.1.0.0/16 table 100")
        self.addCleanup(ip, "rule delete table 100", "route flush table 100")
        self.start("")
        self.expect("fab1")
        ip("route replace prohibit default table 100")
        self.expect("fab0 fab1")

    def test_neighbouring_ranks_can_need_different_ports(self) -> None:
        ip("route add 10.1.0.0/32 via 10.9.0.254", "route add 10.1.0.1/32 via 10.9.1.254")
        self.add_strays()
        self.start("")
        self.expect("fab0 fab1")

    def test_a_rank_on_this_host_is_reached_by_the_ports_of_its_network(self) -> None:
        self.add_port("fab2", "10.9.1.2/24")
        ip("route add default via 10.9.0.254")
        self.service.uri = lambda _: b"ofi+tcp://10.9.1.1:31416"
        self.start("")
        self.expect("fab1 fab2")

    def test_the_addresses_of_the_ranks_are_followed(self) -> None:
        self.start("")
        for uri, names in (("ofi+tcp://10.9.1.7:31416", "fab1"), ("ofi+verbs;ofi_rxm://10.9.0.7:31416", "fab0"),
                           ("ofi+cxi://0x00001a00", "fab0 fab1")):
            self.service.uri = lambda _, text=uri: text.encode()
            self.expect(names)

    def test_ranks_with_ipv6_are_reached(self) -> None:
        if not Path("/proc/net/if_inet6").exists():
            self.skipTest("needs IPv6")
        ip("address add fd00::1/64 dev fab1 nodad")
        self.service.uri = lambda _: b"ofi+tcp://[fd00::7]:31416"
        self.start("")
        self.expect("fab1")
        self.add_port("fab2", "10.9.2.1/24")
        ip("address add fd00::2/64 dev fab2 nodad metric 300", "address add fd01::1/64 dev fab0 nodad",
           "route add ::/0 via fe80::1 dev fab0 metric 200")
        self.expect("fab1 fab2")
        ip("route add ::/0 via fe80::1 dev fab1 metric 100", "route add ::/0 via fe80::1 dev fab2 metric 101")
        self.service.uri = lambda _: b"ofi+tcp://[fd07::7]:31416"
        ip("route add fd07::/64 via fe80::1 dev fab0")
        self.expect("fab0")
        ip("route delete fd07::/64")
        self.expect("fab1 fab2")

    def test_included_interfaces_need_no_route(self) -> None:
        ip("route add default via 10.9.0.254")
        self.start("include_fabric_ifaces: [fab0, fab1]")
        self.expect("fab0 fab1")

    def test_listed_interfaces_need_no_route(self) -> None:
        ip("route add default via 10.9.0.254")
        self.start(LISTED)
        self.expect("fab0 fab1")

    def test_the_agent_follows_after_an_overrun_of_its_notices(self) -> None:
        self.start(LISTED)
        self.agent.send_signal(signal.SIGSTOP)
        try:
            ip(*(f"link set fab0 mtu {1400 + i % 2}" for i in range(2000)), "link set fab1 down")
        finally:
            self.agent.send_signal(signal.SIGCONT)
        self.expect("fab0")
        ip("link set fab1 up")
        self.expect("fab0 fab1")
