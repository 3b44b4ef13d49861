/* Which serial numbers show a shared drive, and how health reports one. */
#include "health/shared_drives.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "common/str.h"
#include "health/health.h"

#define REAL    "INTEL SSDPF2KX076TZ"
#define VIRTUAL "QEMU NVMe Ctrl"

static const char *const serials[] = {"A", "B", "C", "D", "E"};
static const char *const slots[]   = {"0000:01:00.0", "0000:02:00.0", "0000:03:00.0"};

/* A word is a host, and a letter the serial number in its next slot; '-' is none. */
static void
assert_shared(const char *model, const char *hosts, const char *want)
{
	struct health_drives drives = {0};
	struct strbuf        got    = STRBUF_INIT;
	uint32_t             host = 0, slot = 0;

	for (const char *c = hosts; *c != '\0'; c++) {
		struct health_drive drive = {.model = model, .host = host};

		if (*c == ' ') {
			host++;
			slot = 0;
			continue;
		}
		drive.serial = *c == '-' ? "  " : serials[*c - 'A'];
		drive.slot   = slots[slot++];
		/* twice, as for a drive with two namespaces */
		assert_int_equal(vec_push(&drives.list, drive), 0);
		assert_int_equal(vec_push(&drives.list, drive), 0);
	}
	assert_int_equal(health_keep_shared_drives(&drives), 0);
	vec_foreach (&drives.list, drive)
		strbuf_addf(&got, "%s%u", drive->serial, drive->host);
	assert_string_equal(strbuf_str(&got), want);
	strbuf_fini(&got);
	vec_fini(&drives.list);
}

static void
a_number_on_two_hosts_is_a_shared_drive(void **state)
{
	assert_shared(REAL, "", "");
	assert_shared(REAL, "AB CD", "");
	assert_shared(REAL, "A A", "A0A1");
	assert_shared(REAL, "AB C DA", "A0A2");
	assert_shared(REAL, "AB BA CD CD", "A0A1B0B1C2C3D2D3");
}

static void
numbers_that_virtual_drives_have_in_common_do_not_count(void **state)
{
	assert_shared(REAL, "- -", "");
	assert_shared(REAL, "AA AA", "");
	assert_shared(REAL, "A AA", "");
	assert_shared(REAL, "A A A", "");
	assert_shared(REAL, "AB AB ABC", "");
	assert_shared(VIRTUAL, "A A", "");
	assert_shared(VIRTUAL, "AB ABC", "");
}

static void
unique_numbers_beside_it_show_that_a_number_is_real(void **state)
{
	assert_shared(VIRTUAL, "AB AC", "A0A1");
	assert_shared(REAL, "AB AC DA", "A0A1A2");
}

static void
two_models_may_have_one_number(void **state)
{
	struct health_drive  v[]    = {{REAL, "A", slots[0], 0, 0}, {"other", "A", slots[0], 1, 1}};
	struct health_drives drives = {.list = {v, 2, 2}};

	assert_int_equal(health_keep_shared_drives(&drives), 0);
	assert_int_equal(drives.list.n, 0);
}

static void
each_drive_is_one_warning_with_its_hosts_and_slots(void **state)
{
	Health__SystemFacts  facts       = HEALTH__SYSTEM_FACTS__INIT;
	Health__Host         hosts[]     = {HEALTH__HOST__INIT, HEALTH__HOST__INIT};
	Health__Host        *host_list[] = {&hosts[0], &hosts[1]};
	Health__Drive        drives[4], *drive_list[4];
	struct health_report report;
	struct strbuf        got = STRBUF_INIT;

	hosts[0].address = TEXT("node1:10001");
	hosts[1].address = TEXT("node2:10001");
	hosts[0].role    = HEALTH__HOST__ROLE__VOTER;
	for (uint32_t i = 0; i < 4; i++) {
		health__drive__init(drive_list[i] = &drives[i]);
		drives[i].rank = drives[i].host = i % 2;
		drives[i].serial                = TEXT(serials[i / 2]);
		drives[i].slot                  = TEXT(slots[i % 3]);
	}
	facts.has_database    = true;
	facts.hosts           = host_list;
	facts.n_hosts         = 2;
	facts.shared_drives   = drive_list;
	facts.n_shared_drives = 4;
	assert_int_equal(health_evaluate(&facts, &report), 0);
	vec_foreach (&report.problems, p)
		if (str_eq(p->id, "DEVICE_SHARED") && p->severity == HEALTH_WARN)
			strbuf_addf(&got, "%s %s%s\n", p->hosts, p->ranks,
				    strstr(p->summary, " serial"));
	assert_string_equal(
	    strbuf_str(&got),
	    "node[1-2]:10001 0-1 serial number A: rank 0 at 0000:01:00.0, rank 1 at 0000:02:00.0\n"
	    "node[1-2]:10001 0-1 serial number B: rank 0 at 0000:03:00.0, rank 1 at "
	    "0000:01:00.0\n");
	strbuf_fini(&got);
	health_report_fini(&report);
	drives[3].host = 2;
	assert_int_equal(health_evaluate(&facts, &report), -EBADMSG);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_number_on_two_hosts_is_a_shared_drive),
	    cmocka_unit_test(numbers_that_virtual_drives_have_in_common_do_not_count),
	    cmocka_unit_test(unique_numbers_beside_it_show_that_a_number_is_real),
	    cmocka_unit_test(two_models_may_have_one_number),
	    cmocka_unit_test(each_drive_is_one_warning_with_its_hosts_and_slots),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
