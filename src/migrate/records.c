/*
 * Members and pools in upstream's JSON, and what its commands do with them. An update takes only
 * some fields from its payload; the others may differ from the stored record.
 */
#include <inttypes.h>
#include <math.h>

#include "common/ranks.h"
#include "migrate/migrate_private.h"

/* Records that borrow their texts from the JSON. */
struct member {
	struct sys_member m;
	char             *uris[SYS_MAX_SECONDARY];
	uint32_t          nctxs[SYS_MAX_SECONDARY];
};

struct pool {
	struct sys_pool p;
	uint32_t        replicas[SYS_POOL_REPLICAS_MAX];
};

static json_t *
get_list(struct mig_json *j, json_t *object, const char *name, size_t max)
{
	json_t *list = mig_json_optional(j, object, name, JSON_ARRAY);

	if (json_array_size(list) <= max)
		return list;
	mig_json_fail(j, "the field \"%s\" has more than %zu values", name, max);
	return NULL;
}

static size_t
get_numbers(struct mig_json *j, json_t *object, const char *name, uint32_t *out, size_t max)
{
	json_t *list = get_list(j, object, name, max);

	for (size_t i = 0; i < json_array_size(list); i++)
		out[i] = (uint32_t)mig_json_as_uint(j, json_array_get(list, i), name, UINT32_MAX);
	return json_array_size(list);
}

/* ---- members ---- */

static void
read_member_changes(struct mig_json *j, json_t *o, struct member *out)
{
	struct sys_member *m    = &out->m;
	json_t            *uris = get_list(j, o, "secondary_fabric_uris", SYS_MAX_SECONDARY);

	if (sys_member_state_parse(mig_json_text(j, o, "state"), &m->state) < 0)
		m->state = SYS_MEMBER_UNKNOWN;
	m->info             = mig_json_text(j, o, "info");
	m->last_update_ns   = mig_json_time(j, o, "last_update");
	m->incarnation      = mig_json_u64(j, o, "incarnation");
	m->uri              = mig_json_text(j, o, "fabric_uri");
	m->fault_domain     = mig_json_text(j, o, "fault_domain");
	m->secondary_uris   = out->uris;
	m->n_secondary_uris = json_array_size(uris);
	for (size_t i = 0; i < m->n_secondary_uris; i++)
		out->uris[i] =
		    mig_json_as_text(j, json_array_get(uris, i), "secondary_fabric_uris");
}

/* A leaf that the tree has already keeps its id. */
static void
store_member(struct mig_json *j, const struct sys_member *m, struct sys_image *img)
{
	int r = j->err < 0 ? j->err : sys_domain_add_rank(img->domains, m->fault_domain, m->rank);

	if (r == 0 || r == -EEXIST)
		r = sys_image_put_member(img, m);
	if (r == -EINVAL)
		mig_json_fail(j, "rank %" PRIu32 " has an invalid fault domain", m->rank);
	mig_json_check(j, r);
}

static const struct sys_member *
find_member(struct mig_json *j, json_t *o, const struct sys_image *img)
{
	struct sys_members       all  = sys_image_members(img);
	struct uuid              uuid = mig_json_uuid(j, o, "uuid");
	const struct sys_member *m    = sys_members_by_rank(&all, mig_json_u32(j, o, "rank"));

	return m != NULL && str_eq(m->uuid.s, uuid.s) ? m : sys_members_by_uuid(&all, &uuid);
}

void
mig_member_add(struct mig_json *j, json_t *member, struct sys_image *img)
{
	struct sys_members       all   = sys_image_members(img);
	const char              *addr  = mig_json_text(j, member, "addr");
	struct member            added = {0};
	struct sys_member       *m     = &added.m;
	const struct sys_member *other;

	read_member_changes(j, member, &added);
	m->rank            = mig_json_u32(j, member, "rank");
	m->uuid            = mig_json_uuid(j, member, "uuid");
	m->nctxs           = mig_json_u32(j, member, "fabric_contexts");
	m->secondary_nctxs = added.nctxs;
	m->n_secondary_nctxs =
	    get_numbers(j, member, "secondary_fabric_contexts", added.nctxs, SYS_MAX_SECONDARY);
	if ((size_t)snprintf(m->addr, sizeof(m->addr), "%s", addr) >= sizeof(m->addr))
		mig_json_fail(j, "the address of rank %" PRIu32 " is too long", m->rank);
	other = sys_members_by_rank(&all, m->rank);
	if (other != NULL && !str_eq(other->uuid.s, m->uuid.s))
		mig_json_fail(j, "members %s and %s both have rank %" PRIu32, other->uuid.s,
			      m->uuid.s, m->rank);
	store_member(j, m, img);
}

void
mig_member_update(struct mig_json *j, json_t *member, struct sys_image *img)
{
	const struct sys_member *stored = find_member(j, member, img);
	struct member            updated;

	if (stored == NULL) {
		mig_json_fail(j, "it updates an unknown member");
		return;
	}
	updated.m = *stored;
	read_member_changes(j, member, &updated);
	/* Upstream renumbers the leaf even if it stays in place. Later ids depend on that. */
	sys_domain_remove_rank(img->domains, stored->fault_domain, stored->rank);
	store_member(j, &updated.m, img);
}

void
mig_member_remove(struct mig_json *j, json_t *member, struct sys_image *img)
{
	const struct sys_member *stored = find_member(j, member, img);

	if (stored == NULL)
		return;
	sys_domain_remove_rank(img->domains, mig_json_text(j, member, "fault_domain"),
			       stored->rank);
	sys_image_remove_member(img, stored->rank);
}

/* ---- pools ---- */

static void
read_pool_changes(struct mig_json *j, json_t *o, struct pool *out)
{
	out->p.label          = mig_json_text(j, o, "PoolLabel");
	out->p.state          = (enum sys_pool_state)mig_json_u32(j, o, "State");
	out->p.last_update_ns = mig_json_time(j, o, "LastUpdate");
	out->p.replicas       = out->replicas;
	out->p.n_replicas =
	    mig_json_get(j, o, "Replicas", JSON_ARRAY) == NULL
		? 0
		: get_numbers(j, o, "Replicas", out->replicas, SYS_POOL_REPLICAS_MAX);
}

/* p->ranks is in fresh memory. */
static void
read_storage(struct mig_json *j, json_t *storage, struct sys_pool *p)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	json_t *tiers = get_list(j, storage, "PerRankTierStorage", SYS_POOL_TIERS);

	p->n_tiers = json_array_size(tiers);
	for (size_t i = 0; i < p->n_tiers; i++)
		p->tier_bytes[i] =
		    mig_json_as_uint(j, json_array_get(tiers, i), "PerRankTierStorage", UINT64_MAX);
	p->mem_ratio = (float)json_number_value(mig_json_find(storage, "MemRatio"));
	if (rank_set_parse(&ranks, mig_json_text(j, storage, "CreationRankStr"), NULL) < 0 ||
	    !isfinite(p->mem_ratio))
		mig_json_fail(j, "the storage record of pool %s is invalid", p->uuid.s);
	p->ranks = rank_set_text(&ranks);
	if (p->ranks == NULL)
		mig_json_check(j, -ENOMEM);
}

void
mig_pool_add(struct mig_json *j, json_t *pool, struct sys_image *img)
{
	struct pool added   = {.p.uuid = mig_json_uuid(j, pool, "PoolUUID")};
	json_t     *storage = mig_json_get(j, pool, "Storage", JSON_OBJECT);

	read_pool_changes(j, pool, &added);
	if (storage != NULL)
		read_storage(j, storage, &added.p);
	mig_json_check(j, sys_image_put_pool(img, &added.p));
	free(added.p.ranks);
}

void
mig_pool_update(struct mig_json *j, json_t *pool, struct sys_image *img)
{
	struct sys_pools       all    = sys_image_pools(img);
	struct uuid            uuid   = mig_json_uuid(j, pool, "PoolUUID");
	const struct sys_pool *stored = sys_pools_by_uuid(&all, &uuid);
	struct pool            updated;

	if (stored == NULL) {
		mig_json_fail(j, "it updates the unknown pool %s", uuid.s);
		return;
	}
	updated.p = *stored;
	read_pool_changes(j, pool, &updated);
	mig_json_check(j, sys_image_put_pool(img, &updated.p));
}

void
mig_pool_remove(struct mig_json *j, json_t *pool, struct sys_image *img)
{
	struct uuid uuid = mig_json_uuid(j, pool, "PoolUUID");

	sys_image_remove_pool(img, &uuid);
}
