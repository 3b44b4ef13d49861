/* Applies common/error_cause.h to the errors of the control library. */
#include "causes.h"

#include "common/error_cause.h"

static bool is_about_pools;

void
dmg_causes_start(const struct cli_command *command)
{
	static const char *const prefixes[] = {"pool ",
					       "container ",
					       "system drain",
					       "system rebuild",
					       "system reintegrate",
					       "system cleanup",
					       "system self-heal",
					       "system extend"};

	for (size_t i = 0; i < ARRAY_SIZE(prefixes); i++)
		is_about_pools |= str_starts(command->path, prefixes[i]);
}

const char *
dmg_cause(const char *text)
{
	return error_cause_of(text, is_about_pools);
}

/* The library's own waits end with an errno alone. */
const char *
dmg_cause_of_error(int r, const struct daosctl_error *error)
{
	return error_cause_of_coded(error->fault_code, error->daos_status, error->text,
				    is_about_pools)
		   ?: (r == -ETIMEDOUT ? CAUSE_TIMED_OUT : NULL);
}

const char *
dmg_cause_of_ranks(const struct daosctl_rank_results *results)
{
	struct error_causes causes = {0};

	if (!str_empty(results->absent_ranks) || !str_empty(results->absent_hosts))
		return NULL;
	for (size_t i = 0; i < results->n; i++) {
		const struct daosctl_rank_result *rank = &results->v[i];

		if (rank->errored)
			error_causes_add(&causes, rank->state == DAOSCTL_STATE_UNRESPONSIVE
						      ? CAUSE_UNREACHABLE
						      : dmg_cause(rank->msg));
	}
	return causes.common;
}

const char *
dmg_cause_of_pools(const struct daosctl_pool_results *results)
{
	struct error_causes causes = {0};

	for (size_t i = 0; i < results->n; i++)
		if (results->v[i].errored)
			error_causes_add(&causes, dmg_cause(results->v[i].msg));
	return causes.common;
}

const char *
dmg_cause_of_hosts(const struct daosctl_host_errors *errors)
{
	struct error_causes causes = {0};

	for (size_t i = 0; i < errors->n; i++)
		error_causes_add(&causes, dmg_cause(errors->v[i].text));
	return causes.common;
}
