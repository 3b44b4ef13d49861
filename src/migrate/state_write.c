/*
 * Writes state.bin, with the indexes that upstream does not derive. Equal images give equal bytes.
 * The text is built directly, because jansson has no unsigned 64-bit integers.
 */
#include <inttypes.h>
#include <math.h>

#include "common/timestamp.h"
#include "migrate/migrate_private.h"

void
mig_write_comma(struct strbuf *b)
{
	if (b->len > 0 && b->s[b->len - 1] != '{' && b->s[b->len - 1] != '[')
		strbuf_add_char(b, ',');
}

void
mig_write_key(struct strbuf *b, const char *key)
{
	mig_write_comma(b);
	strbuf_add_json(b, key);
	strbuf_add_char(b, ':');
}

static void
write_text(struct strbuf *b, const char *key, const char *text)
{
	mig_write_key(b, key);
	strbuf_add_json(b, text != NULL ? text : "");
}

static void
write_number(struct strbuf *b, const char *key, uint64_t n)
{
	mig_write_key(b, key);
	strbuf_addf(b, "%" PRIu64, n);
}

static void
write_time(struct strbuf *b, const char *key, uint64_t ns)
{
	char text[TIMESTAMP_SIZE];

	timestamp_utc(ns, text);
	write_text(b, key, text);
}

static void
write_numbers(struct strbuf *b, const char *key, const uint32_t *v, size_t n)
{
	mig_write_key(b, key);
	for (size_t i = 0; i < n; i++)
		strbuf_addf(b, "%c%" PRIu32, i == 0 ? '[' : ',', v[i]);
	strbuf_add(b, n > 0 ? "]" : "null");
}

static void
open_object(struct strbuf *b, const char *key)
{
	mig_write_key(b, key);
	strbuf_add_char(b, '{');
}

static void
close_object(struct strbuf *b)
{
	strbuf_add_char(b, '}');
}

/* ---- members ---- */

static void
write_member(struct strbuf *b, const struct sys_member *m)
{
	open_object(b, m->uuid.s);
	write_text(b, "addr", m->addr);
	write_text(b, "state", sys_member_state_name(m->state));
	write_text(b, "fault_domain", m->fault_domain);
	write_number(b, "rank", m->rank);
	write_number(b, "incarnation", m->incarnation);
	write_text(b, "uuid", m->uuid.s);
	write_text(b, "fabric_uri", m->uri);
	mig_write_key(b, "secondary_fabric_uris");
	for (size_t i = 0; i < m->n_secondary_uris; i++) {
		strbuf_add_char(b, i == 0 ? '[' : ',');
		strbuf_add_json(b, m->secondary_uris[i]);
	}
	strbuf_add(b, m->n_secondary_uris > 0 ? "]" : "null");
	write_number(b, "fabric_contexts", m->nctxs);
	write_numbers(b, "secondary_fabric_contexts", m->secondary_nctxs, m->n_secondary_nctxs);
	write_text(b, "info", m->info);
	write_time(b, "last_update", m->last_update_ns);
	close_object(b);
}

static int
compare_addresses(const void *a, const void *b)
{
	const struct sys_member *x     = *(const struct sys_member *const *)a;
	const struct sys_member *y     = *(const struct sys_member *const *)b;
	int                      order = strcmp(x->addr, y->addr);

	return order != 0 ? order : (x->rank > y->rank) - (x->rank < y->rank);
}

static int
write_addresses(struct strbuf *b, const struct sys_image *img)
{
	size_t                                     n      = img->members.n;
	_cleanup_(freep) const struct sys_member **sorted = calloc(n + 1, sizeof(*sorted));

	if (sorted == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		sorted[i] = img->members.v[i];
	qsort(sorted, n, sizeof(*sorted), compare_addresses);
	open_object(b, "Addrs");
	for (size_t i = 0; i < n;) {
		const char *addr = sorted[i]->addr;

		mig_write_key(b, addr);
		strbuf_add_char(b, '[');
		for (; i < n && str_eq(sorted[i]->addr, addr); i++) {
			mig_write_comma(b);
			strbuf_add_json(b, sorted[i]->uuid.s);
		}
		strbuf_add_char(b, ']');
	}
	close_object(b);
	return 0;
}

static void
write_path(struct strbuf *b, const struct sys_domain *d)
{
	if (d->parent == NULL)
		return;
	write_path(b, d->parent);
	strbuf_add_char(b, d->parent->parent == NULL ? '[' : ',');
	strbuf_add_json(b, d->name);
}

static void
write_domain(struct strbuf *b, const struct sys_domain *d)
{
	strbuf_add(b, "{\"domain\":{\"domains\":");
	write_path(b, d);
	strbuf_add(b, d->parent != NULL ? "]}" : "null}");
	write_number(b, "id", d->id);
	strbuf_add(b, ",\"children\":[");
	for (size_t i = 0; i < d->n_children; i++) {
		mig_write_comma(b);
		write_domain(b, d->children[i]);
	}
	strbuf_add(b, "]}");
}

static int
write_members(struct strbuf *b, const struct sys_image *img)
{
	int r;

	open_object(b, "Members");
	open_object(b, "Ranks");
	vec_foreach (&img->members, m) {
		mig_write_comma(b);
		strbuf_addf(b, "\"%" PRIu32 "\":\"%s\"", (*m)->rank, (*m)->uuid.s);
	}
	close_object(b);
	open_object(b, "Uuids");
	vec_foreach (&img->members, m)
		write_member(b, *m);
	close_object(b);
	r = write_addresses(b, img);
	mig_write_key(b, "FaultDomains");
	write_domain(b, img->domains);
	close_object(b);
	return r;
}

/* ---- pools ---- */

static void
write_pool(struct strbuf *b, const struct sys_pool *p)
{
	const char *ranks    = p->ranks != NULL ? p->ranks : "";
	bool        brackets = ranks[0] != '[' && strpbrk(ranks, ",-") != NULL;

	open_object(b, p->uuid.s);
	write_text(b, "PoolUUID", p->uuid.s);
	write_text(b, "PoolLabel", p->label);
	write_number(b, "State", p->state);
	write_numbers(b, "Replicas", p->replicas, p->n_replicas);
	open_object(b, "Storage");
	mig_write_key(b, "CreationRankStr");
	strbuf_addf(b, brackets ? "\"[%s]\"" : "\"%s\"", ranks);
	mig_write_key(b, "PerRankTierStorage");
	for (size_t i = 0; i < p->n_tiers; i++)
		strbuf_addf(b, "%c%" PRIu64, i == 0 ? '[' : ',', p->tier_bytes[i]);
	strbuf_add(b, p->n_tiers > 0 ? "]" : "null");
	mig_write_key(b, "MemRatio");
	strbuf_addf(b, "%.9g", isfinite(p->mem_ratio) ? (double)p->mem_ratio : 0);
	close_object(b);
	write_time(b, "LastUpdate", p->last_update_ns);
	close_object(b);
}

static void
write_pools(struct strbuf *b, const struct sys_image *img)
{
	open_object(b, "Pools");
	open_object(b, "Ranks"); /* upstream does not maintain this index */
	close_object(b);
	open_object(b, "Uuids");
	vec_foreach (&img->pools, p)
		write_pool(b, *p);
	close_object(b);
	open_object(b, "Labels");
	vec_foreach (&img->pools, p)
		if (!str_empty((*p)->label))
			write_text(b, (*p)->label, (*p)->uuid.s);
	close_object(b);
	close_object(b);
}

int
mig_state_write(const struct sys_image *img, struct strbuf *b, struct fault *f)
{
	int r;

	strbuf_add_char(b, '{');
	write_number(b, "Version", img->data_version);
	write_number(b, "NextRank", img->next_rank);
	write_number(b, "MapVersion", img->map_version);
	r = write_members(b, img);
	write_pools(b, img);
	strbuf_add(b, ",\"Checker\":{\"Findings\":{");
	if (r == 0)
		r = mig_findings_write(img, b, f);
	strbuf_add(b, "}},\"System\":{\"Attributes\":{");
	if (r == 0)
		r = mig_attrs_write(img, b, f);
	strbuf_add(b, "}},\"SchemaVersion\":0}");
	return r < 0 ? r : strbuf_error(b);
}
