/*
 * Folding: hosts with equal storage share an entry, hosts with the same error share a line.
 */
#include <daos_control/advice.h>
#include <inttypes.h>
#include <search.h>
#include <string.h>

#include "common/message_bytes.h"
#include "common/vec.h"
#include "control/control_private.h"
#include "ctl/drive_health.h"

/* Hosts with the same value, or the same error. */
struct group {
	char           *key; /* canonical text of the value, or the error's text */
	struct hostset *hosts;
	const void     *value; /* in the arena; of an error, its brief text */
};

struct groups {
	VEC(struct group *) list; /* in the order of their first hosts */
	void *by_key;             /* for tsearch(); there may be a group for each host */
};

struct ctl_fold {
	struct ctl_arena *arena;
	struct groups     values, errors;
	int               error;
};

static int
compare_keys(const void *a, const void *b)
{
	return strcmp(((const struct group *)a)->key, ((const struct group *)b)->key);
}

static void
group_free(void *arg)
{
	struct group *g = arg;

	free(g->key);
	(void)hostset_free(g->hosts);
	free(g);
}

static void
groups_fini(struct groups *groups)
{
	tdestroy(groups->by_key, group_free);
	vec_fini(&groups->list);
}

static struct group *
add_group(struct groups *groups, const char *key)
{
	struct group *g = calloc(1, sizeof(*g));

	if (g == NULL)
		return NULL;
	g->key = strdup(key);
	if (g->key == NULL || hostset_new(&g->hosts) < 0 ||
	    vec_reserve(&groups->list, groups->list.n + 1) < 0 ||
	    tsearch(g, &groups->by_key, compare_keys) == NULL) {
		group_free(g);
		return NULL;
	}
	groups->list.v[groups->list.n++] = g;
	return g;
}

/* Returns the group of the key if it is new, for the caller to give it its value. */
static struct group *
add_host(struct ctl_fold *f, struct groups *groups, const char *key, const char *host)
{
	struct group **found =
	    tfind(&(struct group){.key = ctl_readonly(key)}, &groups->by_key, compare_keys);
	struct group *g = found != NULL ? *found : add_group(groups, key);
	int           r = g != NULL ? hostset_insert(g->hosts, host, NULL) : -ENOMEM;

	if (r != 0)
		f->error = r;
	return found != NULL ? NULL : g;
}

int
ctl_fold_new(struct ctl_fold **ret)
{
	struct ctl_fold *f = calloc(1, sizeof(*f));

	if (f == NULL)
		return -ENOMEM;
	if (ctl_arena_new(&f->arena) != 0) {
		free(f);
		return -ENOMEM;
	}
	*ret = f;
	return 0;
}

struct ctl_fold *
ctl_fold_free(struct ctl_fold *f)
{
	if (f == NULL)
		return NULL;
	groups_fini(&f->values);
	groups_fini(&f->errors);
	(void)ctl_arena_free(f->arena);
	free(f);
	return NULL;
}

struct ctl_arena *
ctl_fold_memory(struct ctl_fold *f)
{
	return f->arena;
}

const char *
ctl_host_error_brief(struct ctl_arena *a, const char *brief, const char *advice)
{
	char *both = ctl_arena_alloc(a, strlen(brief) + strlen(advice) + 2, 1);

	if (both != NULL)
		memcpy(stpcpy(both, brief) + 1, advice, strlen(advice) + 1);
	return both;
}

const char *
daosctl_host_error_advice(const struct daosctl_host_error *e)
{
	return e->brief + strlen(e->brief) + 1;
}

void
ctl_fold_refusal(struct ctl_fold *f, const char *host, const char *text, const char *brief,
		 const char *advice)
{
	struct group *g = add_host(f, &f->errors, text, host);

	if (g != NULL)
		g->value = ctl_host_error_brief(f->arena, brief, advice);
}

void
ctl_fold_error(struct ctl_fold *f, const char *host, const char *text, const char *brief)
{
	ctl_fold_refusal(f, host, text, brief, "");
}

void
ctl_fold_status(struct ctl_fold *f, const char *host, const struct rpc_status *s)
{
	struct daosctl_error e = {0};

	ctl_error_from_status(&e, s);
	ctl_fold_refusal(f, host, e.text, e.brief, daosctl_error_advice(&e));
}

/* ---- canonical text ---- */

typedef void (*element_fn)(struct strbuf *out, const void *element);

/* A list as a set: texts of the elements in sorted order. */
static void
add_set(struct strbuf *out, const char *name, const void *v, size_t n, size_t size, element_fn fn)
{
	_cleanup_(freep) char **texts = calloc(MAX(n, 1), sizeof(*texts));
	size_t                  got   = 0;

	strbuf_addf(out, "%s[", name);
	for (; texts != NULL && got < n; got++) {
		struct strbuf text = STRBUF_INIT;

		fn(&text, (const char *)v + got * size);
		strbuf_add(&text, ""); /* never NULL */
		texts[got] = strbuf_take(&text);
		if (texts[got] == NULL)
			break;
	}
	if (got < n)
		out->error = -ENOMEM;
	else
		qsort(texts, n, sizeof(*texts), str_order);
	for (size_t i = 0; i < got; i++) {
		if (got == n)
			strbuf_addf(out, "%s;", texts[i]);
		free(texts[i]);
	}
	strbuf_add_char(out, ']');
}

static void
add_target(struct strbuf *out, const void *element)
{
	strbuf_addf(out, "%d", *(const int32_t *)element);
}

static void
add_nvme_namespace(struct strbuf *out, const void *element)
{
	const struct daosctl_nvme_namespace *ns = element;

	strbuf_addf(out, "%u,%" PRIu64, ns->id, ns->size_bytes);
}

static void
add_smd_device(struct strbuf *out, const void *element)
{
	const struct daosctl_smd_device *d = element;

	strbuf_addf(out, "%s,%u,%u,%d,%u", d->uuid, d->rank, d->roles, d->has_sys_xs,
		    d->namespace_id);
	strbuf_addf(out, ",%" PRIu64 ",%" PRIu64 ",%" PRIu64 ",%" PRIu64, d->total_bytes,
		    d->avail_bytes, d->usable_bytes, d->cluster_size);
	strbuf_addf(out, ",%" PRIu64 ",%" PRIu64 ",%" PRIu64 ",%" PRIu64, d->meta_size,
		    d->meta_wal_size, d->rdb_size, d->rdb_wal_size);
	add_set(out, "targets", d->targets, d->n_targets, sizeof(*d->targets), add_target);
}

static void
add_message(struct strbuf *out, const ProtobufCMessage *m)
{
	size_t                    size;
	_cleanup_(freep) uint8_t *packed = message_pack(m, &size);

	if (packed == NULL) {
		out->error = -ENOMEM;
		return;
	}
	strbuf_add_char(out, '{');
	for (size_t i = 0; i < size; i++)
		strbuf_addf(out, "%02x", packed[i]);
	strbuf_add_char(out, '}');
}

static void
add_nvme_device(struct strbuf *out, const void *element)
{
	const struct daosctl_nvme_device *d      = element;
	const Ctl__BioHealthResp         *health = drive_health_message(d->health);

	strbuf_addf(out, "%s|%s|%s|%s|%s|%s|%d|%s|%s", d->info, d->model, d->pci_addr, d->fw_rev,
		    d->vendor_id, d->pci_type, d->socket, d->dev_state, d->led_state);
	if (health != NULL)
		add_message(out, &health->base);
	add_set(out, "ns", d->namespaces, d->n_namespaces, sizeof(*d->namespaces),
		add_nvme_namespace);
	add_set(out, "smd", d->smd_devices, d->n_smd_devices, sizeof(*d->smd_devices),
		add_smd_device);
}

static void
add_scm_module(struct strbuf *out, const void *element)
{
	const struct daosctl_scm_module *m = element;

	strbuf_addf(out, "%u,%u,%u,%u,%u,%" PRIu64 "|%s|%s|%s|%s", m->channel, m->channel_slot,
		    m->controller, m->socket, m->physical_id, m->capacity_bytes, m->uid, m->part_number,
		    m->firmware, m->health);
}

static void
add_text(struct strbuf *out, const void *element)
{
	strbuf_add(out, *(const char *const *)element);
}

static void
add_scm_mount(struct strbuf *out, const void *element)
{
	const struct daosctl_scm_mount *m = element;

	strbuf_addf(out, "%s|%s|%s|%u,%" PRIu64 ",%" PRIu64 ",%" PRIu64, m->path, m->scm_class,
		    m->info, m->rank, m->total_bytes, m->avail_bytes, m->usable_bytes);
	add_set(out, "dev", m->device_list, m->n_devices, sizeof(*m->device_list), add_text);
}

static void
add_scm_namespace(struct strbuf *out, const void *element)
{
	const struct daosctl_scm_namespace *ns = element;

	strbuf_addf(out, "%s|%s|%u,%" PRIu64, ns->blockdev, ns->dev, ns->numa_node, ns->size_bytes);
	if (ns->mount != NULL)
		add_scm_mount(out, ns->mount);
}

static void
add_blob(struct strbuf *out, const void *element)
{
	strbuf_addf(out, "%" PRIu64, *(const uint64_t *)element);
}

static void
add_smd_pool(struct strbuf *out, const void *element)
{
	const struct daosctl_smd_pool *p = element;

	strbuf_addf(out, "%s,%u", p->uuid, p->rank);
	add_set(out, "targets", p->targets, p->n_targets, sizeof(*p->targets), add_target);
	add_set(out, "blobs", p->blobs, p->n_blobs, sizeof(*p->blobs), add_blob);
}

static void
add_used_device(struct strbuf *out, const void *element)
{
	const struct daosctl_smd_device *d = element;

	add_smd_device(out, d);
	if (d->ctrlr != NULL)
		add_nvme_device(out, d->ctrlr);
}

void
ctl_storage_text(const struct daosctl_storage *s, struct strbuf *out)
{
	add_set(out, "nvme", s->nvme_devices, s->n_nvme_devices, sizeof(*s->nvme_devices),
		add_nvme_device);
	add_set(out, "modules", s->scm_modules, s->n_scm_modules, sizeof(*s->scm_modules),
		add_scm_module);
	add_set(out, "namespaces", s->scm_namespaces, s->n_scm_namespaces,
		sizeof(*s->scm_namespaces), add_scm_namespace);
	add_set(out, "mounts", s->scm_mounts, s->n_scm_mounts, sizeof(*s->scm_mounts),
		add_scm_mount);
	if (s->smd != NULL) {
		add_set(out, "smd", s->smd->devices, s->smd->n_devices, sizeof(*s->smd->devices),
			add_used_device);
		add_set(out, "pools", s->smd->pools, s->smd->n_pools, sizeof(*s->smd->pools),
			add_smd_pool);
	}
	if (s->mem_info != NULL) /* what is free at the moment does not count */
		strbuf_addf(out, "mem%u,%" PRIu64, s->mem_info->hugepage_size_kb,
			    s->mem_info->mem_total_kb);
}

void
ctl_fold_value(struct ctl_fold *f, const char *host, struct strbuf *key, const void *value,
	       size_t size)
{
	_cleanup_(freep) char *text = NULL;
	struct group          *g;
	void                  *copy;

	strbuf_add(key, "");
	text = strbuf_take(key);
	if (text == NULL) {
		f->error = -ENOMEM;
		return;
	}
	g = add_host(f, &f->values, text, host);
	if (g == NULL)
		return;
	copy = ctl_arena_alloc(f->arena, 1, size);
	if (copy != NULL)
		g->value = memcpy(copy, value, size);
	else
		f->error = -ENOMEM;
}

void
ctl_fold_storage(struct ctl_fold *f, const char *host, const struct daosctl_storage *s)
{
	struct strbuf key = STRBUF_INIT;

	ctl_storage_text(s, &key);
	ctl_fold_value(f, host, &key, s, sizeof(*s));
}

/* ---- the response ---- */

static uint64_t
hash_text(const char *s)
{
	uint64_t h = 14695981039346656037ULL; /* FNV-1a */

	for (; *s != '\0'; s++)
		h = (h ^ (unsigned char)*s) * 1099511628211ULL;
	return h;
}

static int
by_hosts(const void *a, const void *b)
{
	return strcmp(((const struct ctl_group *)a)->hosts, ((const struct ctl_group *)b)->hosts);
}

static int
by_hash(const void *a, const void *b)
{
	const struct ctl_group *x = a, *y = b;

	return x->hash != y->hash ? (x->hash > y->hash) - (x->hash < y->hash) : by_hosts(a, b);
}

/* Different content with the same hash is next to impossible, but hashes are keys in JSON. */
static void
separate_hashes(struct ctl_group *groups, size_t n)
{
	qsort(groups, n, sizeof(*groups), by_hash);
	for (size_t i = 1; i < n; i++)
		groups[i].hash = MAX(groups[i].hash, groups[i - 1].hash + 1);
}

static int
by_error_text(const void *a, const void *b)
{
	return strcmp(((const struct daosctl_host_error *)a)->text,
		      ((const struct daosctl_host_error *)b)->text);
}

/* Number of different hosts in all error groups. */
static int
count_failed_hosts(struct ctl_fold *f, size_t *ret)
{
	struct hostset *all = NULL;
	int             r   = hostset_new(&all);

	for (size_t i = 0; r == 0 && i < f->errors.list.n; i++)
		r = hostset_merge(all, f->errors.list.v[i]->hosts);
	if (r == 0)
		*ret = hostset_count(all);
	(void)hostset_free(all);
	return r;
}

static int
take_errors(struct ctl_fold *f, struct daosctl_host_errors *ret)
{
	struct daosctl_host_error *errors = ctl_arena_alloc(f->arena, f->errors.list.n, sizeof(*errors));
	size_t                     failed = 0;
	int                        r      = count_failed_hosts(f, &failed);

	if (r == 0)
		r = ctl_arena_error(f->arena);
	if (r != 0)
		return r;
	for (size_t i = 0; i < f->errors.list.n; i++)
		errors[i] = (struct daosctl_host_error){
		    .hosts   = ctl_arena_take(f->arena, hostset_text(f->errors.list.v[i]->hosts)),
		    .n_hosts = hostset_count(f->errors.list.v[i]->hosts),
		    .text    = ctl_arena_text(f->arena, f->errors.list.v[i]->key),
		    .brief   = f->errors.list.v[i]->value,
		};
	if (f->errors.list.n > 1)
		qsort(errors, f->errors.list.n, sizeof(*errors), by_error_text);
	*ret = (struct daosctl_host_errors){.v = errors, .n = f->errors.list.n, .n_hosts = failed};
	return 0;
}

int
ctl_fold_take(struct ctl_fold *f, struct daosctl_host_errors *ret_errors,
	      struct ctl_group **ret_groups, size_t *ret_n, void **ret_memory)
{
	struct daosctl_host_errors errors;
	struct ctl_group          *groups;
	int                        r = f->error;

	if (r == 0)
		r = take_errors(f, &errors);
	if (r != 0)
		return r;
	groups = ctl_arena_alloc(f->arena, f->values.list.n, sizeof(*groups));
	for (size_t i = 0; groups != NULL && i < f->values.list.n; i++) {
		groups[i] = (struct ctl_group){
		    .hosts   = ctl_arena_take(f->arena, hostset_text(f->values.list.v[i]->hosts)),
		    .n_hosts = hostset_count(f->values.list.v[i]->hosts),
		    .hash    = hash_text(f->values.list.v[i]->key),
		    .value   = f->values.list.v[i]->value,
		};
	}
	if (ctl_arena_error(f->arena) != 0)
		return -ENOMEM;
	if (f->values.list.n > 1) {
		separate_hashes(groups, f->values.list.n);
		qsort(groups, f->values.list.n, sizeof(*groups), by_hosts);
	}
	*ret_errors = errors;
	*ret_groups = groups;
	*ret_n      = f->values.list.n;
	*ret_memory = TAKE_PTR(f->arena);
	return 0;
}

int
ctl_fold_take_entries(struct ctl_fold *f, size_t size, ctl_entry_fn fill, struct ctl_folded *ret)
{
	struct ctl_folded all = {.entries = ctl_arena_alloc(f->arena, f->values.list.n, size)};
	struct ctl_group *groups;
	int               r = ctl_fold_take(f, &all.errors, &groups, &all.n, &all.memory);

	if (r != 0)
		return r;
	for (size_t i = 0; i < all.n; i++)
		fill((char *)all.entries + i * size, &groups[i]);
	*ret = all;
	return 0;
}

static void
fill_storage(void *entry, const struct ctl_group *g)
{
	struct daosctl_host_storage *h = entry;

	*h = (struct daosctl_host_storage){.hosts   = g->hosts,
					   .n_hosts = g->n_hosts,
					   .hash    = g->hash,
					   .storage = *(const struct daosctl_storage *)g->value};
}

int
ctl_fold_finish(struct ctl_fold *f, struct daosctl_storage_resp *ret)
{
	struct ctl_folded all;
	int r = ctl_fold_take_entries(f, sizeof(*ret->hosts), fill_storage, &all);

	if (r == 0)
		*ret = (struct daosctl_storage_resp){
		    .errors = all.errors, .hosts = all.entries, .n_hosts = all.n, .memory = all.memory};
	return r;
}
