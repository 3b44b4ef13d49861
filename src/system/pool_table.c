/*
 * Pools in the replicated state: a table by UUID whose records are shared between forks, and the
 * records as messages.
 */
#include <string.h>

#include "common/ranks.h"
#include "common/sorted.h"
#include "common/str.h"
#include "system/state_private.h"

/* A stored record; forks of a state share it, since it is replaced and never changed. */
struct stored {
	struct sys_pool p; /* first: what the table points to */
	unsigned        refs;
};

void
sys_state_pool_unref(struct sys_pool *p)
{
	struct stored *st = p != NULL ? container_of(p, struct stored, p) : NULL;

	if (st == NULL || --st->refs > 0)
		return;
	sys_pool_fini(p);
	free(st);
}

struct sys_pools
sys_state_pools(const struct sys_state *s)
{
	return (struct sys_pools){.v = (const struct sys_pool *const *)s->pools.v, .n = s->pools.n};
}

int
sys_state_pools_share(const struct sys_state *s, struct sys_state *fork)
{
	int r = vec_reserve(&fork->pools, s->pools.n + 1);

	for (size_t i = 0; r == 0 && i < s->pools.n; i++) {
		container_of(s->pools.v[i], struct stored, p)->refs++;
		fork->pools.v[fork->pools.n++] = s->pools.v[i];
	}
	return r;
}

/* Index of the first pool whose UUID is not below. */
static size_t
slot(const struct sys_state *s, const char *uuid)
{
	return sorted_position(i, s->pools.n, strcmp(s->pools.v[i]->uuid.s, uuid) < 0);
}

int
sys_state_put_pool(struct sys_state *s, const Sysdb__Pool *pb, uint64_t time_ns, struct fault *f)
{
	struct sys_pools       all = sys_state_pools(s);
	const struct sys_pool *same;
	struct stored         *st = calloc(1, sizeof(*st));
	size_t                 i;
	int                    r = st == NULL ? -ENOMEM : sys_pool_from_pb(pb, &st->p, f);

	if (r < 0) {
		free(st);
		return r;
	}
	st->refs = 1;
	if (time_ns != 0)
		st->p.last_update_ns = time_ns;
	same = sys_pools_by_label(&all, st->p.label);
	if (same != NULL && !str_eq(same->uuid.s, st->p.uuid.s))
		r = fault_plain(f, -EPROTO, "pools %s and %s have one label", same->uuid.s,
				st->p.uuid.s);
	i = slot(s, st->p.uuid.s);
	if (r == 0 && i < s->pools.n && str_eq(s->pools.v[i]->uuid.s, st->p.uuid.s)) {
		sys_state_pool_unref(s->pools.v[i]);
		s->pools.v[i] = &st->p;
		return 0;
	}
	if (r == 0)
		r = vec_reserve(&s->pools, s->pools.n + 1);
	if (r < 0) {
		sys_state_pool_unref(&st->p);
		return r;
	}
	memmove(&s->pools.v[i + 1], &s->pools.v[i], (s->pools.n - i) * sizeof(struct sys_pool *));
	s->pools.v[i] = &st->p;
	s->pools.n++;
	return 0;
}

int
sys_state_remove_pool(struct sys_state *s, const char *uuid, struct fault *f)
{
	size_t i = slot(s, uuid);

	if (i == s->pools.n || !str_eq(s->pools.v[i]->uuid.s, uuid))
		return fault_plain(f, -EPROTO, "pool %.64s is removed and not there", uuid);
	sys_state_pool_unref(s->pools.v[i]);
	vec_remove(&s->pools, i);
	return 0;
}

/* ---- messages ---- */

int
sys_pool_to_pb(const struct sys_pool *p, Sysdb__Pool **ret)
{
	Sysdb__Pool *pb = calloc(1, sizeof(*pb));

	if (pb == NULL)
		return -ENOMEM;
	sysdb__pool__init(pb);
	pb->state               = p->state;
	pb->mem_ratio           = p->mem_ratio;
	pb->last_update_ns      = p->last_update_ns;
	pb->creator             = p->creator;
	pb->creator_incarnation = p->creator_incarnation;
	pb->service_term        = p->service_term;
	pb->is_renamed          = p->is_renamed;
	pb->pending_label       = strdup(p->pending_label);
	pb->uuid                = strdup(p->uuid.s);
	pb->label               = strdup(p->label != NULL ? p->label : "");
	pb->ranks               = strdup(p->ranks != NULL ? p->ranks : "");
	pb->replicas            = calloc(p->n_replicas + 1, sizeof(*pb->replicas));
	pb->tier_bytes          = calloc(p->n_tiers + 1, sizeof(*pb->tier_bytes));
	if (pb->uuid == NULL || pb->label == NULL || pb->ranks == NULL || pb->replicas == NULL ||
	    pb->tier_bytes == NULL || pb->pending_label == NULL) {
		sysdb__pool__free_unpacked(pb, NULL);
		return -ENOMEM;
	}
	for (; pb->n_replicas < p->n_replicas; pb->n_replicas++)
		pb->replicas[pb->n_replicas] = p->replicas[pb->n_replicas];
	for (; pb->n_tier_bytes < p->n_tiers; pb->n_tier_bytes++)
		pb->tier_bytes[pb->n_tier_bytes] = p->tier_bytes[pb->n_tier_bytes];
	*ret = pb;
	return 0;
}

static const char *
pool_problem(const Sysdb__Pool *pb, struct uuid *uuid)
{
	struct rank_set ranks = RANK_SET_INIT;
	int             r;

	if (uuid_from_text(pb->uuid, uuid) < 0 || !str_eq(uuid->s, pb->uuid))
		return "no UUID";
	if (sys_pool_state_name((enum sys_pool_state)pb->state) == NULL)
		return "an unknown state";
	if (strlen(pb->label) > SYS_POOL_LABEL_MAX || strlen(pb->pending_label) > SYS_POOL_LABEL_MAX)
		return "too long a label";
	if (pb->n_replicas > SYS_POOL_REPLICAS_MAX)
		return "too many service ranks";
	if (pb->n_tier_bytes > SYS_POOL_TIERS)
		return "too many tiers";
	r = rank_set_parse(&ranks, pb->ranks, NULL);
	rank_set_fini(&ranks);
	return r == 0 || r == -ENOMEM ? NULL : "no list of ranks";
}

int
sys_pool_from_pb(const Sysdb__Pool *pb, struct sys_pool *ret, struct fault *f)
{
	struct uuid     uuid;
	const char     *problem = pool_problem(pb, &uuid);
	struct sys_pool p       = {.label               = pb->label,
				   .state               = (enum sys_pool_state)pb->state,
				   .replicas            = pb->replicas,
				   .n_replicas          = pb->n_replicas,
				   .service_term        = pb->service_term,
				   .ranks               = pb->ranks,
				   .n_tiers             = pb->n_tier_bytes,
				   .mem_ratio           = pb->mem_ratio,
				   .last_update_ns      = pb->last_update_ns,
				   .creator             = pb->creator,
				   .creator_incarnation = pb->creator_incarnation};

	if (problem != NULL)
		return fault_plain(f, -EPROTO, "the record of pool %.64s has %s", pb->uuid,
				   problem);
	p.uuid       = uuid;
	p.is_renamed = pb->is_renamed;
	memcpy(p.pending_label, pb->pending_label, strlen(pb->pending_label) + 1);
	for (size_t i = 0; i < pb->n_tier_bytes; i++)
		p.tier_bytes[i] = pb->tier_bytes[i];
	return sys_pool_dup(&p, ret);
}
