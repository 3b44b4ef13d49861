/* When a section reads its source, and what it keeps of the results. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <semaphore.h>

#include "console/section.h"
#include "loop/job.h"

#define HOUR_MS UINT64_C(3600000)

struct source {
	struct console_section *section;
	const char             *value; /* NULL: the read fails */
	uint64_t                interval_ms;
	bool                    unchanged;
	sem_t                  *gate; /* a read waits for it */
	unsigned                reads;
	char                    request[16];
};

static struct loop *loop;

static void
read_source(void *state, struct console_read *read)
{
	struct source *s = state;

	if (s->gate != NULL)
		(void)sem_wait(s->gate);
	s->reads++;
	(void)snprintf(s->request, sizeof(s->request), "%s", read->request ?: "periodic");
	read->interval_ms = s->interval_ms;
	read->unchanged   = s->unchanged;
	if (s->value == NULL)
		strbuf_add(&read->error, "refused");
	else if (!s->unchanged)
		cli_json_string(&read->json, s->value);
}

static void
disconnect(void *state)
{
}

static void
open_section(struct source *s)
{
	const struct console_source source = {
	    .name = "test", .read = read_source, .disconnect = disconnect, .state = s};

	assert_int_equal(console_section_new(loop, &source, &s->section), 0);
}

/* Polls as if `later_ms` had passed, and waits for the read. */
static void
poll_after(struct source *s, uint64_t later_ms)
{
	console_section_poll(s->section, loop_now_ms(loop) + later_ms);
	loop_drain(loop);
}

static void
expect_status(const struct source *s, const char *part)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	struct cli_json                      j;

	cli_json_init(&j, &text);
	console_section_write_status(s->section, loop_now_ms(loop), &j);
	if (strstr(strbuf_str(&text), part) == NULL)
		fail_msg("no %s in %s", part, strbuf_str(&text));
}

static void
test_reads_only_when_polled_and_due(void **state)
{
	struct source s = {.value = "a", .interval_ms = HOUR_MS};

	open_section(&s);
	(void)loop_run_once(loop, false);
	assert_false(loop_has_jobs(loop));
	assert_null(console_section_data(s.section));
	poll_after(&s, 0);
	poll_after(&s, 0);
	assert_int_equal(s.reads, 1);
	poll_after(&s, HOUR_MS);
	assert_int_equal(s.reads, 2);
	(void)console_section_free(s.section);
}

static void
test_version_counts_changes_and_failure_keeps_data(void **state)
{
	struct source s = {.value = "a", .interval_ms = 1};

	open_section(&s);
	poll_after(&s, 1);
	poll_after(&s, 1);
	expect_status(&s, "\"version\": 1,");
	s.value = NULL;
	poll_after(&s, 1);
	expect_status(&s, "\"error\": \"refused\"");
	assert_string_equal(console_section_data(s.section), "\"a\"");
	s.value = "b";
	poll_after(&s, 1);
	s.unchanged = true;
	poll_after(&s, 1);
	expect_status(&s, "\"version\": 2,");
	expect_status(&s, "\"error\": \"\"");
	assert_string_equal(console_section_data(s.section), "\"b\"");
	(void)console_section_free(s.section);
}

static void
test_on_request_only(void **state)
{
	struct source s = {.value = "a"};

	open_section(&s);
	poll_after(&s, 0);
	poll_after(&s, HOUR_MS);
	assert_int_equal(s.reads, 1);
	assert_string_equal(s.request, "periodic");
	assert_int_equal(console_section_request(s.section, "7"), 0);
	assert_int_equal(console_section_request(s.section, "all"), 0);
	poll_after(&s, 0);
	poll_after(&s, HOUR_MS);
	assert_int_equal(s.reads, 2);
	assert_string_equal(s.request, "all");
	(void)console_section_free(s.section);
}

static void
test_hung_source_delays_no_other(void **state)
{
	sem_t         gate;
	struct source hung  = {.value = "late", .interval_ms = 1, .gate = &gate};
	struct source other = {.value = "a"};

	assert_int_equal(sem_init(&gate, 0, 0), 0);
	open_section(&hung);
	open_section(&other);
	for (int i = 0; i < 3; i++)
		console_section_poll(hung.section, loop_now_ms(loop) + HOUR_MS);
	console_section_poll(other.section, loop_now_ms(loop));
	while (console_section_data(other.section) == NULL)
		(void)loop_run_once(loop, true);
	expect_status(&hung, "\"reading\": true");
	assert_int_equal(sem_post(&gate), 0);
	loop_drain(loop);
	assert_int_equal(hung.reads, 1);
	(void)console_section_free(hung.section);
	(void)console_section_free(other.section);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_reads_only_when_polled_and_due),
	    cmocka_unit_test(test_version_counts_changes_and_failure_keeps_data),
	    cmocka_unit_test(test_on_request_only),
	    cmocka_unit_test(test_hung_source_delays_no_other),
	};
	int failed;

	if (loop_new(&loop) != 0)
		return 1;
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	(void)loop_free(loop);
	return failed;
}
