/*
 * Firmware and sockets of persistent memory. The functions below replace those of libndctl and
 * describe one module on socket 1, whose region is on NUMA node 2.
 */
#include "device/pmem.h"
#include "fixture.h"

static char     object, finish_query; /* their addresses stand for libndctl's opaque objects */
static unsigned busy_polls, smart_flags, smart_health;
static enum ND_FW_STATUS verdict;

#define MOCK(type, name, result, ...)                                                              \
	type ndctl_##name(__VA_ARGS__)                                                             \
	{                                                                                          \
		return result;                                                                     \
	}
#define MOCK_NEW(type, name, ...) MOCK(struct ndctl_##type *, name, (void *)&object, __VA_ARGS__)

MOCK(int, new, (*ctx = (void *)&object, 0), struct ndctl_ctx **ctx)
MOCK(struct ndctl_ctx *, unref, NULL, struct ndctl_ctx *ctx)
MOCK_NEW(bus, bus_get_first, struct ndctl_ctx *ctx)
MOCK(struct ndctl_bus *, bus_get_next, NULL, struct ndctl_bus *bus)
MOCK(struct ndctl_region *, region_get_first, NULL, struct ndctl_bus *bus)
MOCK(int, region_get_numa_node, 2, struct ndctl_region *region)
MOCK_NEW(dimm, region_get_first_dimm, struct ndctl_region *region)
MOCK_NEW(dimm, dimm_get_first, struct ndctl_bus *bus)
MOCK(struct ndctl_dimm *, dimm_get_next, NULL, struct ndctl_dimm *dimm)
MOCK(unsigned, dimm_get_handle, 0x1001, struct ndctl_dimm *dimm)
MOCK(unsigned short, dimm_get_phys_id, 1, struct ndctl_dimm *dimm)
MOCK(const char *, dimm_get_unique_id, "8089-a2-1", struct ndctl_dimm *dimm)
MOCK_NEW(cmd, dimm_cmd_new_smart, struct ndctl_dimm *dimm)
MOCK(unsigned, cmd_smart_get_flags, smart_flags, struct ndctl_cmd *cmd)
MOCK(unsigned, cmd_smart_get_health, smart_health, struct ndctl_cmd *cmd)
MOCK_NEW(cmd, dimm_cmd_new_fw_get_info, struct ndctl_dimm *dimm)
MOCK_NEW(cmd, dimm_cmd_new_fw_start_update, struct ndctl_dimm *dimm)
MOCK_NEW(cmd, dimm_cmd_new_fw_send, struct ndctl_cmd *start, unsigned at, unsigned len, void *data)
MOCK_NEW(cmd, dimm_cmd_new_fw_finish, struct ndctl_cmd *start)
MOCK(struct ndctl_cmd *, dimm_cmd_new_fw_finish_query, (void *)&finish_query,
     struct ndctl_cmd *start)
MOCK(int, cmd_submit, 0, struct ndctl_cmd *cmd)
MOCK(void, cmd_unref, , struct ndctl_cmd *cmd)
MOCK(unsigned, cmd_fw_info_get_max_send_len, 4, struct ndctl_cmd *cmd)
MOCK(unsigned, cmd_fw_info_get_query_interval, 1000, struct ndctl_cmd *cmd)
MOCK(unsigned, cmd_fw_info_get_max_query_time, 5000, struct ndctl_cmd *cmd)
MOCK(unsigned long long, cmd_fw_info_get_run_version, 0x0100005127, struct ndctl_cmd *cmd)
MOCK(unsigned long long, cmd_fw_fquery_get_fw_rev, 0x0102005395, struct ndctl_cmd *cmd)

enum ND_FW_STATUS
ndctl_cmd_fw_xlat_firmware_status(struct ndctl_cmd *cmd)
{
	if (cmd != (void *)&finish_query)
		return FW_SUCCESS;
	return busy_polls++ < 2 ? FW_EBUSY : verdict;
}

static void
assert_update(const char *revision, enum ND_FW_STATUS status, const char *error)
{
	struct pbin_firmware_req      req  = {.revision = (char *)revision};
	struct pbin_scm_firmware_resp resp = {0};
	struct machine                m;

	busy_polls = 0;
	verdict    = status;
	mac_init(&m);
	mac_write(&m, "/fw/new", "a new image");
	req.path = mac_path(&m, "/fw/new");
	assert_int_equal(dev_pmem_firmware_update(&m.env, &req, &resp, NULL), 0);
	assert_string_equal(resp.results.v[0].error, error);
	assert_string_equal(resp.results.v[0].module.firmware_revision, "01.00.00.5127");
	free(req.path);
	pbin_fini(&PBIN_SCM_FIRMWARE_RESP, &resp);
	mac_fini(&m);
}

static void
an_update_waits_for_the_verification(void **state)
{
	assert_update(NULL, FW_EBADFW, "the module rejected the image: verification failed");
	assert_update(NULL, FW_EBUSY, "the module did not verify the image in time");
	assert_update(NULL, FW_EHWERR, "the module did not confirm that the image is staged");
}

static void
a_revision_matches_with_and_without_dots(void **state)
{
	assert_update("01.00.00.5127", FW_SUCCESS, "");
	assert_update("100005127", FW_SUCCESS, "");
}

static void
only_an_update_needs_a_matching_module(void **state)
{
	struct pbin_firmware_req      req  = {.revision = TEXT("09.09.09.0009")};
	struct pbin_scm_firmware_resp resp = {0};
	struct fault                  f    = FAULT_INIT;
	struct machine                m;

	mac_init(&m);
	assert_int_equal(dev_pmem_firmware_query(&m.env, &req, &resp, &f), 0);
	assert_int_equal(resp.results.n, 0);
	assert_false(f.set);
	mac_write(&m, "/fw/new", "a new image");
	req.path = mac_path(&m, "/fw/new");
	assert_true(dev_pmem_firmware_update(&m.env, &req, &resp, &f) < 0);
	assert_int_equal(f.code, FAULT_SCM_NO_DEVICES_MATCH_FILTER);
	free(req.path);
	pbin_fini(&PBIN_SCM_FIRMWARE_RESP, &resp);
	mac_fini(&m);
}

static void
a_region_is_on_the_socket_of_its_modules(void **state)
{
	assert_int_equal(dev_pmem_region_socket((void *)&object), 1);
}

static void
only_a_module_without_a_warning_is_healthy(void **state)
{
	static const struct {
		unsigned    flags, health;
		const char *want;
	} rows[] = {
	    {ND_SMART_HEALTH_VALID, 0, "Healthy"},
	    {ND_SMART_HEALTH_VALID, ND_SMART_NON_CRITICAL_HEALTH, "Noncritical"},
	    {ND_SMART_HEALTH_VALID, ND_SMART_CRITICAL_HEALTH, "Unhealthy"},
	    {0, 0, "Unknown"},
	};
	struct machine m;

	mac_init(&m);
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct pbin_scm_scan_req  req  = {0};
		struct pbin_scm_scan_resp resp = {0};

		smart_flags  = rows[i].flags;
		smart_health = rows[i].health;
		assert_int_equal(dev_pmem_scan(&m.env, &req, &resp, NULL), 0);
		assert_string_equal(resp.modules.v[0].health_state, rows[i].want);
		pbin_fini(&PBIN_SCM_SCAN_RESP, &resp);
	}
	mac_fini(&m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(an_update_waits_for_the_verification),
	    cmocka_unit_test(a_revision_matches_with_and_without_dots),
	    cmocka_unit_test(only_an_update_needs_a_matching_module),
	    cmocka_unit_test(only_a_module_without_a_warning_is_healthy),
	    cmocka_unit_test(a_region_is_on_the_socket_of_its_modules),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
