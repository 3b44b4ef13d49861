/* The notes are attributes, so that replicas of an earlier release keep them. */
#include "system/former_domains.h"

#include <stdio.h>
#include <string.h>

#include "common/str.h"
#include "system/attr_message.h"
#include "system/db_private.h"

#define KEY_SIZE sizeof(SYS_ATTR_FORMER_DOMAINS "4294967295") /* or of a removed rank */

static void
message_freep(Sysdb__FormerDomains **msg)
{
	sysdb__former_domains__free_unpacked(*msg, NULL);
}

static Sysdb__FormerDomains *
decode(const char *value)
{
	return (Sysdb__FormerDomains *)sys_attr_to_message(&sysdb__former_domains__descriptor,
							   value);
}

static bool
rank_of_key(const char *key, uint32_t *ret)
{
	return str_to_u32(key + strlen(SYS_ATTR_FORMER_DOMAINS), 10, ret) == 0;
}

/* ---- reading ---- */

struct reader {
	struct sys_former_domains *table;
	int                        error;
};

static void
read_attr(const char *key, const char *value, void *arg)
{
	struct reader          *r = arg;
	struct sys_rank_domains row;

	if (!rank_of_key(key, &row.rank))
		return;
	row.msg = decode(value);
	if (row.msg == NULL || vec_push(&r->table->ranks, row) < 0) {
		message_freep(&row.msg);
		r->error = -ENOMEM;
	}
}

static int
compare_ranks(const void *a, const void *b)
{
	const struct sys_rank_domains *x = a, *y = b;

	return (x->rank > y->rank) - (x->rank < y->rank);
}

int
sys_former_domains_read(const struct sys_db *db, struct sys_former_domains *ret)
{
	struct reader r = {.table = ret};

	*ret = (struct sys_former_domains){0};
	sys_db_attrs(db, SYS_ATTR_FORMER_DOMAINS, read_attr, &r);
	if (ret->ranks.n > 1)
		qsort(ret->ranks.v, ret->ranks.n, sizeof(*ret->ranks.v), compare_ranks);
	return r.error;
}

void
sys_former_domains_fini(struct sys_former_domains *table)
{
	vec_foreach (&table->ranks, row)
		message_freep(&row->msg);
	vec_fini(&table->ranks);
}

const Sysdb__FormerDomains *
sys_former_domains_of(const struct sys_former_domains *table, uint32_t rank)
{
	const struct sys_rank_domains key = {.rank = rank}, *row;

	if (table == NULL || table->ranks.n == 0)
		return NULL;
	row = bsearch(&key, table->ranks.v, table->ranks.n, sizeof(key), compare_ranks);
	return row != NULL ? row->msg : NULL;
}

static int
compare_uuids(const void *a, const void *b)
{
	return memcmp(a, b, UUID_BYTES);
}

bool
sys_former_domain_has_pool(const Sysdb__FormerDomains__Domain *domain, const struct uuid *pool)
{
	const ProtobufCBinaryData *all = &domain->pool_uuids;
	uint8_t                    bytes[UUID_BYTES];

	uuid_to_bytes(pool, bytes);
	return all->len > 0 &&
	       bsearch(bytes, all->data, all->len / UUID_BYTES, UUID_BYTES, compare_uuids) != NULL;
}

static const char *
find_domain(const Sysdb__FormerDomains *msg, const struct uuid *pool)
{
	for (size_t i = 0; msg != NULL && i < msg->n_domains; i++)
		if (sys_former_domain_has_pool(msg->domains[i], pool))
			return msg->domains[i]->fault_domain;
	return NULL;
}

const char *
sys_domain_in_pool(const struct sys_former_domains *table, const struct sys_member *m,
		   const struct uuid *pool)
{
	if (m == NULL)
		return NULL;
	return find_domain(sys_former_domains_of(table, m->rank), pool) ?: m->fault_domain;
}

void
sys_pool_domains_fini(struct sys_pool_domains *domains)
{
	sys_former_domains_fini(&domains->former);
}

const char *
sys_pool_domain_of(uint32_t rank, const void *domains)
{
	const struct sys_pool_domains *d = domains;

	return sys_domain_in_pool(&d->former, sys_db_member(d->db, rank), d->pool);
}

const char *
sys_db_removed_domain(const struct sys_db *db, uint32_t rank)
{
	char key[KEY_SIZE];

	(void)snprintf(key, sizeof(key), SYS_ATTR_REMOVED_DOMAIN "%u", rank);
	return sys_db_attr(db, key);
}

/* ---- writing ---- */

/* A rank's note as it is to be: each pool with its domain. The texts are borrowed. */
struct draft {
	VEC(Sysdb__FormerDomains__Domain) domains;
	size_t n_pools; /* of the system */
};

static void
draft_fini(struct draft *d)
{
	vec_foreach (&d->domains, domain)
		free(domain->pool_uuids.data);
	vec_fini(&d->domains);
}

/* Pools must come in the order of their UUIDs. */
static int
draft_add(struct draft *d, const char *name, const struct uuid *pool)
{
	ProtobufCBinaryData *pools;
	size_t               i = 0;

	while (i < d->domains.n && !str_eq(d->domains.v[i].fault_domain, name))
		i++;
	if (i == d->domains.n) {
		Sysdb__FormerDomains__Domain domain = SYSDB__FORMER_DOMAINS__DOMAIN__INIT;

		domain.fault_domain    = TEXT(name);
		domain.pool_uuids.data = calloc(d->n_pools, UUID_BYTES);
		if (domain.pool_uuids.data == NULL || vec_push(&d->domains, domain) < 0) {
			free(domain.pool_uuids.data);
			return -ENOMEM;
		}
	}
	pools = &d->domains.v[i].pool_uuids;
	uuid_to_bytes(pool, pools->data + pools->len);
	pools->len += UUID_BYTES;
	return 0;
}

/* "" for an empty draft, which deletes the attribute. NULL without memory. */
static char *
draft_text(const struct draft *d)
{
	Sysdb__FormerDomains                            msg = SYSDB__FORMER_DOMAINS__INIT;
	_cleanup_(freep) Sysdb__FormerDomains__Domain **list =
	    calloc(d->domains.n + 1, sizeof(Sysdb__FormerDomains__Domain *));

	if (list == NULL)
		return NULL;
	vec_foreach (&d->domains, domain)
		list[msg.n_domains++] = domain;
	msg.domains = list;
	return sys_attr_from_message(&msg.base);
}

/*
 * Pools that the note lacks get `former`, unless that is NULL. It drops the pool `without`, those that
 * are gone, and those whose domain is the rank's present one again.
 */
static int
rewrite(struct sys_txn *t, uint32_t rank, const char *former, const struct uuid *without)
{
	struct sys_members                             members = sys_state_members(&t->scratch);
	struct sys_pools                               pools   = sys_state_pools(&t->scratch);
	const struct sys_member                       *m    = sys_members_by_rank(&members, rank);
	_cleanup_(draft_fini) struct draft             d    = {.n_pools = pools.n};
	_cleanup_(message_freep) Sysdb__FormerDomains *old  = NULL;
	_cleanup_(freep) char                         *text = NULL;
	char                                           key[KEY_SIZE];
	const char                                    *stored;

	(void)snprintf(key, sizeof(key), SYS_ATTR_FORMER_DOMAINS "%u", rank);
	stored = sys_state_attr(&t->scratch, key) ?: "";
	old    = decode(stored);
	if (old == NULL)
		return -ENOMEM;
	for (size_t i = 0; m != NULL && i < pools.n; i++) {
		const struct uuid *pool   = &pools.v[i]->uuid;
		const char        *domain = find_domain(old, pool) ?: former;

		if (domain == NULL || str_eq(domain, m->fault_domain) ||
		    str_eq(pool->s, without->s))
			continue;
		if (draft_add(&d, domain, pool) < 0)
			return -ENOMEM;
	}
	text = draft_text(&d);
	if (text == NULL)
		return -ENOMEM;
	return str_eq(text, stored) ? 0 : sys_txn_set_attr(t, key, text);
}

int
sys_txn_note_former_domain(struct sys_txn *t, uint32_t rank, const char *former)
{
	return rewrite(t, rank, former, &(struct uuid){0});
}

/* ---- pools that lack a rank ---- */

struct prune_op {
	struct sys_op          op;
	struct uuid            pool;
	const struct rank_set *own;    /* only until it is submitted */
	struct rank_set        others; /* whose notes have the pool */
};

/* What does not fit is left for the next look at the pool's map. */
static int
prune_evaluate(struct sys_op *op, struct sys_txn *t, struct fault *f)
{
	const struct prune_op *o = (const struct prune_op *)op;
	int                    r = 0;

	for (uint64_t rank = 0; r == 0 && !sys_txn_is_full(t) && rank_set_next(&o->others, &rank);
	     rank++)
		r = rewrite(t, (uint32_t)rank, NULL, &o->pool);
	return r;
}

static void
prune_finish(struct sys_op *op, int err, const struct fault *f)
{
}

static void
prune_release(struct sys_op *op)
{
	rank_set_fini(&((struct prune_op *)op)->others);
}

static const struct sys_op_type prune_type = {.action   = "prune former fault domains",
					      .evaluate = prune_evaluate,
					      .finish   = prune_finish,
					      .release  = prune_release};

static void
find_other_rank(const char *key, const char *value, void *arg)
{
	_cleanup_(message_freep) Sysdb__FormerDomains *msg = NULL;
	struct prune_op                               *o   = arg;
	uint32_t                                       rank;

	if (!rank_of_key(key, &rank) || rank_set_has(o->own, rank))
		return;
	msg = decode(value);
	if (find_domain(msg, &o->pool) != NULL)
		(void)rank_set_add(&o->others, rank); /* else the next call does it */
}

int
sys_db_prune_former_domains(struct sys_db *db, const struct uuid *pool,
			    const struct rank_set *ranks)
{
	struct prune_op  found = {.op.type = &prune_type, .pool = *pool, .own = ranks};
	struct prune_op *o;

	sys_db_attrs(db, SYS_ATTR_FORMER_DOMAINS, find_other_rank, &found);
	if (rank_set_empty(&found.others))
		return 0;
	o = malloc(sizeof(*o));
	if (o == NULL) {
		rank_set_fini(&found.others);
		return -ENOMEM;
	}
	*o = found;
	return sys_db_submit_take(db, &o->op);
}

int
sys_txn_note_removed_domain(struct sys_txn *t, const struct sys_member *m)
{
	char key[KEY_SIZE];

	(void)snprintf(key, sizeof(key), SYS_ATTR_REMOVED_DOMAIN "%u", m->rank);
	return sys_txn_set_attr(t, key, m->fault_domain);
}
