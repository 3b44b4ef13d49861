/* Which creations run at once, and in which order the others follow. */
#include "server/request/create_queue.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#define N_ENTRIES (SRV_QUEUE_WAITING_MAX + 3)

static struct srv_queue       queue;
static struct srv_queue_entry entries[N_ENTRIES];
static char                   names[N_ENTRIES][16];
static size_t                 n_entries;

/* Its label and its UUID are its own. */
static struct srv_queue_entry *
make(const char *ranks)
{
	struct srv_queue_entry *e    = &entries[n_entries];
	char                   *name = names[n_entries];

	(void)snprintf(name, sizeof(names[0]), "%zu", n_entries++);
	*e = (struct srv_queue_entry){.label = name, .uuid = name};
	assert_int_equal(rank_set_parse(&e->ranks, ranks, NULL), 0);
	return e;
}

static struct srv_queue_entry *
add(struct srv_queue_entry *e, bool runs)
{
	assert_int_equal(srv_queue_add(&queue, e), 0);
	assert_int_equal(e->runs, runs);
	return e;
}

static void
finish(const struct srv_queue_entry *e, const struct srv_queue_entry *successor)
{
	srv_queue_remove(&queue, e);
	assert_ptr_equal(srv_queue_start_next(&queue), successor);
	assert_null(srv_queue_start_next(&queue));
}

static int
teardown(void **state)
{
	while (n_entries > 0)
		rank_set_fini(&entries[--n_entries].ranks);
	vec_fini(&queue.entries);
	return 0;
}

static void
only_creations_without_a_common_rank_run_at_once(void **state)
{
	struct srv_queue_entry *first  = add(make("0-2"), true);
	struct srv_queue_entry *second = add(make("2-3"), false);
	struct srv_queue_entry *other  = add(make("4,6"), true);

	assert_ptr_equal(srv_queue_last_waiting(&queue), second);
	finish(other, NULL);
	finish(first, second);
	assert_null(srv_queue_last_waiting(&queue));
}

static void
a_creation_on_any_ranks_runs_alone_and_is_not_overtaken(void **state)
{
	struct srv_queue_entry *first = add(make("0"), true);
	struct srv_queue_entry *any   = add(make(""), false);
	struct srv_queue_entry *last  = add(make("1"), false);

	finish(first, any);
	finish(any, last);
}

static void
a_label_or_a_uuid_is_created_once_at_a_time(void **state)
{
	struct srv_queue_entry *first = add(make("0"), true), *same = make("1"), *again = make("2");

	same->label = first->label;
	again->uuid = same->uuid;
	add(same, false);
	add(again, false);
	finish(first, same);
	finish(same, again);
}

static void
the_running_creations_are_limited(void **state)
{
	struct srv_queue_entry *late;

	for (unsigned i = 0; i < SRV_QUEUE_RUNNING_MAX; i++) {
		char rank[16];

		(void)snprintf(rank, sizeof(rank), "%u", i);
		add(make(rank), true);
	}
	late = add(make("100"), false);
	assert_null(srv_queue_start_next(&queue));
	finish(&entries[3], late);
}

static void
a_full_queue_refuses_only_what_would_wait(void **state)
{
	for (unsigned i = 0; i <= SRV_QUEUE_WAITING_MAX; i++)
		add(make("0"), i == 0);
	assert_int_equal(srv_queue_add(&queue, make("0")), -ENOBUFS);
	add(make("1"), true);
}

#define CASE(name) cmocka_unit_test_teardown(name, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(only_creations_without_a_common_rank_run_at_once),
	    CASE(a_creation_on_any_ranks_runs_alone_and_is_not_overtaken),
	    CASE(a_label_or_a_uuid_is_created_once_at_a_time),
	    CASE(the_running_creations_are_limited),
	    CASE(a_full_queue_refuses_only_what_would_wait),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
