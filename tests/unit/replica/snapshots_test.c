/* A snapshot is sent after it was loaded. The group may have changed in between. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "replica/node_private.h"

static int
check_address(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
	      raft_io_send_cb cb)
{
	assert_string_equal(message->server_address, "10.0.0.2:10001");
	return 0;
}

static void
the_address_comes_from_the_current_group(void **state)
{
	static struct rep_node n = {.rio.io.send = check_address};
	struct raft_message    m = {.type           = RAFT_INSTALL_SNAPSHOT,
				    .server_id      = 2,
				    .server_address = "freed with its group"};

	rep_snapshots_attach(&n.rio);
	raft_configuration_init(&n.raft.configuration);
	assert_int_equal(
	    raft_configuration_add(&n.raft.configuration, 2, "10.0.0.2:10001", RAFT_VOTER), 0);
	assert_int_equal(n.rio.io.send(&n.rio.io, NULL, &m, NULL), 0);
	m.server_id = 3;
	assert_int_equal(n.rio.io.send(&n.rio.io, NULL, &m, NULL), RAFT_NOCONNECTION);
	raft_configuration_close(&n.raft.configuration);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_address_comes_from_the_current_group),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
