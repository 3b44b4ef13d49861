/* Members with one engine on each host. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "server/absence/machine.h"

static inline void
join_members(struct sys_member *members, const struct sys_member **list, uint32_t n)
{
	for (uint32_t rank = 0; rank < n; rank++) {
		members[rank] = (struct sys_member){.rank = rank, .state = SYS_MEMBER_JOINED};
		list[rank]    = &members[rank];
	}
}

/* Each joined rank answers as `engine`, unless it is silent. is_silent may be NULL. */
static inline void
poll_members(struct avail *machine, const struct sys_member **list, uint32_t n,
	     struct sys_engine_view engine, const bool *is_silent, uint64_t now_ms)
{
	struct sys_host_view hosts[8] = {0};

	assert_true(n <= ARRAY_SIZE(hosts));
	engine.answered = true;
	for (uint32_t rank = 0; rank < n; rank++) {
		engine.rank = rank;
		if (list[rank]->state == SYS_MEMBER_JOINED &&
		    (is_silent == NULL || !is_silent[rank]))
			assert_int_equal(vec_push(&hosts[rank].engines, engine), 0);
	}
	avail_hosts_polled(machine, &(struct sys_members){list, n}, hosts, n, now_ms);
	for (size_t i = 0; i < n; i++)
		sys_host_view_fini(&hosts[i]);
}
