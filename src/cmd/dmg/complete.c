/* Only the labels of pools need a server. Completion reports no error: it then offers nothing. */
#include "complete.h"

#include <daos_control/pool.h>
#include <signal.h>
#include <sys/time.h>
#include <unistd.h>

#include "common/names.h"
#include "common/pool_prop.h"
#include "common/sysprop.h"
#include "common/user_file.h"
#include "config/control_file.h"
#include "control/health/health_ids.h"
#include "dmg.h"

#define LIMIT_US 700000 /* leaves time for the start of the program within a second */

static void
give_up(int signal_number)
{
	_exit(0);
}

/* A request's timeout would not cover the reading of files and the lookup of names. */
static int
limit_time(suseconds_t us)
{
	const struct itimerval timer = {.it_value.tv_usec = us};

	return signal(SIGALRM, give_up) == SIG_ERR || setitimer(ITIMER_REAL, &timer, NULL) != 0
		   ? -errno
		   : 0;
}

void
dmg_complete_pool(struct cli_completion *c)
{
	const struct dmg_globals *g        = c->globals;
	const char               *variable = getenv(CFG_CONTROL_VARIABLE);
	struct daosctl_options   options = {.config_path = g->config_path, .insecure = g->insecure};
	struct daosctl          *control;
	struct daosctl_pool_list pools;

	if (options.config_path == NULL && !str_empty(variable))
		options.config_path = variable;
	/* Standard input is the user's terminal. */
	if ((options.config_path != NULL && user_file_is_stdin(options.config_path)) ||
	    limit_time(LIMIT_US) != 0)
		return;
	/* Like every command, this leaves the context to the end of the process. */
	if (daosctl_new_cached(&options, dmg_session_cache_dir(), &control, NULL) == 0 &&
	    daosctl_pool_list(control, false, &pools, NULL) == 0) {
		/* The shell inserts a label as it is, so one with other characters is left out. */
		for (size_t i = 0; i < pools.n; i++)
			if (label_is_valid(pools.v[i].label))
				cli_offer(c, pools.v[i].label, "");
		daosctl_pool_list_fini(&pools);
	}
	(void)limit_time(0);
}

static void
offer_pool_properties(struct cli_completion *c, bool to_set)
{
	const struct pool_prop *p;

	cli_complete_list(c);
	for (size_t i = 0; (p = pool_prop_at(i)) != NULL; i++) {
		struct pool_prop_value value;

		if (!to_set || pool_prop_parse(p, "", &value, NULL) != -EROFS)
			cli_offer(c, p->name, to_set ? ":" : "");
	}
}

void
dmg_complete_pool_keys(struct cli_completion *c)
{
	offer_pool_properties(c, false);
}

void
dmg_complete_pool_settings(struct cli_completion *c)
{
	offer_pool_properties(c, true);
}

static void
offer_system_properties(struct cli_completion *c, bool to_set)
{
	const struct sysprop *p;

	cli_complete_list(c);
	for (size_t i = 0; (p = sysprop_at(i)) != NULL; i++)
		if (!to_set || p->preset != NULL)
			cli_offer(c, p->key, to_set ? ":" : "");
}

void
dmg_complete_system_keys(struct cli_completion *c)
{
	offer_system_properties(c, false);
}

void
dmg_complete_system_settings(struct cli_completion *c)
{
	offer_system_properties(c, true);
}

void
dmg_complete_check(struct cli_completion *c)
{
	const char *id;

	for (size_t i = 0; (id = ctl_health_id_at(i)) != NULL; i++)
		cli_offer(c, id, "");
}

void
dmg_complete_checks(struct cli_completion *c)
{
	cli_complete_list(c);
	dmg_complete_check(c);
}
