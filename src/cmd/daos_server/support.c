/*
 * daos_server support collect-log: logs and facts of this host, without a running server.
 */
#include "support.h"

#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "support/target.h"

const struct cli_option ds_collect_options[] = {
    DS_OPTION_CONFIG,
    DS_OPTION_IGNORE_CONFIG,
    SUPPORT_OPTIONS(struct ds_collect_args, support),
    CLI_OPTIONS_END,
};

static int
collect(const struct sup_options *o, const struct sup_plan *plan, const struct cfg_server *cfg,
	const struct sup_target *target, struct cli_error *e)
{
	struct sup_progress progress = {.total = (unsigned)plan->n_steps + (o->archive ? 1 : 0)};
	struct fault        f        = FAULT_INIT;
	size_t              failed   = 0;
	int                 r;

	for (size_t i = 0; i < plan->n; i++) {
		struct sup_request req = sup_request(o, plan, i);

		req.cfg         = cfg;
		req.config_file = cfg->path;
		f       = (struct fault)FAULT_INIT;
		r       = sup_collect(&req, &f);
		if (r < 0) {
			failed++;
			(void)fflush(stdout); /* the log does not use the stream */
			log_info("%s", f.set ? f.description : strerror(-r));
			if (o->stop_on_error)
				return ds_error_from_fault(e, r, &f);
		}
		if (sup_step_ends(plan, i))
			sup_progress(&progress);
	}
	if (failed == plan->n)
		return cli_error_set(e, -ENODATA, "nothing was collected: every step failed");
	if (o->archive) {
		f = (struct fault)FAULT_INIT;
		r = sup_target_archive(target, &f);
		if (r < 0)
			return ds_error_from_fault(e, r, &f);
	}
	sup_progress(&progress);
	return 0;
}

int
ds_support_collect_log(struct cli_call *call, void *args, struct cli_error *e)
{
	struct ds_collect_args *a    = args;
	struct cfg_server      *cfg  = NULL;
	struct sup_plan         plan = {0};
	struct sup_target       target;
	struct fault            f    = FAULT_INIT;
	int                     r    = ds_load_config(&a->config, &cfg, e);

	if (r < 0)
		return r;
	r = sup_plan(&a->support, &plan, &f);
	if (r == 0)
		r = sup_target_create(plan.folder, &target, &f);
	if (r < 0) {
		r = ds_error_from_fault(e, r, &f);
	} else {
		_cleanup_(freep) char *line =
		    str_format("Support logs will be copied to %s", plan.folder);

		if (line != NULL)
			cli_print(call, line);
		r = collect(&a->support, &plan, cfg, &target, e);
	}
	sup_plan_fini(&plan);
	(void)cfg_server_free(cfg);
	return r;
}
