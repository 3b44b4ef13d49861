/* Chance and virtual time, and the product's timers on top of them. */
#include <inttypes.h>
#include <stdarg.h>
#include <sys/random.h>

#include "common/crc.h"
#include "sim.h"

struct loop_timer {
	struct host  *host;
	loop_timer_cb cb;
	void         *arg;
	bool          is_active;
};

struct world world;
uint64_t     occasions[_OCCASION_MAX];

/* SplitMix64. */
uint64_t
draw(uint64_t below)
{
	uint64_t z = world.random += 0x9e3779b97f4a7c15ULL;

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ULL;
	z = (z ^ (z >> 27)) * 0x94d049bb133111ebULL;
	return (z ^ (z >> 31)) % below;
}

bool
chance(unsigned percent)
{
	return draw(100) < percent;
}

void
note(const char *fmt, ...)
{
	char    text[200];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	world.trace_crc = crc32c(world.trace_crc, text, strlen(text));
	if (world.trace != NULL)
		(void)fprintf(world.trace, "# %6" PRIu64 " %s\n", world.now_ms, text);
}

void *
must_have(void *p)
{
	if (p == NULL)
		abort();
	return p;
}

void
must(int result)
{
	if (result != 0)
		abort();
}

void
schedule(struct host *h, uint64_t after_ms, task_fn fn, void *arg)
{
	must(vec_push(&world.tasks, (struct task){world.now_ms + after_ms, h, fn, arg}));
}

void
unschedule(const void *arg)
{
	for (size_t i = world.tasks.n; i > 0; i--)
		if (world.tasks.v[i - 1].arg == arg)
			vec_remove(&world.tasks, i - 1);
}

void
unschedule_host(const struct host *h)
{
	for (size_t i = world.tasks.n; i > 0; i--)
		if (world.tasks.v[i - 1].host == h)
			vec_remove(&world.tasks, i - 1);
}

void
run_for(uint64_t ms)
{
	uint64_t end_ms = world.now_ms + ms;

	while (world.tasks.n > 0) {
		size_t      first = 0;
		struct task t;

		for (size_t i = 1; i < world.tasks.n; i++)
			if (world.tasks.v[i].due_ms < world.tasks.v[first].due_ms)
				first = i;
		t = world.tasks.v[first];
		if (t.due_ms > end_ms)
			break;
		vec_remove(&world.tasks, first);
		world.now_ms = t.due_ms;
		t.fn(t.host, t.arg);
		vec_foreach (&world.hosts, h)
			check_host(h);
	}
	world.now_ms = end_ms;
}

/* ---- what the product calls ---- */

__typeof__(getrandom)         __wrap_getrandom;
__typeof__(loop_now_ms)       __wrap_loop_now_ms, __wrap_loop_wall_ms;
__typeof__(loop_timer_new)    __wrap_loop_timer_new;
__typeof__(loop_timer_start)  __wrap_loop_timer_start;
__typeof__(loop_timer_active) __wrap_loop_timer_active;
__typeof__(loop_timer_free)   __wrap_loop_timer_free;

/* For the uid of an event of the leader's own. */
ssize_t
__wrap_getrandom(void *buffer, size_t size, unsigned flags)
{
	for (size_t i = 0; i < size; i++)
		((uint8_t *)buffer)[i] = (uint8_t)(1 + draw(UINT8_MAX));
	return (ssize_t)size;
}

uint64_t
__wrap_loop_now_ms(const struct loop *l)
{
	return world.now_ms;
}

uint64_t
__wrap_loop_wall_ms(const struct loop *l)
{
	return world.now_ms;
}

int
__wrap_loop_timer_new(struct loop *l, loop_timer_cb cb, void *arg, struct loop_timer **ret)
{
	*ret  = must_have(malloc(sizeof(**ret)));
	**ret = (struct loop_timer){(struct host *)l, cb, arg};
	return 0;
}

static void
fire(struct host *h, void *arg)
{
	struct loop_timer *t = arg;

	t->is_active = false;
	t->cb(t, t->arg);
}

void
__wrap_loop_timer_start(struct loop_timer *t, uint64_t after_ms, uint64_t repeat_ms)
{
	must(repeat_ms != 0);
	unschedule(t);
	t->is_active = true;
	schedule(t->host, after_ms, fire, t);
}

bool
__wrap_loop_timer_active(const struct loop_timer *t)
{
	return t->is_active;
}

struct loop_timer *
__wrap_loop_timer_free(struct loop_timer *t)
{
	if (t != NULL)
		unschedule(t);
	free(t);
	return NULL;
}
