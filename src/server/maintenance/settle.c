/* Polls the engines until none holds a rank dead that runs again. */
#include "server/maintenance/maintenance_private.h"
#include "server/mgmt/witness_poll.h"

/* The second poll leaves time for a pool's question that was already on its way. */
#define QUIET_POLLS 2
/* A rank that is still held dead after this time is treated as any other that is. */
#define LIMIT_MS 90000

static void
on_answer(void *arg)
{
	/* The next step reads the answers. */
}

static bool
is_quiet(struct srv_settling *x, const struct rank_set *ranks)
{
	size_t                    n;
	const struct sys_witness *hosts = srv_witnesses_get(x->poll, &n);
	bool                      quiet = true;

	rank_set_fini(&x->dead);
	for (size_t i = 0; i < n; i++)
		vec_foreach (&hosts[i].engines, engine)
			quiet &= rank_set_merge(&x->dead, &engine->dead) == 0 && engine->answered;
	for (size_t i = 0; i < n; i++)
		vec_foreach (&hosts[i].engines, engine)
			quiet &= !rank_set_has(ranks, engine->rank) ||
				 !rank_set_has(&x->dead, engine->rank);
	return quiet;
}

void
srv_settle_reset(struct srv_maintenance *s)
{
	srv_witnesses_free(s->settling.poll);
	rank_set_fini(&s->settling.dead);
	s->settling = (struct srv_settling){0};
}

bool
srv_settle_step(struct srv_maintenance *s, const struct rank_set *ranks, uint32_t digest)
{
	struct srv_settling *x   = &s->settling;
	struct sys_members   ms  = sys_db_members(srv_maintenance_db(s));
	uint64_t             now = loop_now_ms(s->loop);

	if (x->since_ms == 0 || x->digest != digest) {
		srv_settle_reset(s);
		*x = (struct srv_settling){.digest = digest, .since_ms = now};
	}
	if (x->poll != NULL && srv_witnesses_complete(x->poll)) {
		x->quiet_polls = is_quiet(x, ranks) ? x->quiet_polls + 1 : 0;
		x->poll        = srv_witnesses_free(x->poll);
	}
	if (x->quiet_polls >= QUIET_POLLS || now - x->since_ms >= LIMIT_MS)
		return true;
	return x->poll == NULL &&
	       srv_witnesses_poll(s->deps.client, &ms, on_answer, NULL, &x->poll) == -EDESTADDRREQ;
}
