/* The history file: eviction, damage, and how one replica follows another. */
#include "server/eventlog/store.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "common/fs.h"

#define SYSTEM_ID   7
#define RINGS_BYTES ((off_t)(1 + SRV_PROTECTED_SLOTS + SRV_OTHER_SLOTS) * SRV_SLOT_BYTES)

static char                    dir[256];
static char                    paths[2][300];
static struct srv_store       *stores[2];
static uint64_t                next_uid;
static struct srv_store_report report;

static void
reopen(size_t i, uint64_t system_id)
{
	stores[i] = srv_store_free(stores[i]);
	assert_int_equal(srv_store_open(paths[i], system_id, &stores[i], &report), 0);
}

static int
setup(void **state)
{
	(void)snprintf(dir, sizeof(dir), "%s/eventlog.XXXXXX", getenv("TMPDIR") ?: "/tmp");
	assert_non_null(mkdtemp(dir));
	for (size_t i = 0; i < ARRAY_SIZE(stores); i++) {
		(void)snprintf(paths[i], sizeof(paths[i]), "%s/%zu", dir, i);
		reopen(i, SYSTEM_ID);
	}
	next_uid = 1;
	return 0;
}

static int
teardown(void **state)
{
	for (size_t i = 0; i < ARRAY_SIZE(stores); i++)
		stores[i] = srv_store_free(stores[i]);
	return fs_remove_tree(dir);
}

static int
try_append_about(size_t i, const char *kind, const char *pool, bool is_protected, uint64_t term)
{
	Admin__Event      e     = ADMIN__EVENT__INIT;
	Admin__Event     *list  = &e;
	Admin__EventBatch batch = ADMIN__EVENT_BATCH__INIT;

	e.uid          = next_uid++;
	e.time_ms      = e.uid * 1000;
	e.kind         = srv_record_text(kind);
	e.pool_label   = srv_record_text(pool);
	e.is_protected = is_protected;
	batch.events   = &list;
	batch.n_events = 1;
	return srv_store_append(stores[i], &batch, (struct srv_epoch){.term = term});
}

/* Routine traffic, which no archive keeps. */
static int
try_append(size_t i, bool is_protected, uint64_t term)
{
	return try_append_about(i, is_protected ? SRV_KIND_ADMIN : SRV_KIND_RAS, "job",
				is_protected, term);
}

static void
append_lasting(size_t i, size_t n, bool is_protected)
{
	const char *kind = is_protected ? SRV_KIND_ADMIN : SRV_KIND_SYSTEM;

	while (n-- > 0)
		assert_int_equal(try_append_about(i, kind, "", is_protected, 1), 0);
}

static void
append(size_t i, size_t n, bool is_protected, uint64_t term)
{
	while (n-- > 0)
		assert_int_equal(try_append(i, is_protected, term), 0);
}

/* The uids of a store, as ranges. */
static void
assert_uids(size_t i, const char *expected)
{
	struct strbuf text     = STRBUF_INIT;
	uint64_t      first    = 1;
	uint64_t      previous = UINT64_MAX - 1;
	bool          complete = false;

	while (!complete) {
		Admin__EventBatch *b = srv_batch_new();

		assert_int_equal(srv_store_page(stores[i], first, UINT64_MAX, true, SIZE_MAX, b),
				 0);
		for (size_t k = 0; k < b->n_events; k++) {
			if (b->events[k]->uid != previous + 1 && text.len > 0)
				strbuf_addf(&text, "%zu,", (size_t)previous);
			if (b->events[k]->uid != previous + 1)
				strbuf_addf(&text, "%zu-", (size_t)b->events[k]->uid);
			previous = b->events[k]->uid;
			first    = b->events[k]->seq + 1;
		}
		complete = b->complete;
		(void)srv_batch_free(b);
	}
	if (text.len > 0)
		strbuf_addf(&text, "%zu", (size_t)previous);
	assert_string_equal(strbuf_str(&text), expected);
	strbuf_fini(&text);
}

/* Store 1 follows store 0, as a follower follows the leader of that term. */
static void
replicate(uint64_t term)
{
	struct srv_store_state state    = srv_store_state(stores[1]);
	struct srv_position    next     = state.has_holes ? (struct srv_position){0} : state.last;
	bool                   complete = false;

	while (!complete) {
		Admin__EventBatch *b = srv_batch_new();

		assert_int_equal(srv_store_export(stores[0], next, b), 0);
		assert_int_equal(srv_store_merge(stores[1], b, (struct srv_epoch){.term = term}),
				 0);
		if (b->n_events > 0)
			next = (struct srv_position){b->events[b->n_events - 1]->seq,
						     b->events[b->n_events - 1]->uid};
		complete = b->complete;
		(void)srv_batch_free(b);
	}
}

static void
damage(size_t i, size_t slot)
{
	_cleanup_(closep) int fd = open(paths[i], O_WRONLY | O_CLOEXEC);

	assert_int_equal(pwrite(fd, "\xff", 1, (off_t)(slot * SRV_SLOT_BYTES + 9)), 1);
}

static void
test_other_events_never_evict_protected_ones(void **state)
{
	append(0, 3, true, 1);
	append(0, SRV_OTHER_SLOTS + 10, false, 1);
	assert_uids(0, "1-3,14-4109");
	append(0, SRV_PROTECTED_SLOTS - 1, true, 1);
	reopen(0, SYSTEM_ID);
	assert_false(srv_store_state(stores[0]).has_holes);
	replicate(1);
	assert_uids(1, "3-3,14-6156");
	assert_false(srv_store_state(stores[1]).has_holes);
}

static void
test_a_repeated_event_is_stored_once(void **state)
{
	append(0, 2, true, 1);
	reopen(0, SYSTEM_ID);
	next_uid = 2;
	append(0, 2, true, 2);
	assert_uids(0, "1-3");
	assert_int_equal(srv_store_state(stores[0]).last.seq, 3);
}

static void
test_the_tail_of_a_deposed_leader_is_replaced(void **state)
{
	struct srv_store_state old;
	struct srv_store_state new;

	append(0, 70, false, 1);
	replicate(1);
	assert_int_equal(srv_store_commit(stores[1], 70), 0);
	append(1, 5, true, 1);
	append(0, 2, false, 2);
	old = srv_store_state(stores[1]);
	new = srv_store_state(stores[0]);
	assert_true(srv_store_compare(&new, &old, 0) > 0);
	replicate(2);
	reopen(1, SYSTEM_ID);
	assert_uids(1, "1-70,76-77");
	assert_int_equal(srv_store_state(stores[1]).commit, 70);
	assert_true(srv_store_contradicts(stores[1], (struct srv_position){71, 71}));
}

static void
test_a_late_batch_undoes_nothing(void **state)
{
	Admin__EventBatch *late = srv_batch_new();

	append(0, 2, true, 1);
	assert_int_equal(srv_store_export(stores[0], (struct srv_position){0}, late), 0);
	append(0, 2, true, 1);
	replicate(1);
	assert_int_equal(srv_store_merge(stores[1], late, (struct srv_epoch){.term = 1}), 0);
	assert_uids(1, "1-4");

	late->after = 1;
	assert_int_equal(srv_store_merge(stores[1], late, (struct srv_epoch){0}), -EPROTO);
	assert_int_equal(truncate(paths[1], SRV_SLOT_BYTES), 0);
	assert_int_equal(try_append(1, true, 1), -ESTALE);
	reopen(1, SYSTEM_ID);
	(void)srv_batch_free(late);
	late = srv_batch_new();
	assert_int_equal(srv_store_export(stores[0], (struct srv_position){2, 2}, late), 0);
	assert_int_equal(srv_store_merge(stores[1], late, (struct srv_epoch){0}), -ESRCH);
	(void)srv_batch_free(late);
}

static void
test_damage_costs_one_event_until_it_is_sent_again(void **state)
{
	append(0, 5, true, 1);
	replicate(1);
	damage(1, 0);
	damage(1, 3);
	reopen(1, SYSTEM_ID);
	assert_int_equal(report.damaged, 1);
	assert_uids(1, "1-2,4-5");
	replicate(2);
	assert_uids(1, "1-5");

	assert_int_equal(srv_store_commit(stores[1], 5), 0);
	damage(0, 2);
	damage(1, 4);
	reopen(1, SYSTEM_ID);
	replicate(3);
	assert_uids(0, "1-1,3-5");
	assert_uids(1, "1-5");
}

static void
test_the_history_of_another_system_is_set_aside(void **state)
{
	char aside[320];

	append(0, 2, true, 1);
	append(1, 2, true, 1);
	reopen(0, SYSTEM_ID + 1);
	(void)snprintf(aside, sizeof(aside), "%s" SRV_STORE_ASIDE, paths[0]);
	assert_true(report.set_aside && fs_exists(aside));
	assert_uids(0, "");
	damage(1, 0);
	reopen(1, SYSTEM_ID + 1);
	assert_uids(1, "");
}

static void
test_the_history_stays_when_its_system_gets_an_identity(void **state)
{
	reopen(0, 0);
	append(0, 2, true, 1);
	reopen(0, SYSTEM_ID);
	assert_false(report.set_aside);
	assert_int_equal(srv_store_state(stores[0]).last.seq, 2);
}

static void
assert_beginning(size_t i, uint64_t seq)
{
	struct srv_beginning b =
	    srv_store_beginning(stores[i], srv_store_state(stores[i]).last.seq);

	assert_int_equal(b.seq, seq);
	assert_int_equal(b.time_ms, seq * 1000);
}

static void
test_changes_of_the_system_outlast_pool_traffic(void **state)
{
	const char *kept = "1-2,4-4,6-2053,2055-6150";

	assert_beginning(0, 0);
	append_lasting(0, 2, true);
	append(0, 1, true, 1);
	append_lasting(0, 1, false);
	assert_beginning(0, 1);
	replicate(1);
	append(0, SRV_PROTECTED_SLOTS + 1, true, 1);
	assert_beginning(0, 6);
	append(0, SRV_OTHER_SLOTS + 1, false, 1);
	reopen(0, SYSTEM_ID);
	assert_int_equal(report.damaged, 0);
	assert_false(srv_store_state(stores[0]).has_holes);
	assert_uids(0, kept);
	assert_beginning(0, 2055);

	replicate(1); /* it evicts them itself */
	assert_uids(1, kept);
	assert_int_equal(unlink(paths[1]), 0);
	reopen(1, SYSTEM_ID);
	replicate(1); /* it never had them */
	assert_false(srv_store_state(stores[1]).has_holes);
	assert_uids(1, kept);
}

static void
test_a_full_archive_drops_its_oldest_event(void **state)
{
	append_lasting(0, SRV_PROTECTED_SLOTS + SRV_PROTECTED_ARCHIVE_SLOTS + 3, true);
	assert_uids(0, "4-4099");
	replicate(1);
	assert_uids(1, "4-4099");
}

/* A release without archives neither reads nor writes their slots and their field of a batch. */
static void
test_a_replica_gets_the_archive_after_its_upgrade(void **state)
{
	Admin__EventBatch *b = srv_batch_new();

	append_lasting(0, 1, true);
	append(0, SRV_PROTECTED_SLOTS, true, 1);
	replicate(1);
	assert_int_equal(truncate(paths[1], RINGS_BYTES), 0);
	reopen(1, SYSTEM_ID);
	assert_false(srv_store_state(stores[1]).has_holes);
	assert_uids(1, "2-2049");

	assert_int_equal(srv_store_export(stores[0], srv_store_state(stores[1]).last, b), 0);
	assert_int_equal(srv_store_export_earlier(stores[0], b), 0);
	assert_int_equal(b->n_events, 0);
	assert_int_equal(srv_store_merge(stores[1], b, (struct srv_epoch){.term = 1}), 0);
	assert_uids(1, "1-2049");
	(void)srv_batch_free(b);
}

static void
test_a_leader_without_an_archive_leaves_that_of_a_follower(void **state)
{
	append_lasting(0, 1, true);
	append(0, SRV_PROTECTED_SLOTS, true, 1);
	replicate(1);
	assert_int_equal(truncate(paths[0], RINGS_BYTES), 0);
	reopen(0, SYSTEM_ID);
	append(0, 1, true, 2);
	damage(1, 5); /* so it is compared from the start */
	reopen(1, SYSTEM_ID);
	assert_int_equal(srv_store_commit(stores[1], 2049), 0);
	replicate(2);
	assert_uids(1, "1-1,3-2050");
}

static void
test_a_history_that_is_replaced_loses_its_archive(void **state)
{
	append_lasting(1, 2, true);
	append(1, SRV_PROTECTED_SLOTS, true, 1);
	append(0, 1, false, 2);
	replicate(2);
	assert_uids(1, "2051-2051");
}

/* The fixture has the slots that are in use: the header, and one of each ring and archive. */
static void
test_a_stored_archive_is_read(void **state)
{
	static const off_t     slots[] = {0, 1, 2049, 6145, 8193};
	_cleanup_(freep) char *path = fs_join(getenv("TEST_DATA_DIR"), "../stored/event-archives");
	_cleanup_(closep) int  from = open(path, O_RDONLY | O_CLOEXEC);
	_cleanup_(closep) int  to   = open(paths[0], O_WRONLY | O_TRUNC | O_CLOEXEC);
	uint8_t                slot[SRV_SLOT_BYTES];

	for (size_t i = 0; i < ARRAY_SIZE(slots); i++) {
		assert_int_equal(read(from, slot, sizeof(slot)), sizeof(slot));
		assert_int_equal(pwrite(to, slot, sizeof(slot), slots[i] * SRV_SLOT_BYTES),
				 sizeof(slot));
	}
	reopen(0, SYSTEM_ID);
	assert_false(report.set_aside);
	assert_int_equal(report.damaged, 0);
	assert_uids(0, "1-2,2050-2050,6146-6146");
}

int
main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)
	const struct CMUnitTest tests[] = {
	    TEST(test_other_events_never_evict_protected_ones),
	    TEST(test_changes_of_the_system_outlast_pool_traffic),
	    TEST(test_a_full_archive_drops_its_oldest_event),
	    TEST(test_a_replica_gets_the_archive_after_its_upgrade),
	    TEST(test_a_leader_without_an_archive_leaves_that_of_a_follower),
	    TEST(test_a_history_that_is_replaced_loses_its_archive),
	    TEST(test_a_stored_archive_is_read),
	    TEST(test_a_repeated_event_is_stored_once),
	    TEST(test_the_tail_of_a_deposed_leader_is_replaced),
	    TEST(test_a_late_batch_undoes_nothing),
	    TEST(test_damage_costs_one_event_until_it_is_sent_again),
	    TEST(test_the_history_of_another_system_is_set_aside),
	    TEST(test_the_history_stays_when_its_system_gets_an_identity),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
