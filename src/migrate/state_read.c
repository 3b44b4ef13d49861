/*
 * Upstream's state machine: loads state.bin and applies commands. The indexes by rank, address and
 * label in state.bin are ignored, because upstream leaves stale rows in them.
 */
#include <inttypes.h>

#include "common/ranks.h"
#include "migrate/migrate_private.h"

#define LEAF_PREFIX "rank"

typedef void (*apply_fn)(struct mig_json *j, json_t *payload, struct sys_image *img);

/* ---- the fault domain tree ---- */

static void
read_children(struct mig_json *j, json_t *node, struct sys_domain *parent, size_t depth)
{
	json_t *children = mig_json_optional(j, node, "children", JSON_ARRAY);

	for (size_t i = 0; j->err == 0 && i < json_array_size(children); i++) {
		json_t     *child = json_array_get(children, i);
		json_t     *path  = mig_json_find(mig_json_find(child, "domain"), "domains");
		const char *name  = mig_json_as_text(j, json_array_get(path, depth), "domains");
		uint32_t    rank;
		struct sys_domain *d;

		if (depth == 0 || json_array_size(mig_json_find(child, "children")) > 0 ||
		    !str_starts(name, LEAF_PREFIX) ||
		    rank_parse(name + strlen(LEAF_PREFIX), &rank, NULL) < 0)
			rank = DAOS_RANK_NIL;
		d = sys_image_add_domain(parent, name, mig_json_u32(j, child, "id"), rank);
		if (d == NULL)
			mig_json_check(j, -ENOMEM);
		else
			read_children(j, child, d, depth + 1);
	}
}

/* Whether a fault domain such as /rack=r1/node=n2 leads to that node. */
static bool
leads_to(const char *path, const struct sys_domain *d)
{
	size_t end = strlen(path);

	for (; d->parent != NULL; d = d->parent) {
		const char *slash = memrchr(path, '/', end);
		const char *name;

		if (slash == NULL)
			return false;
		name = memchr(slash, '=', (size_t)(path + end - slash));
		name = (name != NULL ? name : slash) + 1;
		if (!mig_bytes_equal(mig_bytes_of(name, (size_t)(path + end - name)), d->name))
			return false;
		end = (size_t)(slash - path);
	}
	return end == 0;
}

static int
copy_used(const struct sys_domain *from, struct sys_domain *to, const struct sys_members *members)
{
	for (size_t i = 0; i < from->n_children; i++) {
		const struct sys_domain *d = from->children[i];
		const struct sys_member *m = sys_members_by_rank(members, d->rank);
		struct sys_domain       *copy;

		if (d->rank != DAOS_RANK_NIL && (m == NULL || !leads_to(m->fault_domain, from)))
			continue;
		copy = sys_image_add_domain(to, d->name, d->id, d->rank);
		if (copy == NULL || copy_used(d, copy, members) < 0)
			return -ENOMEM;
	}
	return 0;
}

int
mig_state_finish(struct sys_image *img, struct fault *f)
{
	struct sys_members members = sys_image_members(img);
	struct sys_domain *all     = img->domains;
	int                r;

	img->domains = sys_domain_new();
	r            = img->domains != NULL ? copy_used(all, img->domains, &members) : -ENOMEM;
	(void)sys_domain_free(all); /* always NULL */
	return r < 0 ? r : sys_image_check(img, f);
}

/* ---- state.bin ---- */

static void
add_each(struct mig_json *j, json_t *table, apply_fn add, struct sys_image *img)
{
	for (void *i = json_object_iter(table); i != NULL && j->err == 0;
	     i       = json_object_iter_next(table, i))
                add(j, json_object_iter_value(i), img);
}

int
mig_state_read(struct mig_bytes text, struct sys_image *img, struct fault *f)
{
	_cleanup_(mig_json_fini) struct mig_json j      = mig_json_parse(text, f);
	uint64_t                                 schema = mig_json_u64(&j, j.root, "SchemaVersion");
	json_t *members = mig_json_get(&j, j.root, "Members", JSON_OBJECT);
	json_t *pools   = mig_json_get(&j, j.root, "Pools", JSON_OBJECT);
	json_t *checker = mig_json_optional(&j, j.root, "Checker", JSON_OBJECT);
	json_t *system  = mig_json_optional(&j, j.root, "System", JSON_OBJECT);

	if (schema != 0)
		return fault_plain(f, -ENOTSUP,
				   "unknown schema version %" PRIu64 "; DAOS 2.6 and 2.8 write 0",
				   schema);
	img->data_version = mig_json_u64(&j, j.root, "Version");
	img->map_version  = mig_json_u32(&j, j.root, "MapVersion");
	img->next_rank    = mig_json_u32(&j, j.root, "NextRank");
	read_children(&j, mig_json_optional(&j, members, "FaultDomains", JSON_OBJECT), img->domains,
		      0);
	add_each(&j, mig_json_get(&j, members, "Uuids", JSON_OBJECT), mig_member_add, img);
	add_each(&j, mig_json_get(&j, pools, "Uuids", JSON_OBJECT), mig_pool_add, img);
	add_each(&j, mig_json_optional(&j, checker, "Findings", JSON_OBJECT), mig_finding_put, img);
	mig_attrs_set(&j, mig_json_optional(&j, system, "Attributes", JSON_OBJECT), img);
	return j.err;
}

/* ---- commands ---- */

static void
raise_map_version(struct mig_json *j, json_t *unused, struct sys_image *img)
{
	img->map_version++;
}

/* By upstream's operation number. */
static const struct {
	const char *name;
	apply_fn    apply;
	bool        on_member;
} operations[] = {
    [1]  = {"add member", mig_member_add, true},
    [2]  = {"update member", mig_member_update, true},
    [3]  = {"remove member", mig_member_remove, true},
    [4]  = {"add pool", mig_pool_add},
    [5]  = {"update pool", mig_pool_update},
    [6]  = {"remove pool", mig_pool_remove},
    [7]  = {"raise map version", raise_map_version},
    [8]  = {"set attributes", mig_attrs_set},
    [9]  = {"add finding", mig_finding_put},
    [10] = {"update finding", mig_finding_put},
    [11] = {"remove finding", mig_finding_remove},
    [12] = {"clear findings", mig_findings_clear},
};

int
mig_state_apply(struct mig_bytes text, struct sys_image *img, struct sys_ms_entry *entry,
		struct fault *f)
{
	_cleanup_(mig_json_fini) struct mig_json j  = mig_json_parse(text, f);
	uint32_t                                 op = mig_json_u32(&j, j.root, "Op");
	json_t *payload                             = mig_json_get(&j, j.root, "Data", JSON_OBJECT);

	entry->time_ns = mig_json_time(&j, j.root, "Time");
	if (j.err < 0)
		return j.err;
	if (op >= ARRAY_SIZE(operations) || operations[op].apply == NULL)
		return fault_plain(f, -EPROTO, "unknown operation %" PRIu32, op);
	(void)snprintf(entry->op, sizeof(entry->op), "%s", operations[op].name);
	if (operations[op].on_member) {
		img->next_rank += json_is_true(mig_json_find(payload, "NextRank"));
		img->map_version++;
		payload = mig_json_get(&j, payload, "Member", JSON_OBJECT);
	}
	operations[op].apply(&j, payload, img);
	img->data_version++;
	return j.err;
}
