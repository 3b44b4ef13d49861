/* Selects the members that a request names (ms-membership.md §6). */
#pragma once

#include "server/request/names.h"
#include "system/system.h"

struct srv_selection {
	const struct sys_member **v; /* hit, by rank; borrowed until the next turn of the loop */
	size_t                    n;
	char                     *absent_ranks; /* never NULL on success */
	char                     *absent_hosts;
};
/*
 * Only one of ranks and hosts may be given; neither means all. names has the addresses of hosts that are
 * named (hold.c has seen to that); NULL: only numeric ones are found.
 */
int srv_select(const struct sys_db *db, const struct srv_names *names, const char *ranks,
	       const char *hosts, struct srv_selection *ret, struct fault *f);
/* One of the two is needed, and all it names must exist. */
int  srv_select_named(const struct sys_db *db, const struct srv_names *names, const char *ranks,
		      const char *hosts, struct srv_selection *ret, struct fault *f);
void srv_selection_fini(struct srv_selection *sel);
