/* The texts of an event are bounded and valid. */
#include "server/eventlog/record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "common/escape.h"

static void
test_the_largest_event_fits_a_slot(void **state)
{
	struct strbuf text  = STRBUF_INIT;
	struct strbuf ranks = STRBUF_INIT;
	Admin__Event  in    = ADMIN__EVENT__INIT;
	Admin__Event *e;

	for (unsigned i = 0; i < 1000; i++) {
		strbuf_add(&text, "\xe2\x82\xac");
		strbuf_addf(&ranks, "%s%u", i > 0 ? "," : "", 1000 + 2 * i);
	}
	in.kind = in.id = in.message = in.host = in.address = in.pool_uuid = text.s;
	in.pool_label = in.caller = in.role = in.error = text.s;

	in.ranks   = ranks.s;
	in.time_ms = in.count = UINT64_MAX;
	e                     = srv_record_new(&in);
	e->seq = e->ordinal = e->generation_ns = e->term = UINT64_MAX;
	assert_in_range(admin__event__get_packed_size(e), 900, SRV_RECORD_MAX_BYTES);
	assert_true(escape_fits_json(e->message, strlen(e->message)));
	assert_true(str_ends(e->message, "\xe2\x82\xac..."));
	assert_true(str_ends(e->ranks, ",..."));
	assert_int_equal(strlen(e->ranks) % 5, 3); /* no rank is cut */
	(void)srv_record_free(e);
	strbuf_fini(&text);
	strbuf_fini(&ranks);
}

static void
test_a_ras_event_keeps_its_details(void **state)
{
	struct srv_event ras = {.id       = 1000,
				.severity = 9,
				.msg      = "bad \xff\xe2\x82",
				.str_info = "why",
				.hw_id    = "0000:01:00.0",
				.rank     = 3};
	Admin__Event    *e   = srv_record_from_ras(&ras, NULL);

	assert_string_equal(e->id, "unknown_ras_event");
	assert_string_equal(e->message, "bad ???: why hwid=0000:01:00.0");
	assert_string_equal(e->ranks, "3");
	assert_int_equal(e->severity, SRV_SEV_NOTICE);
	(void)srv_record_free(e);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_the_largest_event_fits_a_slot),
	    cmocka_unit_test(test_a_ras_event_keeps_its_details),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
