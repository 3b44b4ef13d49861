/* Matches mutes with findings, and changes the list of mutes. */
#include "health/mutes.h"

#include "common/crc.h"
#include "health/health_private.h"

#define DAY_S     86400U
#define COUNT_MAX 2048 /* in a request; more would exceed HEALTH_MUTES_MAX_BYTES */

static const struct {
	const char *name, *old_phrase;
} kinds[] = {
    {"", NULL},
#define HEALTH_KIND(name, phrase) {#name, phrase},
#include "health/finding_kinds.h"
#undef HEALTH_KIND
};

/* ---- matching ---- */

/* Thousands are compared with thousands, so texts are looked at only if their hashes are equal. */
static uint32_t
hash_text(uint32_t hash, const char *text)
{
	return crc32c(hash, text, strlen(text) + 1);
}

static uint32_t
hash_subject(const char *check, const char *pool_id, const char *host)
{
	return hash_text(hash_text(hash_text(0, check), pool_id), host);
}

static const char *
address_of(const struct health_item *item)
{
	return item->host != NULL ? item->host->address : "";
}

uint32_t
health_variant(enum health_kind kind, const char *object)
{
	return hash_text(hash_text(0, kinds[kind].name), object ?: "") ?: 1;
}

/* The first phrase counts, since a cause with any text may follow it. */
static enum health_kind
kind_of_old_summary(const char *summary)
{
	enum health_kind kind  = HEALTH_KIND_ONLY;
	const char      *first = NULL;

	for (unsigned i = 0; i < ARRAY_SIZE(kinds); i++) {
		const char *at =
		    kinds[i].old_phrase != NULL ? strstr(summary, kinds[i].old_phrase) : NULL;

		if (at != NULL && (first == NULL || at < first)) {
			first = at;
			kind  = i;
		}
	}
	return kind;
}

/* A mute of release 0.5.0 or earlier applies unless its summary is about something else. */
static bool
has_variant(const Health__Mute *mute, const struct health_item *item)
{
	enum health_kind kind;

	if (mute->variant != 0)
		return mute->variant == item->variant;
	if (item->object != NULL && strstr(mute->summary, item->object) == NULL)
		return false;
	kind = item->kind != HEALTH_KIND_ONLY ? kind_of_old_summary(mute->summary) : item->kind;
	return kind == item->kind || kind == HEALTH_KIND_ONLY;
}

static bool
hides(const Health__Mute *mute, const struct rank_set *ranks, const struct health_item *item)
{
	return str_eq(mute->check, item->id) && str_eq(mute->pool_id, item->pool_uuid) &&
	       str_eq(mute->host, address_of(item)) && item->level <= mute->level &&
	       has_variant(mute, item) && health_ranks_within(&item->ranks, ranks);
}

void
health_apply_mutes(struct health_run *run)
{
	struct health_item        *items  = run->items.v;
	_cleanup_(freep) uint32_t *hashes = calloc(run->items.n + 1, sizeof(*hashes));

	if (hashes == NULL) {
		health_note_error(run, -ENOMEM);
		return;
	}
	for (size_t k = 0; run->facts->n_mutes > 0 && k < run->items.n; k++)
		hashes[k] = hash_subject(items[k].id, items[k].pool_uuid, address_of(&items[k]));
	for (size_t i = 0; i < run->facts->n_mutes; i++) {
		const Health__Mute                      *mute  = run->facts->mutes[i];
		_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
		int      r    = rank_set_parse(&ranks, mute->ranks, NULL);
		uint32_t hash = hash_subject(mute->check, mute->pool_id, mute->host);

		if (r == -ENOMEM)
			health_note_error(run, r);
		if (r < 0 || mute->until_ms <= run->facts->time_ms)
			continue;
		for (size_t k = 0; k < run->items.n; k++)
			if (hashes[k] == hash && hides(mute, &ranks, &items[k]))
				items[k].muted_until_ms =
				    MAX(items[k].muted_until_ms, mute->until_ms);
	}
}

/* ---- changes ---- */

/* The ranks of a pool's problem say how bad it is; those of a host's problem say which it is. */
bool
health_mute_same(const Health__Mute *a, const Health__Mute *b)
{
	return str_eq(a->check, b->check) && str_eq(a->pool_id, b->pool_id) &&
	       str_eq(a->host, b->host) && (!str_empty(a->pool_id) || str_eq(a->ranks, b->ranks)) &&
	       (a->variant == b->variant || a->variant == 0 || b->variant == 0);
}

int
health_mutes_check(const Health__ChangeMutesReq *req, struct fault *f)
{
	if (!req->lift && (req->duration_s == 0 || req->duration_s > HEALTH_MUTE_MAX_DAYS * DAY_S))
		return fault_plain(f, -EINVAL, "a mute lasts from 1 second to %d days",
				   HEALTH_MUTE_MAX_DAYS);
	if (strlen(req->reason) > HEALTH_MUTE_REASON_MAX)
		return fault_plain(f, -EINVAL, "the reason may have at most %d bytes",
				   HEALTH_MUTE_REASON_MAX);
	if (req->n_mutes > COUNT_MAX)
		return fault_plain(f, -EINVAL,
				   "%zu problems are too many to mute; " MARK_FIX
				   "use " NAME_HEALTH_IGNORE,
				   req->n_mutes);
	for (size_t i = 0; i < req->n_mutes; i++)
		if (str_empty(req->mutes[i]->check))
			return fault_plain(f, -EINVAL, "a mute must name a health check");
	return 0;
}

/* Equal for two mutes that are the same by health_mute_same(). */
static uint32_t
hash_mute(const Health__Mute *mute)
{
	uint32_t hash = hash_subject(mute->check, mute->pool_id, mute->host);

	return str_empty(mute->pool_id) ? hash_text(hash, mute->ranks) : hash;
}

static bool
is_named(const Health__ChangeMutesReq *req, const uint32_t *hashes, const Health__Mute *mute)
{
	uint32_t hash = hash_mute(mute);

	for (size_t i = 0; i < req->n_mutes; i++)
		if (hashes[i] == hash && health_mute_same(req->mutes[i], mute))
			return true;
	return false;
}

int
health_mutes_change(const Health__MuteList *old, const Health__ChangeMutesReq *req, uint64_t now_ms,
		    Health__MuteList *ret, struct fault *f)
{
	size_t                     most = old->n_mutes + req->n_mutes + 1;
	Health__MuteList           list = HEALTH__MUTE_LIST__INIT;
	Health__Mute              *added;
	_cleanup_(freep) uint32_t *hashes = calloc(req->n_mutes + 1, sizeof(*hashes));

	if (hashes == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < req->n_mutes; i++)
		hashes[i] = hash_mute(req->mutes[i]);
	list.mutes = calloc(most, sizeof(Health__Mute *) + sizeof(Health__Mute));
	if (list.mutes == NULL)
		return -ENOMEM;
	added = (Health__Mute *)(list.mutes + most);
	for (size_t i = 0; i < old->n_mutes; i++)
		if (old->mutes[i]->until_ms > now_ms && !is_named(req, hashes, old->mutes[i]))
			list.mutes[list.n_mutes++] = old->mutes[i];
	for (size_t i = 0; !req->lift && i < req->n_mutes; i++) {
		added[i]                   = *req->mutes[i];
		added[i].until_ms          = now_ms + req->duration_s * 1000ULL;
		added[i].reason            = req->reason;
		list.mutes[list.n_mutes++] = &added[i];
	}
	if (!req->lift && health__mute_list__get_packed_size(&list) > HEALTH_MUTES_MAX_BYTES) {
		free((void *)list.mutes);
		return fault_plain(f, -E2BIG,
				   "%zu mutes do not fit in the system database; " MARK_FIX
				   "lift some with " NAME_UNMUTE ", or use " NAME_HEALTH_IGNORE,
				   list.n_mutes);
	}
	*ret = list;
	return 0;
}
