/* Which engine programs are accepted, judged by the strings in their files. */
#include "harness/engine_version.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/engine_mark.h"
#include "common/str.h"

#define LINE       "|DAOS I/O Engine (v%s) process %u started|"
#define EVENTS_2_6 "|swim_rank_dead|"
#define EVENTS_2_8 "|engine_self_terminated|swim_rank_dead|"

/* A bar in the contents stands for a NUL byte. */
static enum har_engine_version
judge(const char *contents, struct fault *f)
{
	FILE                   *file = tmpfile();
	char                    path[64];
	enum har_engine_version verdict;

	assert_non_null(file);
	for (const char *c = contents; *c != '\0'; c++)
		assert_int_not_equal(fputc(*c == '|' ? '\0' : *c, file), EOF);
	assert_int_equal(fflush(file), 0);
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
	verdict = har_engine_version_of_file(path, f);
	assert_int_equal(fclose(file), 0);
	return verdict;
}

static void
programs_are_judged_by_their_strings(void **state)
{
	static const struct {
		const char             *contents;
		enum har_engine_version verdict;
		const char             *text;
	} rows[] = {
	    {"|2.8.0" LINE EVENTS_2_8, HAR_ENGINE_VERSION_SUPPORTED, ""},
	    {LINE "2.8.13|10.0.0.1|1.5|libfoo-1.2.3|2.8.13|", HAR_ENGINE_VERSION_SUPPORTED, ""},
	    {ENGINE_MARK LINE "0.1.0|", HAR_ENGINE_VERSION_SUPPORTED, ""},
	    {"|2.6.5|other|" LINE EVENTS_2_6, HAR_ENGINE_VERSION_REFUSED, "is DAOS 2.6.5,"},
	    {LINE "2.7.101|", HAR_ENGINE_VERSION_REFUSED, "is DAOS 2.7.101,"},
	    {LINE "2.9.100|", HAR_ENGINE_VERSION_REFUSED, "could reintegrate no rank"},
	    {LINE "2.10.0|", HAR_ENGINE_VERSION_REFUSED, "is DAOS 2.10.0,"},
	    {LINE "3.0.0|", HAR_ENGINE_VERSION_REFUSED, "is DAOS 3.0.0,"},
	    {LINE "daos-2.6.5" EVENTS_2_6, HAR_ENGINE_VERSION_REFUSED, "older than 2.8"},
	    {LINE "2.6.5|1.2.11" EVENTS_2_6, HAR_ENGINE_VERSION_REFUSED, "older than 2.8"},
	    {LINE "1.2.11|2.8.0" EVENTS_2_8, HAR_ENGINE_VERSION_UNKNOWN, "cannot be determined"},
	    {LINE "2.6.5", HAR_ENGINE_VERSION_UNKNOWN, "cannot be determined"},
	    {"|2.6.5|another program", HAR_ENGINE_VERSION_UNKNOWN, "cannot be determined"},
	    {"#!/bin/sh\nexec /opt/2.6.5/daos_engine\n", HAR_ENGINE_VERSION_UNKNOWN, "cannot be"},
	    {"", HAR_ENGINE_VERSION_UNKNOWN, "cannot be determined"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct fault f = FAULT_INIT;

		assert_int_equal(judge(rows[i].contents, &f), rows[i].verdict);
		assert_int_equal(f.set, rows[i].verdict != HAR_ENGINE_VERSION_SUPPORTED);
		assert_non_null(strstr(f.description, rows[i].text));
	}
}

static void
without_a_process_the_started_program_decides(void **state)
{
	_cleanup_(freep) char *engine = str_format("%s/daos_engine", getenv("BIN_DIR"));
	struct fault           f      = FAULT_INIT;

	assert_int_equal(har_engine_version_of_process(0, engine, &f),
			 HAR_ENGINE_VERSION_SUPPORTED);
	assert_int_equal(har_engine_version_of_process(0, "/nonexistent", &f),
			 HAR_ENGINE_VERSION_UNKNOWN);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(programs_are_judged_by_their_strings),
	    cmocka_unit_test(without_a_process_the_started_program_decides),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
