/* Collects the facts that show what a reintegration would erase. */
#include "control/system/reintegration.h"

#include "control/health/health_collect.h"
#include "control/system/exclude.h"
#include "health/closed_containers.h"

static int
select_ranks(struct daosctl *c, struct daosctl_rank_filter filter, struct rank_set *ret)
{
	struct daosctl_error unused;

	if (str_empty(filter.hosts))
		return rank_set_parse(ret, filter.ranks != NULL ? filter.ranks : "", NULL);
	return ctl_select_ranks(c, filter, ret, &unused);
}

int
ctl_reintegration_warning(struct daosctl *c, const char *pool, struct daosctl_rank_filter filter,
			  struct strbuf *out)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory = NULL;
	_cleanup_(rank_set_fini) struct rank_set     ranks  = RANK_SET_INIT;
	struct ctl_collection                        x      = {.context = c, .refresh = true};
	Health__SystemFacts                         *facts  = NULL;
	struct daosctl_error                         unused;
	int r = daosctl_load_hosts(c, &unused) ?: ctl_arena_new(&memory);

	x.memory = memory;
	if (r == 0)
		r = ctl_collect_facts(&x, &facts);
	if (r == 0)
		r = select_ranks(c, filter, &ranks)
			?: health_reintegration_losses(facts, pool, &ranks, out);
	return r;
}
