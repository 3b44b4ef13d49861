/* Network interfaces: class, state, NUMA node, addresses. */
#include <arpa/inet.h>

#include "fixture.h"

static struct sockaddr_in addrs[3];
static struct sockaddr    other = {.sa_family = AF_INET6};
static struct ifaddrs     list[5];

static int
fake_ifaddrs(struct ifaddrs **ret)
{
	static char *const       names[] = {(char *)"eth0:1", (char *)"eth0", (char *)"lo",
					    (char *)"eth0", (char *)"gone"};
	static const char *const texts[] = {"10.0.0.9", "10.0.0.5", "127.0.0.1"};

	for (size_t i = 0; i < ARRAY_SIZE(list); i++) {
		list[i] =
		    (struct ifaddrs){.ifa_name = names[i],
				     .ifa_next = i + 1 < ARRAY_SIZE(list) ? &list[i + 1] : NULL};
		if (i < ARRAY_SIZE(texts)) {
			addrs[i].sin_family = AF_INET;
			assert_int_equal(inet_pton(AF_INET, texts[i], &addrs[i].sin_addr), 1);
			list[i].ifa_addr = (struct sockaddr *)&addrs[i];
		}
	}
	list[3].ifa_addr = &other;
	*ret             = list;
	return 0;
}

static void
netif(struct machine *m, const char *name, const char *type, const char *state, const char *flags,
      const char *node)
{
	char path[128];

	(void)snprintf(path, sizeof(path), "/sys/class/net/%s/type", name);
	machine_file(m, path, type);
	(void)snprintf(path, sizeof(path), "/sys/class/net/%s/operstate", name);
	machine_file(m, path, state);
	(void)snprintf(path, sizeof(path), "/sys/class/net/%s/flags", name);
	machine_file(m, path, flags);
	if (node) {
		(void)snprintf(path, sizeof(path), "/sys/class/net/%s/device/numa_node", name);
		machine_file(m, path, node);
	}
}

static void
interfaces_are_described(void **state)
{
	struct machine         m;
	struct hw_netifs       n;
	const struct hw_netif *nif;
	struct in_addr         addr;
	static const struct {
		const char       *name;
		enum hw_net_class net_class;
		bool              up;
		uint32_t          node;
		size_t            n_addrs;
	} want[] = {
	    {"eth0", HW_NET_CLASS_ETHERNET, true, 1, 2},
	    {"eth0:1", HW_NET_CLASS_ETHERNET, true, 1, 1},
	    {"ib0", HW_NET_CLASS_INFINIBAND, false, 0, 0},
	    {"lo", HW_NET_CLASS_LOOPBACK, true, 0, 1},
	    {"tun0", HW_NET_CLASS_UNKNOWN, false, 0, 0},
	};

	machine_init(&m);
	m.env.get_ifaddrs = fake_ifaddrs;
	netif(&m, "eth0", "1\n", "up\n", "0x1003\n", "1\n");
	netif(&m, "ib0", "32\n", "down\n", "0x1003\n", "-1\n");
	netif(&m, "lo", "772\n", "unknown\n", "0x9\n", NULL);
	netif(&m, "tun0", "65534\n", "unknown\n", "0x8\n", NULL);
	machine_file(&m, "/sys/class/net/bonding_masters", "");
	assert_int_equal(hw_netifs_read(&m.env, &n), 0);
	assert_int_equal(n.v.n, ARRAY_SIZE(want));
	for (size_t i = 0; i < ARRAY_SIZE(want); i++) {
		nif = hw_netifs_find(&n, want[i].name);
		assert_ptr_equal(nif, &n.v.v[i]);
		assert_int_equal(nif->net_class, want[i].net_class);
		assert_int_equal(nif->up, want[i].up);
		assert_int_equal(nif->numa_node, want[i].node);
		assert_int_equal(nif->n_addrs, want[i].n_addrs);
	}
	assert_int_equal(inet_pton(AF_INET, "10.0.0.5", &addr), 1);
	assert_int_equal(n.v.v[0].addrs[0].s_addr, addr.s_addr);
	assert_ptr_equal(hw_netifs_find_addr(&n, addr), &n.v.v[0]);
	assert_int_equal(inet_pton(AF_INET, "10.0.0.6", &addr), 1);
	assert_null(hw_netifs_find_addr(&n, addr));
	assert_null(hw_netifs_find(&n, "eth1"));
	assert_string_equal(hw_net_class_name(HW_NET_CLASS_INFINIBAND), "INFINIBAND");
	hw_netifs_fini(&n);
	machine_fini(&m);
}

/* What an interface says is not what counts for InfiniBand: its port may still be set up. */
static void
infiniband_is_up_with_its_port(void **state)
{
	static const struct {
		const char *port1, *port2;
		bool        up, coming_up;
	} rows[] = {
	    {"4: ACTIVE\n", NULL, true, false},        {"1: DOWN\n", NULL, false, false},
	    {"2: INIT\n", NULL, false, true},          {"3: ARMED\n", "4: ACTIVE\n", false, true},
	    {"1: DOWN\n", "4: ACTIVE\n", true, false},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct machine   m;
		struct hw_netifs n;

		machine_init(&m);
		m.env.get_ifaddrs = fake_ifaddrs;
		netif(&m, "ib0", "32\n", "up\n", "0x1003\n", NULL);
		machine_file(&m, "/sys/class/net/ib0/device/infiniband/mlx5_0/ports/1/state",
			     rows[i].port1);
		if (rows[i].port2 != NULL)
			machine_file(&m,
				     "/sys/class/net/ib0/device/infiniband/mlx5_0/ports/2/state",
				     rows[i].port2);
		assert_int_equal(hw_netifs_read(&m.env, &n), 0);
		assert_int_equal(n.v.v[0].up, rows[i].up);
		assert_int_equal(n.v.v[0].coming_up, rows[i].coming_up);
		hw_netifs_fini(&n);
		machine_fini(&m);
	}
}

/* Ports that do not tell their state are not down: then the interface's own state counts. */
static void
infiniband_without_port_state_is_judged_by_its_interface(void **state)
{
	static const struct {
		const char *operstate;
		bool        up;
	} rows[] = {{"up\n", true}, {"down\n", false}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct machine   m;
		struct hw_netifs n;

		machine_init(&m);
		m.env.get_ifaddrs = fake_ifaddrs;
		netif(&m, "ib0", "32\n", rows[i].operstate, "0x1003\n", NULL);
		machine_file(&m, "/sys/class/net/ib0/device/infiniband/mlx5_0/ports/1/lid", "0x1\n");
		assert_int_equal(hw_netifs_read(&m.env, &n), 0);
		assert_int_equal(n.v.v[0].up, rows[i].up);
		assert_false(n.v.v[0].coming_up);
		hw_netifs_fini(&n);
		machine_fini(&m);
	}
}

static void
infiniband_child_is_up_with_the_port_of_its_parent(void **state)
{
	struct machine         m;
	struct hw_netifs       n;
	const struct hw_netif *child;

	machine_init(&m);
	m.env.get_ifaddrs = fake_ifaddrs;
	netif(&m, "ib0", "32\n", "up\n", "0x1003\n", NULL);
	netif(&m, "ib0.8001", "32\n", "up\n", "0x1003\n", NULL);
	machine_file(&m, "/sys/class/net/ib0.8001/parent", "ib0\n");
	machine_file(&m, "/sys/class/net/ib0/device/infiniband/mlx5_0/ports/1/state", "2: INIT\n");
	assert_int_equal(hw_netifs_read(&m.env, &n), 0);
	child = hw_netifs_find(&n, "ib0.8001");
	assert_non_null(child);
	assert_false(child->up);
	assert_true(child->coming_up);
	hw_netifs_fini(&n);
	machine_fini(&m);
}

static void
domains_are_named_as_the_fabric_library_does(void **state)
{
	static const struct {
		const char *provider, *name, *want;
	} rows[] = {
	    {"ofi+tcp", "ib0", "ib0"},       {"ofi+verbs;ofi_rxm", "ib0", "mlx5_0"},
	    {"ofi+verbs", "eth0", "eth0"},   {"ofi+cxi", "hsn0", "cxi0"},
	    {"ofi+tcp", "hsn0", "hsn0"},     {"ucx+dc_x", "ib0", "mlx5_0:1"},
	    {"ucx+ud_x", "ib1", "mlx5_1:2"}, {"ucx+tcp", "ib0", "ib0"},
	};
	struct machine m;
	char           domain[64];

	machine_init(&m);
	machine_file(&m, "/sys/class/net/ib0/device/infiniband/mlx5_0/node_guid", "");
	machine_file(&m, "/sys/class/net/ib1/device/infiniband/mlx5_1/node_guid", "");
	machine_file(&m, "/sys/class/net/ib1/dev_port", "0x1\n");
	machine_file(&m, "/sys/class/net/hsn0/device/cxi/cxi0/dev", "");
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		hw_net_domain(&m.env, rows[i].provider, rows[i].name, domain, sizeof(domain));
		assert_string_equal(domain, rows[i].want);
	}
	machine_fini(&m);
}

static void
stacked_interfaces_have_the_domain_and_node_of_their_adapter(void **state)
{
	static const struct {
		const char *name, *file, *text;
	} links[] = {
	    {"ib0.8001", "parent", "ib0\n"},     {"bond1", "lower_ib0.8001", ""},
	    {"bond0", "lower_eth1", ""},         {"bond0", "lower_eth2", ""},
	    {"bond0.100", "lower_bond0", ""},    {"br0", "lower_bond0.100", ""},
	    {"br0", "lower_a-veth", ""},         {"a-veth", "mtu", ""},
	    {"eth0.7", "lower_eth0", ""},        {"hsn0.5", "lower_hsn0", ""},
	    {"loop0", "lower_loop1", ""},        {"loop1", "lower_loop0", ""},
	    {"orphan", "parent", "missing\n"},   {"ib1.8002", "iflink", "12\n"},
	    {"bond2", "lower_ib0", ""},          {"bond2", "lower_ib1.8002", ""},
	    {"bond3", "lower_ib0", ""},          {"bond3", "lower_ib1", ""},
	    {"veth1", "iflink", "12\n"},
	};
	static const struct {
		const char *provider, *name, *domain;
		uint32_t    node;
	} rows[] = {
	    {"ofi+verbs", "ib0.8001", "mlx5_0", 2},
	    {"ucx+dc_x", "bond1", "mlx5_0:2", 2},
	    {"ofi+verbs", "bond0", "mlx5_bond_0", 3}, /* the second member has the device */
	    {"ucx+rc_x", "br0", "mlx5_bond_0:1", 3},
	    {"ofi+tcp", "bond0.100", "bond0.100", 3},
	    {"ofi+verbs", "eth0.7", "mlx5_1", 1},
	    {"ofi+verbs", "eth0:1", "mlx5_1", 1},
	    {"ofi+tcp", "eth0:1", "eth0:1", 1},
	    {"ucx+tcp", "eth0:1", "eth0", 1},
	    {"ofi+cxi", "hsn0.5", "cxi0", 4},
	    {"ofi+verbs", "loop0", "loop0", 0},
	    {"ofi+verbs", "orphan", "orphan", 0},
	    {"ofi+verbs", "ib1.8002", "mlx5_2", 5}, /* made through netlink */
	    {"ofi+verbs", "ib1", "mlx5_2", 5},
	    {"ofi+verbs", "veth1", "veth1", 0}, /* its peer is in another namespace */
	    {"ofi+verbs", "bond2", "mlx5_2", 5}, /* the active member */
	    {"ofi+verbs", "bond3", "mlx5_0", 2}, /* none is active */
	};
	struct machine   m;
	struct hw_netifs n;
	char             text[128];

	machine_init(&m);
	m.env.get_ifaddrs = fake_ifaddrs;
	netif(&m, "eth0", "1\n", "up\n", "0x1003\n", "1\n");
	netif(&m, "ib0", "32\n", "up\n", "0x1003\n", "2\n");
	netif(&m, "eth1", "1\n", "up\n", "0x1003\n", "0\n");
	netif(&m, "eth2", "1\n", "up\n", "0x1003\n", "3\n");
	netif(&m, "hsn0", "1\n", "up\n", "0x1003\n", "4\n");
	machine_file(&m, "/sys/class/net/eth0/device/infiniband/mlx5_1/node_guid", "");
	machine_file(&m, "/sys/class/net/eth2/device/infiniband/mlx5_bond_0/node_guid", "");
	machine_file(&m, "/sys/class/net/ib0/device/infiniband/mlx5_0/node_guid", "");
	machine_file(&m, "/sys/class/net/ib0/dev_port", "1\n");
	machine_file(&m, "/sys/class/net/hsn0/device/cxi/cxi0/dev", "");
	for (size_t i = 0; i < ARRAY_SIZE(links); i++) {
		netif(&m, links[i].name, "1\n", "up\n", "0x1003\n", NULL);
		(void)snprintf(text, sizeof(text), "/sys/class/net/%s/%s", links[i].name,
			       links[i].file);
		machine_file(&m, text, links[i].text);
	}
	netif(&m, "ib1", "32\n", "up\n", "0x1003\n", "5\n");
	machine_file(&m, "/sys/class/net/ib1/device/infiniband/mlx5_2/node_guid", "");
	machine_file(&m, "/sys/class/net/ib1/ifindex", "12\n");
	machine_file(&m, "/sys/class/net/ib1/iflink", "12\n");
	machine_file(&m, "/sys/class/net/ib1.8002/type", "32\n");
	machine_file(&m, "/sys/class/net/ib1.8002/ifindex", "13\n");
	machine_file(&m, "/sys/class/net/bond0/bonding/active_slave", "eth1\n");
	machine_file(&m, "/sys/class/net/bond2/bonding/active_slave", "ib1.8002\n");
	machine_file(&m, "/sys/class/net/bond3/bonding/active_slave", "\n");
	assert_int_equal(hw_netifs_read(&m.env, &n), 0);
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		const struct hw_netif *nif = hw_netifs_find(&n, rows[i].name);

		hw_net_domain(&m.env, rows[i].provider, rows[i].name, text, sizeof(text));
		assert_string_equal(text, rows[i].domain);
		assert_non_null(nif);
		assert_int_equal(nif->numa_node, rows[i].node);
	}
	hw_netifs_fini(&n);
	machine_fini(&m);
}

static void
loopback_of_this_machine_is_there(void **state)
{
	struct hw_netifs       n;
	struct in_addr         addr = {.s_addr = htonl(INADDR_LOOPBACK)};
	const struct hw_netif *nif;

	assert_int_equal(hw_netifs_read(NULL, &n), 0);
	nif = hw_netifs_find_addr(&n, addr);
	assert_non_null(nif);
	assert_int_equal(nif->net_class, HW_NET_CLASS_LOOPBACK);
	assert_true(nif->up);
	hw_netifs_fini(&n);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(interfaces_are_described),
	    cmocka_unit_test(infiniband_is_up_with_its_port),
	    cmocka_unit_test(infiniband_without_port_state_is_judged_by_its_interface),
	    cmocka_unit_test(infiniband_child_is_up_with_the_port_of_its_parent),
	    cmocka_unit_test(domains_are_named_as_the_fabric_library_does),
	    cmocka_unit_test(stacked_interfaces_have_the_domain_and_node_of_their_adapter),
	    cmocka_unit_test(loopback_of_this_machine_is_there),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
