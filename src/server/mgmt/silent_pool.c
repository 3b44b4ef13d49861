/* A timeout alone is no sign of a loss: the pool may be electing a leader. */
#include "server/mgmt/silent_pool.h"

#include "common/advice.h"
#include "common/marks.h"

/* Only its host can tell: after a recovery, the database lists lost ranks as joined. */
static bool
runs(uint32_t rank, const struct sys_host_view *hosts, size_t n_hosts)
{
	for (size_t i = 0; i < n_hosts; i++)
		vec_foreach (&hosts[i].engines, engine)
			if (engine->rank == rank)
				return true;
	return false;
}

void
srv_advise_on_silent_pool(struct fault *f, const struct sys_pool *pool,
			  const struct sys_host_view *hosts, size_t n_hosts, uint32_t replaced)
{
	const char *name;
	size_t      running = 0;

	if (pool == NULL || hosts == NULL) {
		fault_advise(f, ADVICE(WAIT), "wait a minute, and repeat the format");
		return;
	}
	name = str_empty(pool->label) ? pool->uuid.s : pool->label;
	for (size_t i = 0; i < pool->n_replicas; i++)
		running += pool->replicas[i] != replaced && runs(pool->replicas[i], hosts, n_hosts);
	if (running > pool->n_replicas / 2) {
		fault_advise(
		    f, ADVICE(WAIT, .pool = name),
		    "%zu of the %zu service ranks of pool %s run, but it may not have excluded "
		    "rank %u yet: wait a minute, and repeat the format",
		    running, pool->n_replicas, name, replaced);
		return;
	}
	fault_advise(f, ADVICE(START_RANKS, .ranks = "?"), "start its service ranks");
	fault_advise(f, ADVICE(DESTROY_POOL, .pool = pool->uuid.s),
		     "if most of them lost their storage for good, give up pool %s and its data "
		     "with " CMD_HARM(
			 DESTROY_POOL,
			 "dmg pool destroy --force --recursive " ARG) "; then repeat the format",
		     name, pool->uuid.s);
}
