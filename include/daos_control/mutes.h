/* Mutes keep known health problems out of the system's status for a time. */
#pragma once

#include <daos_control/control.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Selects problems or mutes. A NULL or empty member selects all. */
struct daosctl_mute_filter {
	const char *id;    /* of a health check, such as "RANK_NOT_JOINED" */
	const char *hosts; /* a host list expression */
	const char *ranks; /* "0-3,7"; all ranks of the problem must be among them */
	const char *pool;  /* a label or a UUID */
};

/* The problem as it was when it was muted. Texts that do not apply are empty. */
struct daosctl_mute {
	const char *id;
	const char *host;
	const char *ranks;
	const char *pool;
	const char *summary;
	const char *reason;
	uint64_t    until_ms; /* since 1970 */
};

struct daosctl_mutes {
	const struct daosctl_mute *v;
	size_t                     n;
	void                      *memory;
};
void daosctl_mutes_fini(struct daosctl_mutes *mutes);

/*
 * Mutes the problems that the system has now and that the filter selects; filter->id is required.
 * *ret has the new mutes. reason may be NULL. -ENOENT: there is no such problem.
 */
int daosctl_system_mute(struct daosctl *c, const struct daosctl_mute_filter *filter,
			uint32_t duration_s, const char *reason, struct daosctl_mutes *ret,
			struct daosctl_error *e);
/* Lifts the selected mutes, and returns them. -ENOENT: there is none. */
int daosctl_system_unmute(struct daosctl *c, const struct daosctl_mute_filter *filter,
			  struct daosctl_mutes *ret, struct daosctl_error *e);
/* The mutes that have not expired. */
int daosctl_system_list_mutes(struct daosctl *c, struct daosctl_mutes *ret,
			      struct daosctl_error *e);

#ifdef __cplusplus
}
#endif
