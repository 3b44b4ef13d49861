/*
 * Rules of the pool map (ms-pools.md §5): what may follow what, and which version a change makes.
 *
 * This engine keeps each value on one target and moves none, so there is never a rebuild to wait
 * for: a target that comes back is in use at once, with all it held, and one that goes is out at
 * once when it holds nothing.
 */
#include "poolsvc/map.h"

#include <stdio.h>

#include "common/sorted.h"

#define IN(state) (1U << (state))

void
ps_map_fini(struct ps_map *m)
{
	vec_foreach (&m->ranks, r)
		vec_fini(&r->targets);
	vec_fini(&m->ranks);
}

int
ps_map_copy(const struct ps_map *m, struct ps_map *ret)
{
	struct ps_map c = {.version = m->version};

	if (vec_reserve(&c.ranks, m->ranks.n) < 0)
		return -ENOMEM;
	vec_foreach (&m->ranks, from) {
		struct ps_rank *to = &c.ranks.v[c.ranks.n];

		*to = (struct ps_rank){
		    .rank = from->rank, .domain = from->domain, .dead = from->dead};
		if (vec_reserve(&to->targets, from->targets.n) < 0) {
			ps_map_fini(&c);
			return -ENOMEM;
		}
		memcpy(to->targets.v, from->targets.v, from->targets.n * sizeof(*from->targets.v));
		to->targets.n = from->targets.n;
		c.ranks.n++;
	}
	*ret = c;
	return 0;
}

/* ---- places ---- */

void
ps_places_fini(struct ps_places *p)
{
	vec_fini(&p->list);
}

#define N_DOMAIN 3 /* level above the ranks, id, number of children */

/*
 * Breadth first, so domains come level by level from the root, and the ranks behind them in the order of the hosts.
 * Finds where the hosts and the ranks begin.
 */
static int32_t
read_domains(const uint32_t *v, size_t n, uint32_t *ret_n_domains, size_t *ret_hosts,
	     size_t *ret_ranks)
{
	uint64_t width     = 1; /* domains of the level being read */
	uint64_t n_domains = 0;
	size_t   pos       = 0;

	for (uint32_t level = v[0]; level > 0; level--) {
		uint64_t children = 0;

		*ret_hosts = pos;
		if (width > (n - pos) / N_DOMAIN)
			return -DER_INVAL;
		for (uint64_t i = 0; i < width; i++, pos += N_DOMAIN) {
			if (v[pos] != level || v[pos + 2] == 0)
				return -DER_INVAL;
			children += v[pos + 2];
		}
		n_domains += width;
		width = children;
	}
	if (n_domains < 2 || width != n - pos)
		return -DER_INVAL;
	*ret_ranks     = pos;
	*ret_n_domains = (uint32_t)n_domains - 1; /* the root is none */
	return 0;
}

static int32_t
check_ranks(const uint32_t *ranks, size_t n)
{
	uint32_t *v = malloc((n + 1) * sizeof(*v));
	int32_t   r = 0;

	if (v == NULL)
		return -DER_NOMEM;
	memcpy(v, ranks, n * sizeof(*v));
	qsort(v, n, sizeof(*v), u32_order);
	for (size_t i = 0; i < n; i++) {
		if (v[i] > RANK_MAX || (i > 0 && v[i] == v[i - 1]))
			r = -DER_INVAL;
	}
	free(v);
	return r;
}

int32_t
ps_places_parse(const uint32_t *v, size_t n, struct ps_places *ret)
{
	struct ps_places p = {0};
	size_t           pos, host;
	int32_t          r;

	if (n < 1 + N_DOMAIN)
		return -DER_INVAL;
	v++; /* says which kinds of domains there are; the tree tells as well */
	n--;
	r = read_domains(v, n, &p.n_domains, &host, &pos);
	if (r == 0)
		r = check_ranks(v + pos, n - pos);
	if (r == 0 && vec_reserve(&p.list, n - pos) < 0)
		r = -DER_NOMEM;
	for (; r == 0 && pos < n; host += N_DOMAIN) {
		for (uint32_t i = 0; i < v[host + 2]; i++, pos++)
			p.list.v[p.list.n++] =
			    (struct ps_place){.rank = v[pos], .domain = v[host + 1]};
	}
	if (r == 0)
		*ret = p;
	return r;
}

/* ---- ranks and targets ---- */

struct ps_rank *
ps_map_rank(const struct ps_map *m, uint32_t rank)
{
	vec_foreach (&m->ranks, r)
		if (r->rank == rank)
			return r;
	return NULL;
}

int32_t
ps_map_add_rank(struct ps_map *m, const struct ps_place *place, uint32_t n_targets)
{
	struct ps_rank rank = {.rank = place->rank, .domain = place->domain};

	if (ps_map_rank(m, place->rank) != NULL)
		return 0;
	if (n_targets == 0 || ps_map_n_targets(m) + n_targets > PS_TARGETS_MAX)
		return -DER_INVAL;
	if (vec_reserve(&m->ranks, m->ranks.n + 1) < 0 || vec_reserve(&rank.targets, n_targets) < 0)
		return -DER_NOMEM;
	for (uint32_t i = 0; i < n_targets; i++) {
		if (m->version > 0)
			m->version++;
		rank.targets.v[rank.targets.n++] = (struct ps_target){
		    .state = PS_TARGET_UP_IN, .fail_version = 1, .in_version = MAX(m->version, 1U)};
	}
	m->ranks.v[m->ranks.n++] = rank;
	return 0;
}

struct ps_target *
ps_map_target(const struct ps_map *m, size_t number, uint32_t *ret_rank, uint32_t *ret_index)
{
	vec_foreach (&m->ranks, r) {
		if (number < r->targets.n) {
			*ret_rank  = r->rank;
			*ret_index = (uint32_t)number;
			return &r->targets.v[number];
		}
		number -= r->targets.n;
	}
	return NULL;
}

size_t
ps_map_n_targets(const struct ps_map *m)
{
	size_t n = 0;

	vec_foreach (&m->ranks, r)
		n += r->targets.n;
	return n;
}

static size_t
count(const struct ps_rank *r, unsigned states)
{
	size_t n = 0;

	vec_foreach (&r->targets, t)
		n += (IN(t->state) & states) != 0;
	return n;
}

size_t
ps_map_count(const struct ps_map *m, unsigned states)
{
	size_t n = 0;

	vec_foreach (&m->ranks, r)
		n += count(r, states);
	return n;
}

/* ---- changes ---- */

/* States a change starts from, those it leaves alone, and where it leads. */
static const struct {
	unsigned             from;
	unsigned             keeps;
	enum ps_target_state to;
} ops[_PS_MAP_OP_MAX] = {
    [PS_MAP_EXCLUDE]     = {.from  = IN(PS_TARGET_UP) | IN(PS_TARGET_UP_IN) | IN(PS_TARGET_DRAIN),
			    .keeps = IN(PS_TARGET_DOWN) | IN(PS_TARGET_DOWN_OUT),
			    .to    = PS_TARGET_DOWN},
    [PS_MAP_DRAIN]       = {.from  = IN(PS_TARGET_UP_IN),
			    .keeps = IN(PS_TARGET_DOWN) | IN(PS_TARGET_DOWN_OUT) | IN(PS_TARGET_DRAIN),
			    .to    = PS_TARGET_DRAIN},
    [PS_MAP_REINTEGRATE] = {.from =
				IN(PS_TARGET_DOWN) | IN(PS_TARGET_DOWN_OUT) | IN(PS_TARGET_DRAIN),
			    .keeps = IN(PS_TARGET_UP) | IN(PS_TARGET_UP_IN),
			    .to    = PS_TARGET_UP_IN},
};

static int32_t
change_target(struct ps_map *m, enum ps_map_op op, struct ps_target *t)
{
	if ((ops[op].keeps & IN(t->state)) != 0)
		return 0;
	if ((ops[op].from & IN(t->state)) == 0)
		return -DER_BUSY;
	t->state = ops[op].to;
	m->version++;
	if (op == PS_MAP_REINTEGRATE)
		t->in_version = ++m->version; /* it came up, and it is in */
	else
		t->fail_version = m->version;
	return 0;
}

int32_t
ps_map_change(struct ps_map *m, enum ps_map_op op, const struct ps_selection *s)
{
	struct ps_rank *rank = ps_map_rank(m, s->rank);
	size_t          n;
	int32_t         r = 0;

	if (rank == NULL)
		return -DER_NONEXIST;
	for (size_t i = 0; i < s->n; i++) {
		if (s->targets[i] >= rank->targets.n)
			return -DER_NONEXIST;
	}
	n = s->n > 0 ? s->n : rank->targets.n;
	for (size_t i = 0; i < n && r == 0; i++)
		r = change_target(m, op, &rank->targets.v[s->n > 0 ? s->targets[i] : i]);
	if (r == 0 && op == PS_MAP_REINTEGRATE)
		rank->dead = false;
	return r;
}

void
ps_map_settle(struct ps_map *m, const bool *in_use)
{
	size_t number = 0;

	vec_foreach (&m->ranks, r) {
		vec_foreach (&r->targets, t) {
			bool leaving = t->state == PS_TARGET_DOWN || t->state == PS_TARGET_DRAIN;

			if (leaving && !in_use[number]) {
				t->state       = PS_TARGET_DOWN_OUT;
				t->out_version = ++m->version;
			}
			number++;
		}
	}
}

/* ---- questions ---- */

size_t
ps_map_failed_domains(const struct ps_map *m)
{
	size_t n = 0;

	vec_foreach (&m->ranks, r) {
		bool first = count(r, IN(PS_TARGET_DOWN)) > 0;

		for (const struct ps_rank *o = m->ranks.v; o < r && first; o++)
			first = o->domain != r->domain || count(o, IN(PS_TARGET_DOWN)) == 0;
		n += first;
	}
	return n;
}

int
ps_map_ranks(const struct ps_map *m, bool enabled, struct rank_set *ret)
{
	const unsigned  on  = IN(PS_TARGET_UP) | IN(PS_TARGET_UP_IN) | IN(PS_TARGET_DRAIN);
	struct rank_set set = RANK_SET_INIT;

	vec_foreach (&m->ranks, r) {
		if ((count(r, on) == r->targets.n) == enabled && rank_set_add(&set, r->rank) < 0) {
			rank_set_fini(&set);
			return -ENOMEM;
		}
	}
	*ret = set;
	return 0;
}

/* ---- replicas ---- */

uint32_t
ps_replicas_of_factor(uint32_t factor)
{
	return MIN(2 * factor + 1, (uint32_t)PS_REPLICAS_MAX);
}

uint32_t
ps_factor_of_replicas(uint32_t n)
{
	return n == 0 ? 0 : (MIN(n, (uint32_t)PS_REPLICAS_MAX) - 1) / 2;
}

struct choice {
	const struct ps_map *map;
	uint32_t             taken[2 * PS_REPLICAS_MAX];
	size_t               n_taken;
};

static size_t
taken_in_domain(const struct choice *c, uint32_t domain)
{
	size_t n = 0;

	for (size_t i = 0; i < c->n_taken; i++) {
		const struct ps_rank *r = ps_map_rank(c->map, c->taken[i]);

		n += r != NULL && r->domain == domain;
	}
	return n;
}

/*
 * One of the free ranks on hosts with the fewest replicas: each seen one replaces the choice with
 * chance 1/seen.
 */
static const struct ps_rank *
choose_one(const struct choice *c, uint32_t (*pick)(void *arg), void *arg)
{
	const struct ps_rank *best  = NULL;
	size_t                least = SIZE_MAX;
	uint32_t              seen  = 0;

	vec_foreach (&c->map->ranks, r) {
		size_t n;

		if (r->dead || rank_is_among(r->rank, c->taken, c->n_taken))
			continue;
		n = taken_in_domain(c, r->domain);
		if (n > least)
			continue;
		seen  = n < least ? 1 : seen + 1;
		least = n;
		if (seen == 1 || pick(arg) % seen == 0)
			best = r;
	}
	return best;
}

size_t
ps_choose_replicas(const struct ps_map *m, const uint32_t *have, size_t n_have, size_t wanted,
		   uint32_t (*pick)(void *arg), void *arg, uint32_t *ret)
{
	struct choice         c = {.map = m};
	const struct ps_rank *r;
	size_t                n = 0;

	for (size_t i = 0; i < n_have && i < PS_REPLICAS_MAX; i++)
		c.taken[c.n_taken++] = have[i];
	wanted = MIN(wanted, (size_t)PS_REPLICAS_MAX);
	while (c.n_taken < wanted && (r = choose_one(&c, pick, arg)) != NULL) {
		c.taken[c.n_taken++] = r->rank;
		ret[n++]             = r->rank;
	}
	return n;
}
