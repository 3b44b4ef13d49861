/* Finds ranks with a loopback fabric address in a system of several machines. */
#include <string.h>

#include "common/address.h"
#include "health/health_private.h"

static bool
is_retired(const Health__Rank *rank)
{
	return str_eq(rank->state, "adminexcluded");
}

/* Servers on one machine differ only in their ports, or all have loopback addresses. */
static bool
may_share_machine(const char *a, const char *b)
{
	size_t len = address_host_len(a);

	return (str_starts(a, "127.") && str_starts(b, "127.")) ||
	       (len == address_host_len(b) && strncmp(a, b, len) == 0);
}

static bool
spans_machines(const struct health_run *run)
{
	const char *first = NULL;

	for (size_t i = 0; i < run->facts->n_ranks; i++) {
		const Health__Rank *rank    = run->facts->ranks[i];
		const char         *address = health_rank_host(run, rank)->address;

		if (is_retired(rank))
			continue;
		first = first ?: address;
		if (!may_share_machine(first, address))
			return true;
	}
	return false;
}

void
health_check_fabric(struct health_run *run)
{
	if (!spans_machines(run))
		return;
	for (size_t i = 0; i < run->facts->n_ranks; i++) {
		const Health__Rank *rank = run->facts->ranks[i];

		if (!rank->loopback_fabric || is_retired(rank))
			continue;
		health_add(run, HEALTH_FABRIC_LOOPBACK,
			   (struct health_finding){
			       .summary =
				   "the fabric address is a loopback address, which the other "
				   "hosts cannot reach",
			       .fix  = FIX(EDIT_CONFIG,
					   "on these hosts, set fabric_iface in daos_server.yml "
					    "to a network interface; then " HEALTH_FIX_RESTART),
			       .host = health_rank_host(run, rank),
			       .rank = &rank->rank});
	}
}
