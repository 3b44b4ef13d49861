/* The table of checks, and the order in which they run. */
#include "health/health_private.h"

static const struct {
	const char        *id;
	enum health_status severity;
} checks[] = {
#define X(id, severity) {#id, HEALTH_##severity},
    HEALTH_CHECKS(X)
#undef X
};

const char *
health_status_name(enum health_status status)
{
	static const char *const names[_HEALTH_STATUS_MAX] = {"OK", "WARN", "ERROR"};

	return names[status];
}

const char *
health_check_id(enum health_check check)
{
	return checks[check].id;
}

enum health_status
health_check_severity(enum health_check check)
{
	return checks[check].severity;
}

int
health_evaluate(const Health__SystemFacts *facts, struct health_report *ret)
{
	struct health_run run;
	int               r = health_run_init(&run, facts);

	if (r < 0)
		return r;
	(void)health_check_hostlist(&run); /* the examined system is judged all the same */
	health_check_unlisted_ranks(&run);
	health_check_reservations(&run);
	health_check_replicas(&run);
	health_check_hosts(&run);
	health_check_certificates(&run);
	health_check_ranks(&run);
	health_check_releases(&run);
	health_check_fabric(&run);
	health_check_shared_drives(&run);
	health_check_pools(&run);
	health_check_fault_domains(&run);
	health_check_shared_domains(&run);
	health_check_targets(&run);
	health_apply_mutes(&run);
	health_find_causes(&run);
	health_merge_reintegrations(&run);
	r = health_run_finish(&run, ret);
	if (r == 0 && (r = health_note_layouts(facts, ret)) < 0)
		health_report_fini(ret);
	return r;
}
