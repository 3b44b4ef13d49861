/*
 * Ranks that get shards before the map gets the ranks, or has them back. Each rule stores the whole list, which is short.
 */
#include "poolsvc/rules.h"

/* Stores a list, and lets go of it in any case. */
static int32_t
store_take(struct ps_edit *e, struct ps_growing *list, size_t n, int32_t r)
{
	if (r == 0)
		r = ps_edit_put_growth(e, list, n);
	free(list);
	return r;
}

/* With room for more. */
static struct ps_growing *
copy_list(const struct ps_state *s, size_t more)
{
	struct ps_growing *list = calloc(s->growing.n + more + 1, sizeof(*list));

	if (list != NULL && s->growing.n > 0)
		memcpy(list, s->growing.v, s->growing.n * sizeof(*list));
	return list;
}

int32_t
ps_rule_growth_begin(const struct ps_state *s, struct ps_edit *e, uint64_t begun_ms,
		     const uint32_t *ranks, size_t n)
{
	struct ps_growing *list = copy_list(s, n);
	size_t             had  = s->growing.n;
	int32_t            r    = 0;

	if (list == NULL)
		return -DER_NOMEM;
	for (size_t i = 0; i < had; i++) {
		if (rank_is_among(list[i].rank, ranks, n))
			r = -DER_AGAIN;
	}
	for (size_t i = 0; i < n; i++)
		list[had + i] = (struct ps_growing){.rank = ranks[i], .begun_ms = begun_ms};
	return store_take(e, list, had + n, r);
}

int32_t
ps_rule_growth_end(const struct ps_state *s, struct ps_edit *e, uint64_t begun_ms)
{
	struct ps_growing *list = copy_list(s, 0);
	size_t             kept = 0;

	if (list == NULL)
		return -DER_NOMEM;
	vec_foreach (&s->growing, g)
		if (g->begun_ms != begun_ms || g->given_up)
			list[kept++] = *g;
	return store_take(e, list, kept, kept < s->growing.n ? 0 : -DER_AGAIN);
}

int32_t
ps_rule_growth_give_up(const struct ps_state *s, struct ps_edit *e, uint64_t begun_ms)
{
	struct ps_growing *list = copy_list(s, 0);

	if (list == NULL)
		return -DER_NOMEM;
	for (size_t i = 0; i < s->growing.n; i++)
		list[i].given_up |= list[i].begun_ms == begun_ms;
	return store_take(e, list, s->growing.n, 0);
}

int32_t
ps_rule_growth_forget(const struct ps_state *s, struct ps_edit *e, const uint32_t *ranks, size_t n)
{
	struct ps_growing *list = copy_list(s, 0);
	size_t             kept = 0;

	if (list == NULL)
		return -DER_NOMEM;
	vec_foreach (&s->growing, g)
		if (!g->given_up || !rank_is_among(g->rank, ranks, n))
			list[kept++] = *g;
	return store_take(e, list, kept, 0);
}
