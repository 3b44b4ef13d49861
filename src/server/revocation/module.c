/* Creates the module, and owns the one way in which its list changes. */
#include <string.h>

#include "common/log.h"
#include "rpc/recheck.h"
#include "server/revocation/revocation_private.h"

/* A follower lets the leader's rollout go first. */
#define FOLLOWER_DELAY_MS 1000

static void
log_own_revocation(const struct srv_revocation *s, const struct sec_revocations *added)
{
	struct sec_identity own;

	if (sec_tls_identity(s->deps.tls, &own) == 0 &&
	    sec_revocations_cover(added, own.serial, own.key_id))
		log_error("the certificate of this server (serial %s) is revoked, so other servers "
			  "refuse it: install a new one and reload",
			  own.serial);
}

int
srv_revocation_merge(struct srv_revocation *s, const struct sec_revocations *from)
{
	_cleanup_(sec_revocations_fini) struct sec_revocations added = {0};
	int r = sec_revocations_merge(&s->list, from, &added);

	if (r < 0 || added.entries.n == 0)
		return r;
	s->digest = sec_revocations_digest(&s->list);
	s->changes++;
	s->stored.dirty = true;
	vec_foreach (&added.entries, e)
		(void)vec_push(&s->spread.added.entries, *e); /* else the whole list is sent */
	if (srv_db_if_leading(s->deps.database) != NULL)
		srv_spread_request(s, 0);
	else if (srv_db_is_replica(s->deps.database))
		srv_spread_request(s, FOLLOWER_DELAY_MS);
	srv_revocation_wake(s);
	log_own_revocation(s, &added);
	r = sec_denylist_set(&s->list);
	rpc_io_close_revoked(s->deps.io);
	return r;
}

void
srv_revocation_merge_read(struct srv_revocation *s, struct sec_revocations *from, int result,
			  const char *source)
{
	size_t too_late = sec_revocations_limit_times(from, loop_wall_ms(s->loop));
	int    r        = srv_revocation_merge(s, from) ?: result;

	if (too_late > 0)
		log_error("%zu revoked certificates of %s are dated more than a century ahead; of "
			  "these, only the revocations count",
			  too_late, source);
	if (r < 0)
		log_error("revoked certificates of %s were left out: %s", source,
			  r == -EBADMSG ? "the list is damaged or of a newer release"
			  : r == -E2BIG ? "the list would be too long"
					: strerror(-r));
}

void
srv_revocation_merge_text(struct srv_revocation *s, const void *text, size_t len,
			  const char *source)
{
	_cleanup_(sec_revocations_fini) struct sec_revocations from = {0};

	srv_revocation_merge_read(s, &from, sec_revocations_parse(text, len, &from), source);
}

int
srv_revocation_require_tls(const struct srv_revocation *s, struct fault *f)
{
	if (s->deps.tls != NULL)
		return 0;
	(void)fault_plain(f, -ENOTSUP, "this system uses no certificates");
	fault_resolve(f, "set allow_insecure: false in transport_config");
	return -ENOTSUP;
}

/* A host that has just joined was in none of the leader's rollouts. */
static void
watch_rank(struct srv_revocation *s)
{
	bool has_rank = har_harness_has_rank(s->deps.harness);

	if (has_rank != s->had_rank && !srv_db_is_replica(s->deps.database))
		srv_spread_request(s, 0);
	s->had_rank = has_rank;
}

static void
advance(struct loop_timer *timer, void *arg)
{
	struct srv_revocation *s = arg;

	watch_rank(s);
	srv_stored_list_read(s);
	srv_stored_list_advance(s);
	srv_copies_advance(s);
	srv_requests_advance(s);
}

void
srv_revocation_wake(void *revocation)
{
	struct srv_revocation *s = revocation;

	if (!s->detached && s->deps.tls != NULL)
		loop_timer_start(s->advance, 0, 0);
}

static void
on_engine_state(struct har_instance *i, enum har_state from, enum har_state to, void *arg)
{
	srv_revocation_wake(arg);
}

/* The database may have been restored from a backup, or be new. */
static void
on_leading(void *arg)
{
	struct srv_revocation *s = arg;

	if (s->detached)
		return;
	s->stored.stamp[0] = '\0';
	s->stored.dirty    = true;
	srv_spread_request(s, s->list.entries.n > 0 ? 0 : FOLLOWER_DELAY_MS);
	srv_revocation_wake(s);
}

static void
on_stepped_down(void *arg)
{
	struct srv_revocation *s = arg;

	srv_requests_fail_changes(s, -EAGAIN, NULL);
	if (!s->detached)
		srv_spread_request(s, FOLLOWER_DELAY_MS); /* it polls from now on */
}

static int
start(struct srv_revocation *s)
{
	struct srv_db    *db = s->deps.database;
	struct har_watch *watch; /* goes with the harness */
	int               r = loop_timer_new(s->loop, advance, s, &s->advance);

	if (r == 0)
		r = srv_spread_init(s);
	if (r == 0)
		r = srv_copies_init(s);
	if (r == 0)
		r = har_watch_add(s->deps.harness, on_engine_state, s, &watch);
	if (r == 0)
		r = srv_db_subscribe(db, SRV_DB_CHANGED, srv_revocation_wake, s);
	if (r == 0)
		r = srv_db_subscribe(db, SRV_DB_LEADING, on_leading, s);
	if (r == 0)
		r = srv_db_subscribe(db, SRV_DB_STEPPED_DOWN, on_stepped_down, s);
	if (r < 0)
		return r;
	srv_spread_request(s, 0);
	srv_revocation_wake(s);
	return 0;
}

int
srv_revocation_new(const struct srv_revocation_deps *deps, struct srv_revocation **ret)
{
	struct srv_revocation *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return -ENOMEM;
	s->deps = *deps;
	s->loop = deps->host->loop;
	*ret    = s; /* also on failure: subscriptions cannot be undone */
	return deps->tls != NULL ? start(s) : 0;
}

int
srv_revocation_register(struct srv_revocation *s, struct rpc_server *rpc, struct drpc_server *drpc)
{
	return srv_requests_register(s, rpc, drpc);
}

void
srv_revocation_detach(struct srv_revocation *s)
{
	if (s == NULL)
		return;
	s->detached = true;
	srv_requests_fini(s);
	srv_trust_calls_fini(s);
	srv_spread_fini(s);
	s->advance = loop_timer_free(s->advance);
}

struct srv_revocation *
srv_revocation_free(struct srv_revocation *s)
{
	if (s == NULL)
		return NULL;
	srv_copies_fini(s);
	sec_revocations_fini(&s->list);
	(void)sec_denylist_set(&s->list); /* an empty list needs no memory */
	free(s);
	return NULL;
}
