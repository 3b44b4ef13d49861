/*
 * A list goes through three steps: a job expands it, its names are looked up, and another job
 * compares it with a copy of the members' addresses. The result is kept until the request has come
 * back through admission.
 */
#include "server/request/long_lists.h"

#include <string.h>
#include <sys/queue.h>

#include "common/str.h"
#include "loop/job.h"
#include "system/membership.h"

#define KEEP_MS 2000

struct entry {
	LIST_ENTRY(entry) link;
	struct srv_long_lists *owner; /* NULL: it has gone while a job ran */
	char                  *text;
	loop_fn                done; /* NULL: the result is there */
	void                  *arg;
	uint64_t               done_ms;
	struct loop_resolve   *resolve;

	/* A running job has these to itself. */
	char (*member_addrs)[SYS_ADDR_SIZE];
	const char          **members;
	size_t                n_members;
	struct srv_host_list  list;
	const char          **names; /* to look up */
	struct loop_ip       *ips;   /* of those */
	size_t                n_names;
	struct srv_host_match match;
	int                   error;
	struct fault          fault;
};

struct srv_long_lists {
	struct loop       *loop;
	struct loop_timer *expiry;
	LIST_HEAD(, entry) entries;
};

static void
drop_work(struct entry *e)
{
	srv_host_list_fini(&e->list);
	free(TAKE_PTR(e->names));
	free(TAKE_PTR(e->ips));
}

static void
entry_free(struct entry *e)
{
	loop_resolve_free(e->resolve);
	drop_work(e);
	srv_host_match_fini(&e->match);
	free(e->members);
	free(e->member_addrs);
	free(e->text);
	free(e);
}

/* ---- jobs ---- */

static void
expand(void *arg)
{
	struct entry *e = arg;

	e->error = srv_host_list_parse(e->text, &e->list, &e->fault);
	if (e->error < 0)
		return;
	e->names = calloc(e->list.n + 1, sizeof(*e->names));
	e->ips   = calloc(e->list.n + 1, sizeof(*e->ips));
	e->error = e->names == NULL || e->ips == NULL ? -ENOMEM : 0;
	for (size_t i = 0; e->error == 0 && i < e->list.n; i++)
		if (e->list.names[i] != NULL)
			e->names[e->n_names++] = e->list.names[i];
}

static void
sort_members(struct entry *e)
{
	size_t kept = 0;

	sys_addrs_sort(e->members, e->n_members);
	for (size_t i = 0; i < e->n_members; i++)
		if (kept == 0 || !str_eq(e->members[kept - 1], e->members[i]))
			e->members[kept++] = e->members[i];
	e->n_members = kept;
}

static void
compare(void *arg)
{
	struct entry                           *e   = arg;
	_cleanup_(freep) const struct loop_ip **ips = calloc(e->list.n + 1, sizeof(*ips));

	for (size_t i = 0, k = 0; ips != NULL && i < e->list.n; i++)
		if (e->list.names[i] != NULL)
			ips[i] = &e->ips[k++];
	sort_members(e);
	e->error = ips == NULL
		       ? -ENOMEM
		       : srv_host_list_match(&e->list, ips, e->members, e->n_members, &e->match);
	drop_work(e);
}

/* ---- between the jobs ---- */

static void
finish(void *arg)
{
	struct entry *e = arg;

	if (e->owner == NULL) {
		entry_free(e);
		return;
	}
	e->done_ms = loop_now_ms(e->owner->loop);
	if (!loop_timer_active(e->owner->expiry))
		loop_timer_start(e->owner->expiry, KEEP_MS, KEEP_MS);
	TAKE_PTR(e->done)(e->arg);
}

static void
finish_on_error(struct entry *e, int r)
{
	if (r == 0)
		return;
	e->error = r;
	finish(e);
}

static void
resolved(const struct loop_ip *ips, size_t n, void *arg)
{
	struct entry *e = arg;

	e->resolve = NULL;
	memcpy(e->ips, ips, n * sizeof(*ips));
	finish_on_error(e, loop_job_submit(e->owner->loop, compare, finish, e));
}

static void
expanded(void *arg)
{
	struct entry *e = arg;

	if (e->owner == NULL || e->error < 0)
		finish(e);
	else if (e->n_names == 0)
		finish_on_error(e, loop_job_submit(e->owner->loop, compare, finish, e));
	else
		finish_on_error(e, loop_resolve_start(e->owner->loop, e->names, e->n_names,
						      resolved, e, &e->resolve));
}

/* ---- the results ---- */

static const struct entry *
find(const struct srv_long_lists *s, const char *text)
{
	const struct entry *e;

	LIST_FOREACH(e, &s->entries, link)
	if (e->done == NULL && str_eq(e->text, text))
		return e;
	return NULL;
}

int
srv_long_lists_find(const struct srv_long_lists *s, const char *text,
		    const struct srv_host_match **ret, struct fault *f)
{
	const struct entry *e = find(s, text);

	if (e == NULL)
		return 1;
	if (e->error < 0 && f != NULL)
		*f = e->fault;
	if (e->error == 0)
		*ret = &e->match;
	return e->error;
}

int
srv_long_lists_prepare(struct srv_long_lists *s, const char *text,
		       const struct sys_members *members, loop_fn done, void *arg)
{
	struct entry *e;
	int           r = -ENOMEM;

	if (find(s, text) != NULL)
		return 1;
	e = malloc(sizeof(*e));
	if (e == NULL)
		return -ENOMEM;
	*e = (struct entry){.owner        = s,
			    .text         = strdup(text),
			    .done         = done,
			    .arg          = arg,
			    .member_addrs = calloc(members->n + 1, sizeof(*e->member_addrs)),
			    .members      = calloc(members->n + 1, sizeof(*e->members)),
			    .n_members    = members->n,
			    .fault        = FAULT_INIT};
	if (e->text != NULL && e->member_addrs != NULL && e->members != NULL) {
		for (size_t i = 0; i < members->n; i++)
			e->members[i] =
			    memcpy(e->member_addrs[i], members->v[i]->addr, SYS_ADDR_SIZE);
		r = loop_job_submit(s->loop, expand, expanded, e);
	}
	if (r < 0)
		entry_free(e);
	else
		LIST_INSERT_HEAD(&s->entries, e, link);
	return r;
}

static void
expire(struct loop_timer *t, void *arg)
{
	struct srv_long_lists *s = arg;

	for (struct entry *e = LIST_FIRST(&s->entries), *next; e != NULL; e = next) {
		next = LIST_NEXT(e, link);
		if (e->done != NULL || loop_now_ms(s->loop) - e->done_ms < KEEP_MS)
			continue;
		LIST_REMOVE(e, link);
		entry_free(e);
	}
	if (LIST_EMPTY(&s->entries))
		loop_timer_stop(t);
}

int
srv_long_lists_new(struct loop *l, struct srv_long_lists **ret)
{
	struct srv_long_lists *s = calloc(1, sizeof(*s));
	int                    r = s == NULL ? -ENOMEM : loop_timer_new(l, expire, s, &s->expiry);

	if (r < 0) {
		free(s);
		return r;
	}
	s->loop = l;
	*ret    = s;
	return 0;
}

struct srv_long_lists *
srv_long_lists_free(struct srv_long_lists *s)
{
	if (s == NULL)
		return NULL;
	for (struct entry *e = LIST_FIRST(&s->entries), *next; e != NULL; e = next) {
		next     = LIST_NEXT(e, link);
		e->owner = NULL;
		if (e->done != NULL)
			e->done(e->arg);
		if (e->done == NULL || e->resolve != NULL) /* else its job frees it */
			entry_free(e);
	}
	loop_timer_free(s->expiry);
	free(s);
	return NULL;
}
