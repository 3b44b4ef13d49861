/* The health of a system, and whether it survives the stop of some hosts. */
#pragma once

#include <daos_control/control.h>

#ifdef __cplusplus
extern "C" {
#endif

enum daosctl_health_status {
	DAOSCTL_HEALTH_OK,
	DAOSCTL_HEALTH_WARN,
	DAOSCTL_HEALTH_ERROR,
};
/* "OK", "WARN" or "ERROR". */
const char *daosctl_health_status_name(enum daosctl_health_status status);

/* Texts that do not apply are empty. They may contain anything that a server sent. */
struct daosctl_health_problem {
	const char                *id; /* stable, such as "MS_NO_QUORUM" */
	enum daosctl_health_status severity;
	const char                *summary;
	const char                *hosts; /* folded, with ports */
	const char                *ranks; /* "0-3,7" */
	const char                *pool;  /* its label, or else its UUID */
	const char                *fix;
};

struct daosctl_health_report {
	enum daosctl_health_status           status;
	const struct daosctl_health_problem *problems; /* errors first */
	size_t                               n_problems;
	void                                *memory;
};
void daosctl_health_report_fini(struct daosctl_health_report *report);

/* The next three describe report->problems[index]. */
#define DAOSCTL_HEALTH_NONE SIZE_MAX
/* When its mute ends, in ms since 1970; 0: it is not muted. Muted problems do not affect the status. */
uint64_t daosctl_health_muted_until(const struct daosctl_health_report *report, size_t index);
/* The index of its root cause, or DAOSCTL_HEALTH_NONE. */
size_t daosctl_health_cause(const struct daosctl_health_report *report, size_t index);
/* The index of the first pool's problem that it repeats, or DAOSCTL_HEALTH_NONE. */
size_t daosctl_health_similar_to(const struct daosctl_health_report *report, size_t index);

struct daosctl_health_req {
	/* Ask every host and pool now, also in a large system. This may take 30 seconds. */
	bool refresh;
	/* Ids to leave out of the report and its status, separated by commas. May be NULL. */
	const char *ignore;
};

/*
 * Returns within 3 seconds unless req->refresh is set. A system that cannot be reached is a report
 * with status ERROR, not a failure. req may be NULL. -EINVAL: an unknown id in req->ignore.
 */
int daosctl_system_health(struct daosctl *c, const struct daosctl_health_req *req,
			  struct daosctl_health_report *ret, struct daosctl_error *e);

/*
 * hosts is a host list expression. The status is OK for yes; otherwise it is ERROR and the problems
 * are the reasons. A yes with problems holds only on conditions that cannot be checked; those have
 * the severity WARN. -ENOENT: a host is not part of the system. -EINVAL: a bad or empty list.
 */
int daosctl_system_ok_to_stop(struct daosctl *c, const char *hosts,
			      struct daosctl_health_report *ret, struct daosctl_error *e);

/*
 * Clears POOL_RD_FAC_EXCEEDED, CONTAINERS_UNCHECKED and DATA_UNCHECKED of a pool,
 * given by label or UUID, until it
 * loses another rank, and the POOL_UNCHECKED that follows a restore. It repairs nothing. *ret_any
 * (may be NULL) tells whether any was reported.
 */
int daosctl_pool_acknowledge(struct daosctl *c, const char *pool, bool *ret_any,
			     struct daosctl_error *e);

#ifdef __cplusplus
}
#endif
