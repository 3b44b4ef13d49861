/*
 * Sorted tables of plain records. An image becomes a state by way of a packed snapshot, so it passes
 * the same checks as stored data.
 */
#include "system/image.h"

#include "common/str.h"
#include "system/backup_private.h"
#include "system/seed_private.h"
#include "system/stale_state_private.h"

typedef int (*compare_fn)(const struct sys_image *img, size_t i, const void *key);

static int
compare_member(const struct sys_image *img, size_t i, const void *key)
{
	uint32_t rank = *(const uint32_t *)key;

	return img->members.v[i]->rank < rank ? -1 : img->members.v[i]->rank > rank;
}

static int
compare_pool(const struct sys_image *img, size_t i, const void *key)
{
	return strcmp(img->pools.v[i]->uuid.s, key);
}

static int
compare_attr(const struct sys_image *img, size_t i, const void *key)
{
	return strcmp(img->attrs.v[i].key, key);
}

/* Whether a table of n rows has the key. *at is its row, or the row at which to insert it. */
static bool
find(const struct sys_image *img, size_t n, compare_fn compare, const void *key, size_t *at)
{
	size_t lo = 0;

	for (size_t hi = n; lo < hi;) {
		size_t mid = lo + (hi - lo) / 2;

		if (compare(img, mid, key) < 0)
			lo = mid + 1;
		else
			hi = mid;
	}
	*at = lo;
	return lo < n && compare(img, lo, key) == 0;
}

/* The vector must have capacity for one more element. */
#define OPEN_GAP(vec, at)                                                                          \
	memmove(&(vec)->v[(at) + 1], &(vec)->v[at], ((vec)->n++ - (at)) * sizeof(*(vec)->v))

static void
pool_free(struct sys_pool *p)
{
	sys_pool_fini(p);
	free(p);
}

int
sys_image_init(struct sys_image *img)
{
	*img = (struct sys_image){.next_rank = 1, .domains = sys_domain_new()};
	return img->domains != NULL ? 0 : -ENOMEM;
}

void
sys_image_fini(struct sys_image *img)
{
	vec_foreach (&img->members, m)
		*m = sys_member_free(*m);
	vec_foreach (&img->pools, p)
		pool_free(*p);
	vec_foreach (&img->attrs, a) {
		free(a->key);
		free(a->value);
	}
	vec_fini(&img->members);
	vec_fini(&img->pools);
	vec_fini(&img->attrs);
	img->domains = sys_domain_free(img->domains);
}

struct sys_members
sys_image_members(const struct sys_image *img)
{
	return (struct sys_members){.v = (const struct sys_member *const *)img->members.v,
				    .n = img->members.n};
}

struct sys_pools
sys_image_pools(const struct sys_image *img)
{
	return (struct sys_pools){.v = (const struct sys_pool *const *)img->pools.v,
				  .n = img->pools.n};
}

int
sys_image_put_member(struct sys_image *img, const struct sys_member *m)
{
	_cleanup_(freep) struct sys_member *copy = malloc(sizeof(*copy));
	size_t                              at;

	if (copy == NULL || vec_reserve(&img->members, img->members.n + 1) < 0 ||
	    sys_member_dup(m, copy) < 0)
		return -ENOMEM;
	if (find(img, img->members.n, compare_member, &m->rank, &at))
		img->members.v[at] = sys_member_free(img->members.v[at]);
	else
		OPEN_GAP(&img->members, at);
	img->members.v[at] = TAKE_PTR(copy);
	return 0;
}

int
sys_image_put_pool(struct sys_image *img, const struct sys_pool *p)
{
	_cleanup_(freep) struct sys_pool *copy = malloc(sizeof(*copy));
	size_t                            at;

	if (copy == NULL || vec_reserve(&img->pools, img->pools.n + 1) < 0 ||
	    sys_pool_dup(p, copy) < 0)
		return -ENOMEM;
	if (find(img, img->pools.n, compare_pool, p->uuid.s, &at))
		pool_free(img->pools.v[at]);
	else
		OPEN_GAP(&img->pools, at);
	img->pools.v[at] = TAKE_PTR(copy);
	return 0;
}

void
sys_image_remove_member(struct sys_image *img, uint32_t rank)
{
	size_t at;

	if (!find(img, img->members.n, compare_member, &rank, &at))
		return;
	img->members.v[at] = sys_member_free(img->members.v[at]);
	vec_remove(&img->members, at);
}

void
sys_image_remove_pool(struct sys_image *img, const struct uuid *uuid)
{
	size_t at;

	if (!find(img, img->pools.n, compare_pool, uuid->s, &at))
		return;
	pool_free(img->pools.v[at]);
	vec_remove(&img->pools, at);
}

int
sys_image_set_attr(struct sys_image *img, const char *key, const char *value)
{
	_cleanup_(freep) char *key_copy   = strdup(key);
	_cleanup_(freep) char *value_copy = strdup(value);
	size_t                 at;

	if (key_copy == NULL || value_copy == NULL ||
	    vec_reserve(&img->attrs, img->attrs.n + 1) < 0)
		return -ENOMEM;
	if (find(img, img->attrs.n, compare_attr, key, &at)) {
		free(img->attrs.v[at].key);
		free(img->attrs.v[at].value);
		vec_remove(&img->attrs, at);
	}
	if (!str_empty(value_copy)) {
		OPEN_GAP(&img->attrs, at);
		img->attrs.v[at].key   = TAKE_PTR(key_copy);
		img->attrs.v[at].value = TAKE_PTR(value_copy);
	}
	return 0;
}

struct sys_domain *
sys_image_add_domain(struct sys_domain *parent, const char *name, uint32_t id, uint32_t rank)
{
	struct sys_domain *d = sys_domain_node_new(name, id, rank);

	return d != NULL && sys_domain_attach(parent, d) == 0 ? d : sys_domain_free(d);
}

int
sys_image_to_state(const struct sys_image *img, struct sys_state *ret, struct fault *f)
{
	_cleanup_(freep) struct sys_kv *attrs  = calloc(img->attrs.n + 1, sizeof(*attrs));
	_cleanup_(freep) void          *packed = NULL;
	const struct sys_state          view   = {
		       .members      = {.v = img->members.v, .n = img->members.n},
		       .pools        = {.v = img->pools.v, .n = img->pools.n},
		       .attrs        = {.v = attrs, .n = img->attrs.n},
		       .domains      = img->domains,
		       .data_version = img->data_version,
		       .map_version  = img->map_version,
		       .next_rank    = img->next_rank,
		       .admin_ns     = img->admin_ns,
        };
	size_t len;
	int    r;

	if (attrs == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < img->attrs.n; i++)
		attrs[i] = (struct sys_kv){img->attrs.v[i].key, img->attrs.v[i].value};
	r = sys_snapshot_pack(&view, &packed, &len);
	return r < 0 ? r : sys_snapshot_unpack(packed, len, ret, f);
}

int
sys_image_check(const struct sys_image *img, struct fault *f)
{
	_cleanup_(sys_state_fini) struct sys_state s       = {0};
	int                                        r       = sys_image_to_state(img, &s, f);
	struct sys_members                         members = sys_state_members(&s);

	for (size_t i = 0; r == 0 && i < members.n; i++)
		if (sys_members_by_uuid(&members, &members.v[i]->uuid) != members.v[i])
			r = fault_plain(f, -EPROTO, "two ranks have the UUID %s",
					members.v[i]->uuid.s);
	return r;
}

int
sys_image_load(const char *dir, struct sys_image *ret, struct fault *f)
{
	_cleanup_(sys_state_fini) struct sys_state s   = {0};
	int                                        r   = sys_state_load(dir, &s, f);
	struct sys_image                           img = {.data_version = s.data_version,
							  .map_version  = s.map_version,
							  .next_rank    = s.next_rank,
							  .admin_ns     = s.admin_ns};

	img.domains = TAKE_PTR(s.domains);
	for (size_t i = 0; r == 0 && i < s.members.n; i++)
		r = sys_image_put_member(&img, s.members.v[i]);
	for (size_t i = 0; r == 0 && i < s.pools.n; i++)
		r = sys_image_put_pool(&img, s.pools.v[i]);
	for (size_t i = 0; r == 0 && i < s.attrs.n; i++)
		r = sys_image_set_attr(&img, s.attrs.v[i].key, s.attrs.v[i].value);
	if (r < 0)
		sys_image_fini(&img);
	else
		*ret = img;
	return r;
}

int
sys_image_seed(const struct sys_image *img, const char *dir, const char *address,
	       enum sys_origin origin, struct sys_ms_backup *ret, struct fault *f)
{
	_cleanup_(sys_state_fini) struct sys_state s    = {0};
	struct sys_seed                            seed = {.dir      = dir,
							   .address  = address,
							   .state    = &s,
							   .origin   = origin,
							   .after_ns = img->admin_ns};
	int                                        r    = sys_image_to_state(img, &s, f);

	return r < 0 ? r : sys_db_seed(&seed, ret, f);
}

uint32_t
sys_image_first_new_rank(const struct sys_image *img)
{
	vec_foreach (&img->attrs, a)
		if (str_eq(a->key, SYS_ATTR_FIRST_RANK))
			return sys_first_new_rank(img->next_rank, a->value);
	return img->next_rank;
}
