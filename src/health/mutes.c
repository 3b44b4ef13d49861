/* Matches mutes with findings, and changes the list of mutes. */
#include "health/mutes.h"

#include "health/health_private.h"

#define DAY_S     86400U
#define COUNT_MAX 2048 /* in a request; more would exceed HEALTH_MUTES_MAX_BYTES */

/* ---- matching ---- */

/* Where a check has levels, they stand for the numbers in its summary. */
static bool
same_summary(const char *a, const char *b, uint32_t level)
{
	return level != 0 ? health_texts_similar(a, b) : str_eq(a, b);
}

static bool
hides(const Health__Mute *mute, const struct rank_set *ranks, const struct health_item *item)
{
	return str_eq(mute->check, item->id) && str_eq(mute->pool_id, item->pool_uuid) &&
	       str_eq(mute->host, item->host != NULL ? item->host->address : "") &&
	       item->level <= mute->level &&
	       same_summary(mute->summary, item->summary, mute->level) &&
	       health_ranks_within(&item->ranks, ranks);
}

void
health_apply_mutes(struct health_run *run)
{
	for (size_t i = 0; i < run->facts->n_mutes; i++) {
		const Health__Mute                      *mute  = run->facts->mutes[i];
		_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
		int r = rank_set_parse(&ranks, mute->ranks, NULL);

		if (r == -ENOMEM)
			health_note_error(run, r);
		if (r < 0 || mute->until_ms <= run->facts->time_ms)
			continue;
		vec_foreach (&run->items, item)
			if (hides(mute, &ranks, item))
				item->muted_until_ms = MAX(item->muted_until_ms, mute->until_ms);
	}
}

/* ---- changes ---- */

/* The ranks of a pool's problem say how bad it is; those of a host's problem say which it is. */
bool
health_mute_same(const Health__Mute *a, const Health__Mute *b)
{
	return str_eq(a->check, b->check) && str_eq(a->pool_id, b->pool_id) &&
	       str_eq(a->host, b->host) && (!str_empty(a->pool_id) || str_eq(a->ranks, b->ranks)) &&
	       same_summary(a->summary, b->summary, a->level);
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
		return fault_plain(
		    f, -EINVAL, "%zu problems are too many to mute; use dmg system health --ignore",
		    req->n_mutes);
	for (size_t i = 0; i < req->n_mutes; i++)
		if (str_empty(req->mutes[i]->check))
			return fault_plain(f, -EINVAL, "a mute must name a health check");
	return 0;
}

static bool
is_named(const Health__ChangeMutesReq *req, const Health__Mute *mute)
{
	for (size_t i = 0; i < req->n_mutes; i++)
		if (health_mute_same(req->mutes[i], mute))
			return true;
	return false;
}

int
health_mutes_change(const Health__MuteList *old, const Health__ChangeMutesReq *req, uint64_t now_ms,
		    Health__MuteList *ret, struct fault *f)
{
	size_t           most = old->n_mutes + req->n_mutes + 1;
	Health__MuteList list = HEALTH__MUTE_LIST__INIT;
	Health__Mute    *added;

	list.mutes = calloc(most, sizeof(Health__Mute *) + sizeof(Health__Mute));
	if (list.mutes == NULL)
		return -ENOMEM;
	added = (Health__Mute *)(list.mutes + most);
	for (size_t i = 0; i < old->n_mutes; i++)
		if (old->mutes[i]->until_ms > now_ms && !is_named(req, old->mutes[i]))
			list.mutes[list.n_mutes++] = old->mutes[i];
	for (size_t i = 0; !req->lift && i < req->n_mutes; i++) {
		added[i]                   = *req->mutes[i];
		added[i].until_ms          = now_ms + req->duration_s * 1000ULL;
		added[i].reason            = req->reason;
		list.mutes[list.n_mutes++] = &added[i];
	}
	if (!req->lift && health__mute_list__get_packed_size(&list) > HEALTH_MUTES_MAX_BYTES) {
		free((void *)list.mutes);
		return fault_plain(
		    f, -E2BIG,
		    "%zu mutes do not fit in the system database; lift some with dmg "
		    "system unmute, or use dmg system health --ignore",
		    list.n_mutes);
	}
	*ret = list;
	return 0;
}
