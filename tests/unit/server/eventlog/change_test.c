/* Which requests are changes, and what is said about them. */
#include "server/eventlog/change.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "admin/backup.pb-c.h"
#include "admin/maintenance.pb-c.h"
#include "admin/revocation.pb-c.h"
#include "ctl/ctl.pb-c.h"
#include "mgmt/mgmt.pb-c.h"
#include "server/eventlog/record.h"

#define RECORD_TEXT srv_record_text

static void
assert_change(const char *method, const ProtobufCMessage *req, const char *expected)
{
	struct srv_change c;
	char             *ranks;
	char              text[256];

	assert_true(srv_change_describe(method, req, &c));
	ranks = rank_set_text(&c.ranks);
	(void)snprintf(text, sizeof(text), "%s|%s|%s|%s", c.id, RECORD_TEXT(c.pool), ranks,
		       strbuf_str(&c.arguments));
	assert_string_equal(text, expected);
	free(ranks);
	srv_change_fini(&c);
}

static void
test_arguments(void **state)
{
	uint32_t               targets[] = {0, 2};
	Mgmt__PoolExcludeReq   pool      = MGMT__POOL_EXCLUDE_REQ__INIT;
	Mgmt__SystemExcludeReq system    = MGMT__SYSTEM_EXCLUDE_REQ__INIT;

	pool.sys          = RECORD_TEXT("daos_server");
	pool.id           = RECORD_TEXT("tank");
	pool.target_idx   = targets;
	pool.n_target_idx = ARRAY_SIZE(targets);
	pool.force        = true;
	assert_change("PoolExclude", &pool.base, "pool_exclude|tank|0|target_idx=0,2 force");
	system.ranks = RECORD_TEXT("0-65535");
	system.clear = true;
	assert_change("SystemExclude", &system.base, "system_clear_exclude||0-65535|clear");
}

static void
test_a_revoked_certificate_does_not_pass_for_the_callers(void **state)
{
	Admin__RevokeReq      req = ADMIN__REVOKE_REQ__INIT;
	Admin__CertificateId  id  = ADMIN__CERTIFICATE_ID__INIT;
	Admin__CertificateId *ids = &id;

	id.name            = RECORD_TEXT("Bob serial=01");
	id.serial          = RECORD_TEXT("0A");
	id.key_id          = RECORD_TEXT("FF");
	req.certificates   = &ids;
	req.n_certificates = 1;
	assert_change("Revoke", &req.base,
		      "system_revoke|||holder=\"Bob serial=01\" certificate=0A");
}

static void
test_copies_of_data_are_recorded(void **state)
{
	Admin__BackupReadReq backup = ADMIN__BACKUP_READ_REQ__INIT;
	Ctl__CollectLogReq   logs   = CTL__COLLECT_LOG_REQ__INIT;

	backup.id = 7;
	assert_change("BackupRead", &backup.base, "system_backup|||");
	logs.targetfolder = RECORD_TEXT("/tmp/logs");
	logs.extralogsdir = RECORD_TEXT("/etc");
	logs.logcmd       = RECORD_TEXT("dmesg");
	assert_change("CollectLog", &logs.base,
		      "support_collect_log|||folder=/tmp/logs extra_logs_dir=/etc");
}

static void
test_values_of_attributes_are_left_out(void **state)
{
	Mgmt__SystemSetAttrReq                  req = MGMT__SYSTEM_SET_ATTR_REQ__INIT;
	Mgmt__SystemSetAttrReq__AttributesEntry set =
	    MGMT__SYSTEM_SET_ATTR_REQ__ATTRIBUTES_ENTRY__INIT;
	Mgmt__SystemSetAttrReq__AttributesEntry  del    = set;
	Mgmt__SystemSetAttrReq__AttributesEntry *list[] = {&set, &del};

	set.key          = RECORD_TEXT("password");
	set.value        = RECORD_TEXT("secret");
	del.key          = RECORD_TEXT("old");
	req.attributes   = list;
	req.n_attributes = ARRAY_SIZE(list);
	assert_change("SystemSetAttr", &req.base, "system_set_attr|||set=password delete=old");
	req.attributes   = list + 1;
	req.n_attributes = 1;
	assert_change("SystemSetAttr", &req.base, "system_del_attr|||delete=old");
}

static void
test_reading_an_led_is_no_change(void **state)
{
	Ctl__SmdManageReq req    = CTL__SMD_MANAGE_REQ__INIT;
	Ctl__LedManageReq led    = CTL__LED_MANAGE_REQ__INIT;
	Ctl__SetFaultyReq faulty = CTL__SET_FAULTY_REQ__INIT;
	struct srv_change c;

	req.op_case = CTL__SMD_MANAGE_REQ__OP_LED;
	req.led     = &led;
	assert_false(srv_change_describe("SmdManage", &req.base, &c));
	led.led_action = CTL__LED_ACTION__RESET;
	assert_change("SmdManage", &req.base, "storage_led|||led_action=RESET led_state=NA");
	req.op_case = CTL__SMD_MANAGE_REQ__OP_FAULTY;
	req.faulty  = &faulty;
	faulty.uuid = RECORD_TEXT("1234");
	assert_change("SmdManage", &req.base, "storage_set_faulty|||uuid=1234");
}

static void
assert_result(const ProtobufCMessage *resp, size_t failed, size_t n_ranks, const char *cause)
{
	struct rank_set ranks = RANK_SET_INIT;
	struct strbuf   error = STRBUF_INIT;
	struct strbuf   notes = STRBUF_INIT;

	assert_int_equal(srv_change_check_response(resp, &ranks, &error, &notes), failed);
	assert_int_equal(rank_set_count(&ranks), n_ranks);
	assert_string_equal(strbuf_str(&error), failed > 0 ? cause : "");
	assert_string_equal(strbuf_str(&notes), failed > 0 ? "" : cause);
	strbuf_fini(&notes);
	rank_set_fini(&ranks);
	strbuf_fini(&error);
}

static void
test_a_failed_part_is_found(void **state)
{
	Mgmt__SystemStopResp   stop      = MGMT__SYSTEM_STOP_RESP__INIT;
	Shared__RankResult     good      = SHARED__RANK_RESULT__INIT;
	Shared__RankResult     bad       = good;
	Shared__RankResult    *results[] = {&good, &bad};
	Ctl__StorageFormatResp format    = CTL__STORAGE_FORMAT_RESP__INIT;
	Ctl__ScmMountResult    mount     = CTL__SCM_MOUNT_RESULT__INIT;
	Ctl__ScmMountResult   *mounts    = &mount;
	Ctl__ResponseState     outcome   = CTL__RESPONSE_STATE__INIT;

	bad.rank       = 5;
	bad.msg        = RECORD_TEXT("no answer");
	stop.results   = results;
	stop.n_results = ARRAY_SIZE(results);
	assert_result(&stop.base, 0, 2, "");
	bad.errored = true;
	assert_result(&stop.base, 1, 2, "rank 5: no answer");

	mount.state    = &outcome;
	format.mrets   = &mounts;
	format.n_mrets = 1;
	assert_result(&format.base, 0, 0, "");
	outcome.error = RECORD_TEXT("destroyed rank 5");
	assert_result(&format.base, 0, 0, "destroyed rank 5");
	outcome.status = CTL__RESPONSE_STATUS__CTL_ERR_SCM;
	outcome.error  = RECORD_TEXT("in use");
	assert_result(&format.base, 1, 0, "in use");
}

static void
test_a_reservation_does_not_name_the_disabled_ranks_of_a_pool(void **state)
{
	Admin__ReserveReq req  = ADMIN__RESERVE_REQ__INIT;
	Admin__PoolRanks  pool = ADMIN__POOL_RANKS__INIT;
	Admin__PoolRanks *list = &pool;
	char             *host = RECORD_TEXT("10.0.0.3:10001");

	pool.uuid       = RECORD_TEXT("99ae2a8a-6489-46e3-a264-a727d208307e");
	pool.ranks      = RECORD_TEXT("2");
	req.disabled    = &list;
	req.n_disabled  = 1;
	req.addresses   = &host;
	req.n_addresses = 1;
	assert_change("Reserve", &req.base,
		      "reservation_set|||kind=MAINTENANCE phase=DOWN addresses=10.0.0.3:10001");
}

static void
test_what_dmg_sets_by_itself_is_left_out(void **state)
{
	Mgmt__SystemStopReq stop    = MGMT__SYSTEM_STOP_REQ__INIT;
	Admin__ReserveReq   reserve = ADMIN__RESERVE_REQ__INIT;

	assert_change("SystemStop", &stop.base, "system_stop|||full");
	stop.force = true;
	assert_change("SystemStop", &stop.base, "system_stop|||");
	reserve.reason = RECORD_TEXT("fan");
	reserve.drive  = true;
	assert_change("Reserve", &reserve.base,
		      "reservation_set|||kind=MAINTENANCE phase=DOWN reason=fan");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_arguments),
	    cmocka_unit_test(test_a_revoked_certificate_does_not_pass_for_the_callers),
	    cmocka_unit_test(test_a_reservation_does_not_name_the_disabled_ranks_of_a_pool),
	    cmocka_unit_test(test_what_dmg_sets_by_itself_is_left_out),
	    cmocka_unit_test(test_copies_of_data_are_recorded),
	    cmocka_unit_test(test_values_of_attributes_are_left_out),
	    cmocka_unit_test(test_reading_an_led_is_no_change),
	    cmocka_unit_test(test_a_failed_part_is_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
