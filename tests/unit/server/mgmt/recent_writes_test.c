/* Recent writes are read from a segment with the metric paths of upstream's engine. */
#include "server/mgmt/recent_writes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>

#include <cmocka.h>

#include "telemetry/telemetry.h"

#define TANK "0f6d2c1e-0000-4000-8000-000000000001"
#define POND "0f6d2c1e-0000-4000-8000-000000000002"
#define IDLE "0f6d2c1e-0000-4000-8000-000000000003"

struct metric {
	const char  *path;
	enum tm_type type;
	uint64_t     value;
};

static int
read_segment(const struct metric *rows, size_t n, struct srv_recent_writes *ret)
{
	unsigned          instance = 1000000 + (unsigned)getpid(); /* no engine has it */
	struct tm_writer *writer;
	struct tm_reader *reader;
	int               r;

	assert_int_equal(tm_writer_new(instance, tm_segment_bytes(2), &writer, NULL), 0);
	for (size_t i = 0; i < n; i++) {
		struct tm_metric *m;

		assert_int_equal(tm_add(writer, rows[i].type, "", NULL, &m, "%s", rows[i].path), 0);
		if (rows[i].type == TM_COUNTER)
			tm_counter_set(m, rows[i].value);
		else
			tm_set(m, rows[i].value);
	}
	assert_int_equal(tm_reader_open(instance, &reader, NULL), 0);
	r = srv_recent_writes_read(reader, ret);
	tm_reader_free(reader);
	tm_writer_free(writer);
	return r;
}

static void
sums_the_targets_of_each_pool(void **state)
{
	static const struct metric rows[] = {
	    {"io/dtx/committable/tgt_0", TM_STATS_GAUGE, 3},
	    {"io/dtx/committable/tgt_1", TM_STATS_GAUGE, 4},
	    {"io/dtx/committed/tgt_0", TM_STATS_GAUGE, 100},
	    {"pool/" TANK "/EC_update/partial/tgt_0", TM_COUNTER, 10},
	    {"pool/" TANK "/EC_update/partial/tgt_1", TM_COUNTER, 5},
	    {"pool/" TANK "/EC_update/full_stripe/tgt_0", TM_COUNTER, 100},
	    {"pool/" IDLE "/EC_update/partial/tgt_0", TM_COUNTER, 0},
	    {"pool/" POND "/EC_update/partial/tgt_1", TM_COUNTER, 1},
	    {"pool/other/EC_update/partial/tgt_0", TM_COUNTER, 100},
	    {"pool/total", TM_COUNTER, 100},
	};
	struct srv_recent_writes   writes = {0};
	const Admin__RecentWrites *msg;

	assert_int_equal(read_segment(rows, ARRAY_SIZE(rows), &writes), 0);
	msg = srv_recent_writes_message(&writes);
	assert_non_null(msg);
	assert_int_equal(msg->uncommitted, 7);
	assert_int_equal(msg->n_partial_updates, 2);
	assert_string_equal(msg->partial_updates[0]->pool, TANK);
	assert_int_equal(msg->partial_updates[0]->count, 15);
	assert_string_equal(msg->partial_updates[1]->pool, POND);
	assert_int_equal(msg->partial_updates[1]->count, 1);
	srv_recent_writes_fini(&writes);
}

static void
an_idle_engine_has_no_writes(void **state)
{
	static const struct metric rows[] = {{"io/dtx/committable/tgt_0", TM_STATS_GAUGE, 0}};
	struct srv_recent_writes   writes = {0};

	assert_int_equal(read_segment(rows, ARRAY_SIZE(rows), &writes), 0);
	assert_int_equal(writes.uncommitted, 0);
	assert_int_equal(writes.pools.n, 0);
	srv_recent_writes_fini(&writes);
}

static void
an_engine_without_the_gauge_is_not_called_idle(void **state)
{
	static const struct metric rows[] = {
	    {"pool/" TANK "/EC_update/partial/tgt_0", TM_COUNTER, 10},
	};
	struct srv_recent_writes writes = {0};

	assert_int_equal(read_segment(rows, ARRAY_SIZE(rows), &writes), -ENODATA);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(sums_the_targets_of_each_pool),
	    cmocka_unit_test(an_idle_engine_has_no_writes),
	    cmocka_unit_test(an_engine_without_the_gauge_is_not_called_idle),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
