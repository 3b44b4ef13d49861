/* Pool requests name only ranks, so dmg asks the management service for those of the hosts. */
#include "pool_hosts.h"

#include "control/system/exclude.h"
#include "pool.h"

typedef int (*command_fn)(struct cli_call *call, void *args, struct cli_error *e);

/* `ranks` is the member of `args` that the command reads. */
static int
run_on_hosts(command_fn run, struct cli_call *call, void *args, const char *hosts,
	     const char **ranks, struct cli_error *e)
{
	_cleanup_(rank_set_fini) struct rank_set set  = RANK_SET_INIT;
	_cleanup_(freep) char                   *text = NULL;
	struct daosctl_error                     error;
	int                                      r;

	if (hosts == NULL)
		return run(call, args, e);
	if (*ranks != NULL)
		return dmg_incompatible(e, "ranks", "rank-hosts");
	r = ctl_select_ranks(dmg_control(call), (struct daosctl_rank_filter){.hosts = hosts}, &set,
			     &error);
	if (r != 0)
		return dmg_error(e, r, &error);
	if (rank_set_empty(&set)) /* a creation would take all ranks */
		return cli_error_set(e, -ENOENT, "no rank is on %s", hosts);
	text = rank_set_text(&set);
	if (text == NULL)
		return cli_error_set(e, -ENOMEM, "out of memory");
	*ranks = text;
	r      = run(call, args, e);
	*ranks = NULL;
	return r;
}

static int
change_pool(command_fn run, struct cli_call *call, struct dmg_pool_args *a, struct cli_error *e)
{
	return run_on_hosts(run, call, a, a->rank_hosts, &a->ranks, e);
}

int
dmg_hosts_create(struct cli_call *call, void *args, struct cli_error *e)
{
	struct dmg_pool_create_args *a = args;

	return run_on_hosts(dmg_pool_create, call, a, a->rank_hosts, &a->ranks, e);
}

int
dmg_hosts_extend(struct cli_call *call, void *args, struct cli_error *e)
{
	return change_pool(dmg_pool_extend, call, args, e);
}

int
dmg_hosts_exclude(struct cli_call *call, void *args, struct cli_error *e)
{
	return change_pool(dmg_pool_exclude, call, args, e);
}

int
dmg_hosts_drain(struct cli_call *call, void *args, struct cli_error *e)
{
	return change_pool(dmg_pool_drain, call, args, e);
}

int
dmg_hosts_reintegrate(struct cli_call *call, void *args, struct cli_error *e)
{
	return change_pool(dmg_pool_reintegrate, call, args, e);
}
