/*
 * The machine. `members` is what this rank believes; `probes` are questions of its own, `relays` those it
 * asks for others. Every time in here is one at which something is due, so that all of them can be
 * moved on when this process was held up.
 */
#include "swim/swim.h"

#include <string.h>

#define PROBES_MAX 8
#define RELAYS_MAX 64
#define HELD_UP_MS 20 /* a step that comes later than that: this process did not run */

struct member {
	struct swim_update believed;
	uint64_t           death_ms; /* when a suspect is dead */
	uint32_t           share;    /* how often the belief is still told */
};

struct probe {
	bool     active, indirect;
	uint32_t rank;
	uint64_t sequence, due_ms;
};

struct relay {
	bool     active;
	uint32_t asker, rank;
	uint64_t asker_sequence, sequence, due_ms;
};

struct swim {
	struct swim_params params;
	bool               has_self;
	struct swim_update self;
	uint64_t           random, sequence;
	uint64_t           due_ms; /* when the next step was asked for; 0: there was none */
	uint64_t           period_ms;
	bool               waited;  /* the last step only gave others time */
	VEC(struct member) members; /* ascending, without this rank */
	VEC(uint32_t) order;        /* of the probes of this round */
	size_t       next;
	struct probe probes[PROBES_MAX];
	struct relay relays[RELAYS_MAX];
};

/* ---- helpers ---- */

/* xorshift64*: which rank is probed next needs no better one, and a seed repeats a run. */
static uint64_t
pick(struct swim *s, uint64_t below)
{
	s->random ^= s->random >> 12;
	s->random ^= s->random << 25;
	s->random ^= s->random >> 27;
	return (s->random * 0x2545f4914f6cdd1dULL >> 11) % below;
}

static int
by_rank(const void *a, const void *b)
{
	const struct member *x = a, *y = b;

	return x->believed.rank < y->believed.rank ? -1 : x->believed.rank > y->believed.rank;
}

static struct member *
find(const struct swim *s, uint32_t rank)
{
	const struct member key = {.believed = {.rank = rank}};

	return s->members.n == 0 ? NULL
				 : bsearch(&key, s->members.v, s->members.n, sizeof(key), by_rank);
}

/* Enough for everybody to hear it with high probability. */
static uint32_t
share_count(const struct swim *s)
{
	uint32_t n = 8;

	for (size_t left = s->members.n; left > 0; left /= 2)
		n += 4;
	return n;
}

/* ---- sending ---- */

static void
add_update(struct swim_message *m, const struct swim_update *u)
{
	for (unsigned i = 0; i < m->n_updates; i++)
		if (m->updates[i].rank == u->rank)
			return;
	if (m->n_updates < SWIM_UPDATES_MAX)
		m->updates[m->n_updates++] = *u;
}

/* The beliefs that have been told least often. */
static void
add_news(struct swim *s, struct swim_message *m)
{
	while (m->n_updates < SWIM_UPDATES_MAX) {
		struct member *best = NULL;

		vec_foreach (&s->members, x) {
			bool told = false;

			for (unsigned i = 0; i < m->n_updates; i++)
				told = told || m->updates[i].rank == x->believed.rank;
			if (!told && x->share > 0 && (best == NULL || x->share > best->share))
				best = x;
		}
		if (best == NULL)
			return;
		best->share--;
		add_update(m, &best->believed);
	}
}

static void
send(struct swim *s, struct swim_output *out, enum swim_kind kind, uint32_t to, uint32_t subject,
     uint64_t sequence)
{
	struct swim_message m = {
	    .kind = kind, .from = s->self.rank, .to = to, .subject = subject, .sequence = sequence};
	const struct member *peer = find(s, to);

	add_update(&m, &s->self);
	if (peer != NULL && peer->believed.state != SWIM_ALIVE)
		add_update(&m, &peer->believed); /* so that it can object */
	add_news(s, &m);
	(void)vec_push(&out->messages, m); /* without memory it is lost, as it may be on its way */
}

/* ---- beliefs ---- */

/* Pings a few ranks, so that all suspect a rank at nearly the same time. */
static void
spread_suspicion(struct swim *s, struct swim_output *out)
{
	size_t   first = pick(s, s->members.n);
	unsigned sent  = 0;

	for (size_t i = 0; i < s->members.n && sent < s->params.subgroup_size; i++) {
		const struct swim_update *u = &s->members.v[(first + i) % s->members.n].believed;

		if (u->state != SWIM_ALIVE)
			continue;
		send(s, out, SWIM_PING, u->rank, u->rank, ++s->sequence);
		sent++;
	}
}

static void
believe(struct swim *s, struct member *m, const struct swim_update *u, uint64_t now,
	struct swim_output *out)
{
	enum swim_state before = m->believed.state;

	m->believed = *u;
	m->share    = share_count(s);
	if (u->state == SWIM_SUSPECT)
		m->death_ms = now + s->params.suspect_timeout_ms;
	/* without memory a change is not reported, but known to swim_lookup() and swim_dead() */
	if (before != u->state)
		(void)vec_push(&out->changes, (struct swim_change){*u, before});
	if (before == SWIM_ALIVE && u->state == SWIM_SUSPECT)
		spread_suspicion(s, out);
}

static void
judge(struct swim *s, struct member *m, enum swim_state state, uint64_t now,
      struct swim_output *out)
{
	struct swim_update u = m->believed;

	u.state = state;
	believe(s, m, &u, now, out);
}

/* This rank was probably cut off, so the other deaths that it saw may be wrong too. */
static void
doubt_deaths(struct swim *s, uint64_t now, struct swim_output *out)
{
	vec_foreach (&s->members, m)
		if (m->believed.state == SWIM_DEAD)
			judge(s, m, SWIM_SUSPECT, now, out);
}

static void
hear(struct swim *s, struct swim_update u, uint64_t now, struct swim_output *out)
{
	struct member *m;
	bool           rejoins_majority;

	if (u.rank == s->self.rank) { /* what others think: object when it is wrong */
		if (u.state != SWIM_ALIVE && u.incarnation >= s->self.incarnation)
			s->self.incarnation = u.incarnation + 1;
		return;
	}
	if (u.state == SWIM_DEAD) /* the sender may have been cut off: this rank checks for itself */
		u.state = SWIM_SUSPECT;
	m = find(s, u.rank);
	if (m == NULL || u.incarnation < m->believed.incarnation ||
	    (u.incarnation == m->believed.incarnation && u.state <= m->believed.state))
		return;
	rejoins_majority = m->believed.state == SWIM_DEAD && !swim_has_majority(s);
	believe(s, m, &u, now, out);
	if (rejoins_majority)
		doubt_deaths(s, now, out);
}

/* ---- probes ---- */

/* A new order when everybody has had a turn. */
static void
next_round(struct swim *s)
{
	s->next    = 0;
	s->order.n = 0;
	if (vec_reserve(&s->order, s->members.n) < 0)
		return; /* no probes this time */
	vec_foreach (&s->members, m)
		s->order.v[s->order.n++] = m->believed.rank;
	for (size_t i = s->order.n; i > 1; i--) {
		size_t   j    = pick(s, i);
		uint32_t rank = s->order.v[i - 1];

		s->order.v[i - 1] = s->order.v[j];
		s->order.v[j]     = rank;
	}
}

static void
start_probe(struct swim *s, struct member *m, uint64_t now, struct swim_output *out)
{
	for (size_t i = 0; i < PROBES_MAX; i++) {
		struct probe *p = &s->probes[i];

		if (p->active)
			continue;
		*p = (struct probe){.active   = true,
				    .rank     = m->believed.rank,
				    .sequence = ++s->sequence,
				    .due_ms   = now + s->params.ping_timeout_ms};
		send(s, out, SWIM_PING, p->rank, p->rank, p->sequence);
		return;
	}
}

/*
 * One probe a period. Suspects are pinged by everybody, so that they can object as soon as they run
 * again; the dead once a round, in case they were only cut off.
 */
static void
start_period(struct swim *s, uint64_t now, struct swim_output *out)
{
	bool probing = false;

	for (size_t i = 0; i < s->members.n && !probing; i++) {
		struct member *m;

		if (s->next >= s->order.n)
			next_round(s);
		m = s->next < s->order.n ? find(s, s->order.v[s->next++]) : NULL;
		if (m == NULL)
			continue;
		if (m->believed.state == SWIM_ALIVE) {
			start_probe(s, m, now, out);
			probing = true;
		} else if (m->believed.state == SWIM_DEAD) {
			send(s, out, SWIM_PING, m->believed.rank, m->believed.rank, ++s->sequence);
		}
	}
	for (size_t i = 0; i < s->members.n; i++) {
		uint32_t rank = s->members.v[i].believed.rank;

		if (s->members.v[i].believed.state == SWIM_SUSPECT)
			send(s, out, SWIM_PING, rank, rank, ++s->sequence);
	}
}

/* Asks some of the others to try; returns how many. */
static unsigned
ask_others(struct swim *s, const struct probe *p, struct swim_output *out)
{
	unsigned asked = 0;
	size_t   first = s->members.n > 0 ? pick(s, s->members.n) : 0;

	for (size_t i = 0; i < s->members.n && asked < s->params.subgroup_size; i++) {
		const struct swim_update *u = &s->members.v[(first + i) % s->members.n].believed;

		if (u->state != SWIM_ALIVE || u->rank == p->rank)
			continue;
		send(s, out, SWIM_ASK, u->rank, p->rank, p->sequence);
		asked++;
	}
	return asked;
}

static void
end_probe(struct swim *s, struct probe *p, uint64_t now, struct swim_output *out)
{
	struct member *m = find(s, p->rank);

	if (m != NULL && m->believed.state == SWIM_ALIVE && !p->indirect) {
		p->indirect = true;
		p->due_ms   = now + s->params.ping_timeout_ms;
		if (ask_others(s, p, out) > 0)
			return;
	}
	p->active = false;
	if (m != NULL && m->believed.state == SWIM_ALIVE)
		judge(s, m, SWIM_SUSPECT, now, out);
}

/* ---- time ---- */

/* Moves everything that is due. */
static void
move_on(struct swim *s, uint64_t ms)
{
	s->period_ms += ms;
	for (size_t i = 0; i < PROBES_MAX; i++)
		s->probes[i].due_ms += ms;
	for (size_t i = 0; i < RELAYS_MAX; i++)
		s->relays[i].due_ms += ms;
	vec_foreach (&s->members, m)
		m->death_ms += ms;
}

/*
 * When this process was held up, answers may lie in its sockets that it has not seen. What is due is
 * put off by that time and a little more, once: a machine that is always late must get on as well.
 */
static void
forgive_delay(struct swim *s, uint64_t now)
{
	uint64_t late = s->due_ms != 0 && now > s->due_ms ? now - s->due_ms : 0;

	if (late > HELD_UP_MS && !s->waited) {
		s->waited = true;
		move_on(s, late + s->params.ping_timeout_ms / 4 + 1);
	} else {
		s->waited = false;
		move_on(s, late);
	}
}

static uint64_t
next_due(const struct swim *s)
{
	uint64_t due = s->period_ms;

	for (size_t i = 0; i < PROBES_MAX; i++)
		if (s->probes[i].active)
			due = MIN(due, s->probes[i].due_ms);
	vec_foreach (&s->members, m)
		if (m->believed.state == SWIM_SUSPECT)
			due = MIN(due, m->death_ms);
	return due;
}

uint64_t
swim_step(struct swim *s, uint64_t now, struct swim_output *out)
{
	forgive_delay(s, now);
	for (size_t i = 0; i < PROBES_MAX; i++)
		if (s->probes[i].active && now >= s->probes[i].due_ms)
			end_probe(s, &s->probes[i], now, out);
	for (size_t i = 0; i < RELAYS_MAX; i++)
		if (now >= s->relays[i].due_ms)
			s->relays[i].active = false;
	vec_foreach (&s->members, m)
		if (m->believed.state == SWIM_SUSPECT && now >= m->death_ms)
			judge(s, m, SWIM_DEAD, now, out);
	if (now >= s->period_ms) {
		if (s->has_self)
			start_period(s, now, out);
		s->period_ms = now + s->params.period_ms;
	}
	s->due_ms = next_due(s);
	return s->due_ms;
}

/* ---- messages ---- */

static void
take_ack(struct swim *s, const struct swim_message *m, struct swim_output *out)
{
	for (size_t i = 0; i < PROBES_MAX; i++)
		if (s->probes[i].sequence == m->sequence && s->probes[i].rank == m->subject)
			s->probes[i].active = false;
	for (size_t i = 0; i < RELAYS_MAX; i++) {
		struct relay *r = &s->relays[i];

		if (!r->active || r->sequence != m->sequence || r->rank != m->subject)
			continue;
		r->active = false;
		send(s, out, SWIM_ACK, r->asker, r->rank, r->asker_sequence);
	}
}

static void
take_ask(struct swim *s, const struct swim_message *m, uint64_t now, struct swim_output *out)
{
	if (find(s, m->subject) == NULL)
		return;
	for (size_t i = 0; i < RELAYS_MAX; i++) {
		struct relay *r = &s->relays[i];

		if (r->active)
			continue;
		*r = (struct relay){.active         = true,
				    .asker          = m->from,
				    .rank           = m->subject,
				    .asker_sequence = m->sequence,
				    .sequence       = ++s->sequence,
				    .due_ms         = now + s->params.ping_timeout_ms};
		send(s, out, SWIM_PING, r->rank, r->rank, r->sequence);
		return;
	}
}

void
swim_receive(struct swim *s, uint64_t now, const struct swim_message *m, struct swim_output *out)
{
	if (!s->has_self) { /* it is there, and knows no more than that */
		if (m->kind == SWIM_PING)
			(void)vec_push(&out->messages,
				       (struct swim_message){.kind     = SWIM_ACK,
							     .from     = m->to,
							     .to       = m->from,
							     .subject  = m->to,
							     .sequence = m->sequence});
		return;
	}
	if (m->to != s->self.rank || m->from == s->self.rank)
		return; /* meant for who had this address before */
	if (find(s, m->from) != NULL)
		for (unsigned i = 0; i < m->n_updates; i++)
			hear(s, m->updates[i], now, out);
	switch (m->kind) {
	case SWIM_PING:
		send(s, out, SWIM_ACK, m->from, s->self.rank, m->sequence);
		break;
	case SWIM_ACK:
		take_ack(s, m, out);
		break;
	default:
		take_ask(s, m, now, out);
		break;
	}
}

/* ---- life ---- */

int
swim_new(const struct swim_params *p, uint64_t seed, struct swim **ret)
{
	struct swim *s;

	if (p->period_ms == 0 || p->ping_timeout_ms == 0 || p->suspect_timeout_ms == 0)
		return -EINVAL;
	s = calloc(1, sizeof(*s));
	if (s == NULL)
		return -ENOMEM;
	s->params   = *p;
	s->random   = seed | 1;
	s->sequence = seed << 16;
	*ret        = s;
	return 0;
}

struct swim *
swim_free(struct swim *s)
{
	if (s != NULL) {
		vec_fini(&s->members);
		vec_fini(&s->order);
		free(s);
	}
	return NULL;
}

void
swim_set_self(struct swim *s, uint32_t rank, uint64_t incarnation)
{
	struct member *m = find(s, rank);

	s->has_self = true;
	s->self     = (struct swim_update){.rank = rank, .incarnation = incarnation};
	if (m != NULL)
		vec_remove(&s->members, (size_t)(m - s->members.v));
}

int
swim_set_members(struct swim *s, const struct swim_update *members, size_t n)
{
	VEC(struct member) fresh = {0};

	if (vec_reserve(&fresh, MAX(n, 1UL)) < 0)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const struct member *old = find(s, members[i].rank);

		if (s->has_self && members[i].rank == s->self.rank)
			continue;
		if (old != NULL && old->believed.incarnation >= members[i].incarnation)
			fresh.v[fresh.n++] = *old;
		else
			fresh.v[fresh.n++] = (struct member){.believed = members[i]};
	}
	qsort(fresh.v, fresh.n, sizeof(*fresh.v), by_rank);
	vec_fini(&s->members);
	s->members.v   = fresh.v;
	s->members.n   = fresh.n;
	s->members.cap = fresh.cap;
	return 0;
}

int
swim_lookup(const struct swim *s, uint32_t rank, struct swim_update *ret)
{
	const struct member *m = find(s, rank);

	if (m == NULL)
		return -ENOENT;
	*ret = m->believed;
	return 0;
}

size_t
swim_dead(const struct swim *s, uint32_t *ranks, size_t max)
{
	size_t n = 0;

	vec_foreach (&s->members, m)
		if (m->believed.state == SWIM_DEAD && n++ < max)
			ranks[n - 1] = m->believed.rank;
	return n;
}

bool
swim_has_majority(const struct swim *s)
{
	size_t alive = 1;

	vec_foreach (&s->members, m)
		alive += m->believed.state == SWIM_ALIVE;
	return 2 * alive > s->members.n + 1;
}

void
swim_output_fini(struct swim_output *out)
{
	vec_fini(&out->messages);
	vec_fini(&out->changes);
}
