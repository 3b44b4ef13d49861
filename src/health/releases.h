/*
 * The one rule for which engines may move data: they have one release (row mixed-releases), and none
 * lacks corrections that a restart would give it. A move is a reintegration, an extension or a drain.
 * server/releases enforces the rule, and no option overrides it.
 *
 * An installed release counts like a running one, because an engine that crashes starts with it.
 * Every function that returns an int can fail with -ENOMEM.
 */
#pragma once

#include "common/engine_program.h"
#include "common/ranks.h"
#include "common/str.h"
#include "common/vec.h"
#include "health/facts.pb-c.h"

/* What a host reports about one engine. Zeroes: nothing, as for the embedded engine. */
struct health_engine_release {
	bool runs, is_joining;
	bool awaits_corrections;
	char running[ENGINE_VERSION_SIZE]; /* "" is a release too: one that cannot be determined */
	char
	    installed[ENGINE_VERSION_SIZE]; /* "": not known, as behind a script that has not run */
};

struct health_release {
	char            text[ENGINE_VERSION_SIZE];
	struct rank_set running;
	struct rank_set installed; /* their next start runs it */
};

/* Ranks by release. Zeroes: none. */
struct health_releases {
	VEC(struct health_release) list; /* the oldest first; each has a rank */
	struct rank_set joining;         /* they run, but the leader may yet refuse them */
	struct rank_set uncorrected;     /* they run without the wrappers of their next start */
	struct rank_set silent;          /* they may run, and their hosts have not said what */
};

/* `engine` may be NULL. */
struct health_engine_release health_engine_release_of(const Health__Engine *engine);

int  health_releases_add(struct health_releases *releases, uint32_t rank,
			 const struct health_engine_release *engine);
void health_releases_fini(struct health_releases *releases);
/* Adds to *out what `all` has about these ranks. */
int health_releases_among(const struct health_releases *all, const struct rank_set *ranks,
			  struct health_releases *out);

/* Whether engines of these two releases must not move data together. */
bool health_releases_conflict(const char *a, const char *b);
bool health_releases_are_mixed(const struct health_releases *releases);
/* Otherwise an installation ends a mix, and no engine has to stop. */
bool health_releases_run_mixed(const struct health_releases *releases);
/* "2.8.0 runs on ranks 0-2, 2.8.1 is installed for rank 2" */
void health_releases_describe(const struct health_releases *releases, struct strbuf *out);

/* Adds the ranks that take part in any move of the pool: those in use, and those of its service. */
int health_moving_ranks(const Health__PoolStatus *status, const uint32_t *service_ranks, size_t n,
			struct rank_set *out);
/*
 * Whether the pool may move data among these engines. The refusal in f goes with -EXDEV for their
 * releases or corrections, and with -EHOSTUNREACH for a release that is not known.
 */
int health_may_move(const struct health_releases *releases, const char *pool, struct fault *f);

/*
 * Whether a move runs, is queued, or may be taken up again. The rebuild after a failure is none.
 * `returns`: the pool is known to take a rank back before its rebuild.
 */
bool health_pool_has_move(const Health__PoolStatus *status, bool returns);
/* Whether the rank may join the others of such a move with this release. 0, or -EXDEV with f. */
int health_may_join_move(const struct health_releases *others, uint32_t rank, const char *release,
			 const char *pool, struct fault *f);
