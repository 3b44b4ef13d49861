/* A rank at a new fabric URI first leaves the group, and a rank whose URI is taken leaves for good. */
#include "server/absence/join_rules.h"

#include <string.h>

#include "common/crc.h"
#include "common/str.h"

#define HOST_HASHES 16384

/* ---- a new fabric URI ---- */

static bool
others_run(const struct sys_members *ms, const struct sys_member *moved)
{
	for (size_t i = 0; i < ms->n; i++)
		if (ms->v[i] != moved && ms->v[i]->state == SYS_MEMBER_JOINED)
			return true;
	return false;
}

/*
 * Upstream's engine reads the URI of a rank only when a group map adds that rank. Running engines
 * would probe a moved rank at its old URI and declare it dead, so they first get a map without it.
 * See DEFECT_MOVED_URI.
 */
enum avail_move_verdict
avail_judge_move(const struct sys_members *ms, const struct sys_member *m, const char *uri)
{
	char provider[128];

	if (str_empty(m->uri) || str_eq(m->uri, uri))
		return AVAIL_MOVE_ADMIT;
	/* The join itself refuses a URI that is malformed or has another provider. */
	if (sys_uri_provider(uri, provider, sizeof(provider)) < 0)
		return AVAIL_MOVE_ADMIT;
	if (strncmp(m->uri, uri, strlen(provider) + 1) != 0)
		return AVAIL_MOVE_ADMIT;
	/* No engine knows the old URI. */
	if (!others_run(ms, m))
		return AVAIL_MOVE_ADMIT;
	return m->state != SYS_MEMBER_EXCLUDED ? AVAIL_MOVE_EXCLUDE : AVAIL_MOVE_SPREAD;
}

/* ---- superseded ranks ---- */

static int
by_address(const void *a, const void *b)
{
	const struct sys_member *x = *(const struct sys_member *const *)a;
	const struct sys_member *y = *(const struct sys_member *const *)b;
	int                      r = strcmp(x->uri, y->uri);

	return r != 0 ? r : strcmp(x->addr, y->addr);
}

/* Of several at one address, the one with the highest rank joined last. */
static size_t
keep_newest(const struct sys_member **v, size_t n)
{
	size_t kept = 0;

	for (size_t i = 0; i < n; i++) {
		if (kept == 0 || by_address(&v[kept - 1], &v[i]) != 0)
			v[kept++] = v[i];
		else if (v[i]->rank > v[kept - 1]->rank)
			v[kept - 1] = v[i];
	}
	return kept;
}

/* The members that have just got their ranks, by address. ret has room for n. Returns their number. */
static size_t
find_successors(const struct sys_members *ms, const struct sys_join_outcome *outcomes, size_t n,
		const struct sys_member **ret)
{
	size_t found = 0;

	for (size_t i = 0; i < n; i++) {
		if (outcomes[i].result == SYS_JOIN_REFUSED ||
		    outcomes[i].result == SYS_JOIN_REJOINED)
			continue;
		ret[found] = sys_members_by_rank(ms, outcomes[i].rank);
		found += ret[found] != NULL;
	}
	qsort(ret, found, sizeof(const struct sys_member *), by_address);
	return keep_newest(ret, found);
}

static size_t
host_hash(const struct sys_member *m)
{
	return crc32c(0, m->addr, strlen(m->addr)) % HOST_HASHES;
}

/*
 * Two engines cannot listen on one fabric URI, so the earlier one no longer runs. The engines would
 * never declare it dead, because the new one answers their probes. One pass serves the whole batch.
 */
int
avail_find_superseded(const struct sys_members *ms, const struct sys_join_outcome *outcomes,
		      size_t n, struct avail_superseded_list *out)
{
	_cleanup_(freep) const struct sys_member **successors =
	    calloc(n + 1, sizeof(const struct sys_member *));
	bool may_match[HOST_HASHES] = {0};
	int  r                      = 0;

	if (successors == NULL)
		return -ENOMEM;
	n = find_successors(ms, outcomes, n, successors);
	for (size_t i = 0; i < n; i++)
		may_match[host_hash(successors[i])] = true;
	for (size_t i = 0; r == 0 && n > 0 && i < ms->n; i++) {
		const struct sys_member  *m = ms->v[i];
		const struct sys_member **found;

		if (!may_match[host_hash(m)] || (m->state & SYS_MEMBERS_EXCLUDED) != 0)
			continue;
		found = bsearch(&m, successors, n, sizeof(const struct sys_member *), by_address);
		if (found != NULL && *found != m)
			r = vec_push(&out->list,
				     (struct avail_superseded){m->rank, (*found)->rank});
	}
	return r;
}
