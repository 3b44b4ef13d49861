/* Which scanned interface a client gets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "agent/fabric_table_private.h"
#include "common/str.h"

#define FOUND(provider, domain, netdev, node, net_class)                                           \
	{(char *)(provider), (char *)(domain), (char *)(netdev), node, 0, net_class}

static struct hw_fabric_if found[] = {
    FOUND("ofi+verbs;ofi_rxm", "mlx5_1", "ib1", 0, HW_NET_CLASS_INFINIBAND),
    FOUND("ofi+verbs;ofi_rxm", "mlx5_0", "ib0", 0, HW_NET_CLASS_INFINIBAND),
    FOUND("ofi+verbs;ofi_rxm", "mlx5_2", "ib2", 2, HW_NET_CLASS_INFINIBAND),
    FOUND("ofi+verbs;ofi_rxm", "mlx5_3", "eth0", 1, HW_NET_CLASS_ETHERNET),
    FOUND("ofi+tcp", "ib0", "ib0", 0, HW_NET_CLASS_INFINIBAND),
    FOUND("ofi+tcp", "ib9", "ib9", 1, HW_NET_CLASS_INFINIBAND),
};

static const char *without_address, *down = "";

/* `down` lists names. */
static void
update(struct agent_fabric_table *table)
{
	struct agent_link        v[]   = {{.name = "ib0", .index = 10},
					  {.name = "ib1", .index = 11},
					  {.name = "ib2", .index = 12}};
	const struct agent_links links = {.v = {v, ARRAY_SIZE(v)}};

	vec_foreach (&links.v, link) {
		link->state = strstr(down, link->name) != NULL ? AGENT_LINK_DOWN : AGENT_LINK_UP;
		if (str_eq(link->name, without_address))
			link->state = AGENT_LINK_NO_ADDRESS;
	}
	agent_fabric_table_update(table, &links, NULL);
}

/* The domains that four clients on a node get. */
static void
expect(const struct cfg_agent *cfg, uint32_t node, const char *wanted)
{
	const struct hw_fabric scan = {.ifs = {found, ARRAY_SIZE(found)}};
	_cleanup_(agent_fabric_table_fini) struct agent_fabric_table table = {0};
	_cleanup_(strbuf_fini) struct strbuf                         got   = STRBUF_INIT;

	assert_int_equal(
	    agent_fabric_table_from_scan(&table, cfg, &scan, "ofi+verbs", HW_NET_CLASS_INFINIBAND),
	    0);
	update(&table);
	for (int i = 0; i < 4; i++) {
		const struct agent_iface *iface = agent_fabric_table_pick(&table, node);

		strbuf_addf(&got, "%s ", iface != NULL ? iface->domain : "-");
	}
	assert_string_equal(strbuf_str(&got), wanted);
}

static void
a_node_has_turns_and_falls_back_to_the_others(void **state)
{
	const struct cfg_agent cfg = {0};

	without_address = "";
	expect(&cfg, 0, "mlx5_0 mlx5_1 mlx5_0 mlx5_1 ");
	expect(&cfg, 2, "mlx5_2 mlx5_2 mlx5_2 mlx5_2 ");
	expect(&cfg, 1, "mlx5_2 mlx5_0 mlx5_2 mlx5_1 ");
	expect(&cfg, 77, "mlx5_2 mlx5_0 mlx5_2 mlx5_1 ");
}

static void
lists_and_missing_addresses_pass_over_interfaces(void **state)
{
	char                  *names[]   = {(char *)"ib0"};
	const struct cfg_agent excluding = {.exclude_fabric_ifaces = {names, 1}};
	const struct cfg_agent including = {.include_fabric_ifaces = {names, 1}};

	without_address = "ib2";
	expect(&excluding, 2, "mlx5_1 mlx5_1 mlx5_1 mlx5_1 ");
	expect(&including, 0, "mlx5_0 mlx5_0 mlx5_0 mlx5_0 ");
	without_address = "ib0";
	expect(&including, 0, "- - - - ");
}

static void
an_interface_that_is_down_is_the_last_resort(void **state)
{
	const struct cfg_agent cfg = {0};

	without_address = "";
	down            = "ib0";
	expect(&cfg, 0, "mlx5_1 mlx5_1 mlx5_1 mlx5_1 ");
	down = "ib0 ib1";
	expect(&cfg, 0, "mlx5_2 mlx5_2 mlx5_2 mlx5_2 ");
	down = "ib0 ib1 ib2";
	expect(&cfg, 0, "mlx5_0 mlx5_1 mlx5_0 mlx5_1 ");
	down = "";
}

static void
a_new_table_keeps_what_is_down_and_lacks_another_device(void **state)
{
	const struct cfg_agent cfg  = {0};
	const struct hw_fabric scan = {.ifs = {found, ARRAY_SIZE(found)}};
	_cleanup_(agent_fabric_table_fini) struct agent_fabric_table old   = {0};
	_cleanup_(agent_fabric_table_fini) struct agent_fabric_table table = {0};
	struct agent_link link = {.name = "ib2", .index = 12};

	assert_int_equal(
	    agent_fabric_table_from_scan(&old, &cfg, &scan, "ofi+verbs", HW_NET_CLASS_INFINIBAND),
	    0);
	without_address = "ib2";
	update(&old);
	assert_int_equal(agent_fabric_table_keep_down(&table, &old), 0);
	assert_null(agent_fabric_table_find(&table, "ib0"));
	assert_string_equal(table.nodes.v[2].ifaces.v[0].domain, "mlx5_2");
	assert_false(agent_fabric_table_lacks(&table, &cfg, &link));
	link.index++;
	assert_true(agent_fabric_table_lacks(&table, &cfg, &link));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_node_has_turns_and_falls_back_to_the_others),
	    cmocka_unit_test(lists_and_missing_addresses_pass_over_interfaces),
	    cmocka_unit_test(an_interface_that_is_down_is_the_last_resort),
	    cmocka_unit_test(a_new_table_keeps_what_is_down_and_lacks_another_device),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
