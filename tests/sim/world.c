/* Virtual time, the seeded random numbers, and the making of generations. */
#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>

#include "sim.h"

#define NS_PER_MS 1000000ULL
#define EPOCH_MS  1800000000000ULL

const char *const addresses[HOSTS] = {"h0", "h1", "h2", "h3", "h4", "h5", "h6", "h7"};

/* SplitMix64. */
uint64_t
draw(struct world *w, uint64_t below)
{
	uint64_t z = w->random += 0x9e3779b97f4a7c15ULL;

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ULL;
	z = (z ^ (z >> 27)) * 0x94d049bb133111ebULL;
	return (z ^ (z >> 31)) % below;
}

void
note(struct world *w, const char *fmt, ...)
{
	va_list ap;

	if (w->trace == NULL)
		return;
	(void)fprintf(w->trace, "# %6.1f ", (double)w->now_ms / 1000);
	va_start(ap, fmt);
	(void)vfprintf(w->trace, fmt, ap);
	va_end(ap);
	(void)fputc('\n', w->trace);
}

bool
reaches(const struct world *w, const struct host *from, const struct host *to)
{
	return to->up && (w->cut[from->index] & BIT(to->index)) == 0;
}

uint64_t
wall_ns(const struct world *w, const struct host *h)
{
	uint64_t ms = EPOCH_MS + w->now_ms + (uint64_t)(w->right_clocks ? 0 : h->clock_s * 1000);

	return (ms * NS_PER_MS) + h->index; /* no two clocks agree exactly */
}

const struct entry *
last_entry(const struct directory *d)
{
	static const struct entry none;

	return d->n > 0 ? &d->log[d->n - 1] : &none;
}

/* Ids are 1000 plus the index. */
struct truth *
truth_of(struct world *w, uint64_t generation)
{
	assert(generation >= 1000 && generation < 1000 + w->n_generations);
	return &w->truth[generation - 1000];
}

static uint64_t
with_forebears(struct world *w, const struct sys_generation *g, uint64_t system)
{
	const struct truth *t = g != NULL ? truth_of(w, g->id) : NULL;

	return t != NULL && t->system == system ? t->made_for | 1ULL << (t - w->truth) : 0;
}

static void
find_gaps(const struct directory *d, struct sys_admin_gaps *ret)
{
	ret->n = 0;
	for (unsigned i = 1; i < d->n; i++)
		if (d->log[i].admin_ns != d->log[i - 1].admin_ns && d->log[i].is_first_of_leader)
			sys_admin_gaps_add(ret, d->log[i - 1].admin_ns, d->log[i].admin_ns);
}

void
seed(struct world *w, struct host *h, enum sys_origin origin, const struct entry *content,
     struct sys_descent descent)
{
	struct directory     *d     = &h->disk.dir;
	struct entry          first = content != NULL ? *content : (struct entry){0};
	struct sys_generation g     = {.id         = 1000 + w->n_generations,
				       .origin     = origin,
				       .number     = 1,
				       .started_ns = wall_ns(w, h)};
	struct truth         *t     = &w->truth[w->n_generations++];
	struct sys_admin_gaps parent_gaps, source_gaps;

	assert(w->n_generations <= GENERATIONS);
	if (content == NULL)
		first.admin_ns = wall_ns(w, h); /* of the first join */
	descent.is_over_own = d->kind == DIR_OWN;
	if (origin != SYS_ORIGIN_FORMAT && (d->kind == DIR_OWN || h->disk.has_last))
		descent.parent = d->kind == DIR_OWN ? &d->generation : &h->disk.last;
	descent.is_parent_exported = d->kind == DIR_UPSTREAM && descent.parent != NULL &&
				     descent.parent->id == d->generation.id;
	find_gaps(d, &parent_gaps);
	find_gaps(&w->backup, &source_gaps);
	if (d->kind == DIR_OWN || descent.is_parent_exported) {
		descent.parent_ns   = last_entry(d)->admin_ns;
		descent.parent_gaps = &parent_gaps;
	}
	descent.source_gaps = &source_gaps;
	descent.source_ns   = first.admin_ns;
	descent.number_floor =
	    origin != SYS_ORIGIN_FORMAT && h->disk.has_last ? h->disk.last.number : 0;
	if (origin == SYS_ORIGIN_RESTORE || descent.is_copy)
		descent.number_floor = MAX(descent.number_floor, h->disk.follows.number);
	sys_generation_descend(&g, &descent);
	w->reported |= last_entry(d)->changes; /* the command keeps the directory, and says where */
	*t = (struct truth){.id        = g.id,
			    .system    = g.system_id,
			    .hosts     = BIT(h->index),
			    .converted = origin == SYS_ORIGIN_TAKEOVER};
	if (origin == SYS_ORIGIN_TAKEOVER ? descent.is_parent_exported
					  : origin != SYS_ORIGIN_FORMAT && !descent.is_copy) {
		t->made_for = with_forebears(w, descent.parent, g.system_id) |
			      with_forebears(w, descent.source, g.system_id);
		t->seen = first.changes | last_entry(d)->changes |
			  (descent.parent != NULL ? truth_of(w, descent.parent->id)->seen : 0) |
			  (descent.source != NULL ? truth_of(w, descent.source->id)->seen : 0);
		if (g.system_id != g.id)
			t->made_for |= 1ULL << (g.system_id - 1000);
	}
	d->kind             = DIR_OWN;
	d->generation       = g;
	d->takeover_pending = false;
	d->is_corrupt       = false;
	d->term             = 1;
	d->n = d->commit = 1;
	d->log[0]        = (struct entry){.changes  = first.changes,
					  .admin_ns = first.admin_ns,
					  .members  = first.members,
					  .term     = 1,
					  .version  = first.version + 1,
					  .voters   = BIT(h->index)};
	note(w, "h%u starts generation %" PRIu64 " of system %" PRIu64 ", origin %d", h->index,
	     g.id, g.system_id, origin);
}

void
run_for(struct world *w, uint64_t ms)
{
	for (uint64_t end = w->now_ms + ms; w->now_ms < end && w->violation == NO_VIOLATION;) {
		unsigned first = (unsigned)draw(w, HOSTS);

		w->now_ms += TICK_MS;
		EACH(i)
		{
			struct host *h = &w->hosts[(first + i) % HOSTS];

			if (!h->up)
				continue;
			host_tick(w, h);
			raft_tick(w, h);
			members_tick(w, h);
		}
		check_step(w);
	}
}

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
uint64_t __wrap_rep_id(const char *address);

uint64_t
__wrap_rep_id(const char *address)
{
	return HOST_ID(address[1] - '0');
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
