/* When a serving replica pauses for the copy of another one. tests/sim covers the whole machine. */
#include "server/db/lifecycle.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SYSTEM  7
#define SEEN_NS 100

enum { SELF = 1, ASKER, THIRD };

static const struct sys_generation original  = {.id = 10, .system_id = SYSTEM, .number = 1};
static const struct sys_generation recovered = {.id         = 20,
						.system_id  = SYSTEM,
						.number     = 2,
						.n_replaces = 1,
						.replaces   = {10},
						.seen_ns    = {SEEN_NS}};
static struct srv_life             life;

static struct srv_copy
copy_of(uint64_t host, const struct sys_generation *g)
{
	return (struct srv_copy){.host       = host,
				 .generation = *g,
				 .admin_ns   = SEEN_NS + 1,
				 .n_voters   = 3,
				 .voters     = {SELF, ASKER, THIRD}};
}

/* Runs the next poll, in which only the host of `other` answers. With NULL, no host does. */
static void
poll_with(const struct srv_copy *other)
{
	struct srv_copy        copies[2] = {copy_of(SELF, &recovered)};
	struct srv_report      reports[] = {{.address = "asker", .host = ASKER},
					    {.address = "third", .host = THIRD}};
	struct srv_poll_result result    = {
	       .reports = reports, .n_reports = 2, .copies = copies, .n_copies = 1, .has_own = true};
	struct srv_life_event event = {.type = SRV_LIFE_TIMER, .now_ms = life.wake_ms};

	if (other != NULL) {
		struct srv_report *report = &reports[other->host == ASKER ? 0 : 1];

		copies[result.n_copies++] = *other;
		report->state             = SRV_REPLICA_RUNNING;
		report->generation        = other->generation.id;
		report->copy              = &copies[1];
	}
	assert_true(srv_life_step(&life, &event).start_poll);
	event.type   = SRV_LIFE_POLLED;
	event.result = &result;
	(void)srv_life_step(&life, &event);
}

static enum srv_life_state
state_after_request(const struct sys_generation *g, uint64_t admin_ns)
{
	const struct srv_life_asker asker = {.address    = "asker",
					     .host       = ASKER,
					     .generation = g,
					     .admin_ns   = admin_ns,
					     .has_data   = true};

	(void)srv_life_step(&life, &(struct srv_life_event){.type   = SRV_LIFE_ASKED,
							    .now_ms = life.polled_ms,
							    .asker  = &asker});
	return life.state;
}

static int
serve_alone(void **state)
{
	life = (struct srv_life){.state = SRV_LIFE_COMPARING, .generation = recovered};
	poll_with(NULL);
	assert_int_equal(life.state, SRV_LIFE_SERVING);
	return 0;
}

static void
a_conflicting_copy_pauses_the_service_each_time_that_it_returns(void **state)
{
	const struct srv_copy conflicting = copy_of(ASKER, &original);

	for (int i = 0; i < 2; i++) {
		assert_int_equal(state_after_request(&original, SEEN_NS + 1), SRV_LIFE_COMPARING);
		poll_with(&conflicting);
		assert_int_equal(life.state, SRV_LIFE_FENCED);
		poll_with(NULL);
		assert_int_equal(life.state, SRV_LIFE_SERVING);
	}
}

static void
an_asker_that_no_poll_reaches_pauses_it_once(void **state)
{
	assert_int_equal(state_after_request(&original, SEEN_NS + 1), SRV_LIFE_COMPARING);
	poll_with(NULL);
	assert_int_equal(state_after_request(&original, SEEN_NS + 1), SRV_LIFE_SERVING);
}

static void
a_copy_that_was_found_superseded_does_not_pause_it(void **state)
{
	struct srv_copy superseded = copy_of(ASKER, &original);

	superseded.is_superseded = true;
	poll_with(&superseded);
	assert_int_equal(state_after_request(&original, SEEN_NS + 1), SRV_LIFE_SERVING);
}

static void
a_copy_without_a_conflict_does_not_pause_it(void **state)
{
	const struct sys_generation foreign = {.id = 30, .system_id = SYSTEM + 1};

	assert_int_equal(state_after_request(&original, SEEN_NS), SRV_LIFE_SERVING);
	assert_int_equal(state_after_request(&recovered, SEEN_NS + 1), SRV_LIFE_SERVING);
	assert_int_equal(state_after_request(&foreign, SEEN_NS + 1), SRV_LIFE_SERVING);
}

static void
a_majority_does_not_pause(void **state)
{
	const struct srv_copy follower = copy_of(THIRD, &recovered);

	poll_with(&follower);
	assert_int_equal(state_after_request(&original, SEEN_NS + 1), SRV_LIFE_SERVING);
}

#define CASE(name) cmocka_unit_test_setup(name, serve_alone)

/* The first host of the list was formatted, has a rank, and sees only blank replicas. */
static enum srv_life_state
state_after_format(bool was_replaced)
{
	struct srv_report reports[] = {
	    {.address = "asker", .host = ASKER, .state = SRV_REPLICA_BLANK},
	    {.address = "third", .host = THIRD, .state = SRV_REPLICA_BLANK}};
	struct srv_poll_result result = {.reports = reports, .n_reports = 2};
	struct srv_life_event  event  = {.type = SRV_LIFE_TIMER,
					 .host = {.address      = "self",
						  .is_bootstrap = true,
						  .has_rank     = true,
						  .was_replaced = was_replaced}};

	life = (struct srv_life){.state = SRV_LIFE_BLANK,
				 .view  = {.found = SYS_DB_NOTHING, .is_fresh = true}};
	assert_true(srv_life_step(&life, &event).start_poll);
	event.type   = SRV_LIFE_POLLED;
	event.result = &result;
	(void)srv_life_step(&life, &event);
	return life.state;
}

static void
a_replaced_rank_begins_no_database(void **state)
{
	assert_int_equal(state_after_format(false), SRV_LIFE_BOOTSTRAPPING);
	assert_int_equal(state_after_format(true), SRV_LIFE_BLANK);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(a_conflicting_copy_pauses_the_service_each_time_that_it_returns),
	    CASE(an_asker_that_no_poll_reaches_pauses_it_once),
	    CASE(a_copy_that_was_found_superseded_does_not_pause_it),
	    CASE(a_copy_without_a_conflict_does_not_pause_it),
	    CASE(a_majority_does_not_pause),
	    CASE(a_replaced_rank_begins_no_database),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
