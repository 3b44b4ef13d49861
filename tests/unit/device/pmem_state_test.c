/* What the regions of persistent memory allow. */
#include "fixture.h"

#include "device/pmem_state.h"

#define GOOD .interleaved = true, .healthy = true, .persistent = true
#define SIZE (100 * GIB)

static void
states_follow_from_regions(void **state)
{
	static const struct {
		struct pmem_region regions[2];
		size_t             n;
		int64_t            state;
		int64_t            socket; /* -1: none */
		const char        *says;   /* NULL: nothing to be changed first */
	} rows[] = {
	    {{{{0}}}, 0, PBIN_SCM_NO_REGIONS, -1, NULL},
	    {{{GOOD, .size = SIZE, .available = SIZE}}, 1, PBIN_SCM_FREE_CAPACITY, 0, NULL},
	    {{{GOOD, .socket = 1, .size = SIZE}}, 1, PBIN_SCM_NO_FREE_CAPACITY, 1, NULL},
	    {{{GOOD, .size = SIZE}, {GOOD, .socket = 1, .size = SIZE, .available = SIZE}},
	     2,
	     PBIN_SCM_FREE_CAPACITY,
	     -1,
	     NULL},
	    {{{GOOD, .size = SIZE, .available = SIZE},
	      {GOOD, .socket = 1, .size = SIZE, .available = SIZE / 2}},
	     2,
	     PBIN_SCM_PARTIAL_FREE_CAPACITY,
	     1,
	     "partial capacity"},
	    {{{.persistent = true, .healthy = true, .size = SIZE}},
	     1,
	     PBIN_SCM_NOT_INTERLEAVED,
	     0,
	     "non-interleaved"},
	    {{{.persistent = true, .interleaved = true, .size = SIZE}},
	     1,
	     PBIN_SCM_NOT_HEALTHY,
	     0,
	     "unhealthy"},
	    {{{.interleaved = true, .healthy = true, .size = SIZE}},
	     1,
	     PBIN_SCM_UNKNOWN_MODE,
	     0,
	     "unsupported persistent memory type"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct pbin_scm_socket s = dev_pmem_state(rows[i].regions, rows[i].n);
		struct fault           f = FAULT_INIT;
		int                    r = dev_pmem_state_check(&s, &f);

		assert_int_equal(s.state, rows[i].state);
		assert_int_equal(s.socket_id.set ? s.socket_id.value : -1, rows[i].socket);
		assert_int_equal(r < 0, rows[i].says != NULL);
		assert_int_equal(f.code, rows[i].says ? 212 : 0);
		assert_non_null(strstr(f.description, rows[i].says ? rows[i].says : ""));
	}
}

static void
namespaces_share_a_region_in_whole_pages(void **state)
{
	static const struct {
		uint64_t size, align;
		unsigned ways, count;
		uint64_t each;
	} rows[] = {{100 * MIB, 0, 1, 1, 100 * MIB},
		    {100 * MIB + 5, 0, 1, 3, 32 * MIB},
		    {MIB, 0, 1, 1, 0},
		    {512 * MIB, 16 * MIB, 1, 3, 160 * MIB},
		    {1000 * MIB, 16 * MIB, 6, 3, 288 * MIB}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct pmem_region r = {GOOD, .size = rows[i].size, .available = rows[i].size,
					.align = rows[i].align, .ways = rows[i].ways};

		assert_int_equal(dev_pmem_namespace_size(&r, rows[i].count), rows[i].each);
		r.available -= rows[i].each * rows[i].count; /* the remainder stays unused */
		assert_int_equal(dev_pmem_state(&r, 1).state, PBIN_SCM_NO_FREE_CAPACITY);
		assert_int_equal(dev_pmem_namespace_size(&r, 1), 0);
	}
}

static void
a_prepare_is_verified(void **state)
{
	struct pbin_scm_socket full = {.state = PBIN_SCM_NO_FREE_CAPACITY};
	struct pbin_scm_socket left = {.state = PBIN_SCM_FREE_CAPACITY};
	struct fault           f    = FAULT_INIT;

	assert_int_equal(dev_pmem_verify(&full, 2, 2, &f), 0);
	assert_true(dev_pmem_verify(&full, 2, 1, &f) < 0);
	assert_int_equal(f.code, 213);
	assert_true(dev_pmem_verify(&left, 2, 2, NULL) < 0);
}

static void
modules_are_selected_for_firmware(void **state)
{
	static const struct pbin_scm_module modules[] = {
	    {.uid = TEXT("8089-a"), .part_number = TEXT("P1"), .firmware_revision = TEXT("1")},
	    {.uid = TEXT("8089-b"), .part_number = TEXT("P2"), .firmware_revision = TEXT("1")},
	};
	static const struct {
		const char *uids[2], *model, *revision;
		uint32_t    code;
		bool        chosen[2];
	} rows[] = {
	    {{NULL}, NULL, NULL, 0, {true, true}},
	    {{"8089-B"}, NULL, NULL, 0, {false, true}},
	    {{NULL}, "p1", "1", 0, {true, false}},
	    {{NULL}, NULL, "2", 210, {false, false}},
	    {{"8089-c"}, NULL, NULL, 210, {false, false}},
	    {{"8089-a", "8089-A"}, NULL, NULL, 209, {false, false}},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		char                    *uids[2]   = {TEXT(rows[i].uids[0]), TEXT(rows[i].uids[1])};
		bool                     chosen[2] = {false, false};
		struct fault             f         = FAULT_INIT;
		struct pbin_firmware_req req = {.devices  = {.v = uids, .n = !!uids[0] + !!uids[1]},
						.model    = TEXT(rows[i].model),
						.revision = TEXT(rows[i].revision)};
		int                      r   = dev_pmem_select(modules, 2, &req, chosen, &f);

		assert_int_equal(r < 0, rows[i].code != 0);
		assert_int_equal(f.code, rows[i].code);
		assert_int_equal(chosen[0], rows[i].chosen[0]);
		assert_int_equal(chosen[1], rows[i].chosen[1]);
	}
}

static void
namespaces_that_modules_come_with_are_named(void **state)
{
	static const struct {
		const char *dax; /* NULL: the kernel does not tell */
		uint32_t    code;
	} rows[]                        = {{"1", 0}, {NULL, 0}, {"0", 213}};
	struct pbin_scm_namespace ns    = {.name = TEXT("namespace0.0"), .blockdev = TEXT("pmem0")};
	struct pbin_scm_scan_resp found = {.namespaces = {.v = &ns, .n = 1}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct machine m;
		struct fault   f = FAULT_INIT;

		mac_init(&m);
		if (rows[i].dax != NULL)
			mac_write(&m, "/sys/class/block/pmem0/queue/dax", rows[i].dax);
		assert_int_equal(dev_pmem_check_dax(&m.env, &found, &f) < 0, rows[i].code != 0);
		assert_int_equal(f.code, rows[i].code);
		if (f.set)
			assert_non_null(strstr(f.resolution, "scm reset; then"));
		mac_fini(&m);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(states_follow_from_regions),
	    cmocka_unit_test(namespaces_share_a_region_in_whole_pages),
	    cmocka_unit_test(a_prepare_is_verified),
	    cmocka_unit_test(modules_are_selected_for_firmware),
	    cmocka_unit_test(namespaces_that_modules_come_with_are_named),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
