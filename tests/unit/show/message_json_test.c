/* Messages as JSON: each type of field, alone and repeated. */
#include "show/message_json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "drpc.pb-c.h"
#include "mgmt/pool.pb-c.h"
#include "plan/plan.pb-c.h"
#include "shared/event.pb-c.h"
#include "sysdb/sysdb.pb-c.h"

/* The JSON without its layout. It is valid until the next call. */
static const char *
json_of(cli_json_fn write, const void *message)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	static char                          text[4096];
	struct cli_json                      j;
	size_t                               n = 0;

	cli_json_init(&j, &out);
	write(&j, message);
	assert_int_equal(strbuf_error(&out), 0);
	assert_true(out.len < sizeof(text));
	for (const char *s = out.s; *s != '\0'; s++)
		if (*s != ' ' && *s != '\n')
			text[n++] = *s;
	text[n] = '\0';
	return text;
}

static void
assert_has(const void *message, const char *part)
{
	const char *text = json_of(show_message_json, message);

	if (strstr(text, part) == NULL)
		fail_msg("%s lacks %s", text, part);
}

static void
test_defaults_are_written(void **state)
{
	Sysdb__Record           record  = SYSDB__RECORD__INIT;
	Plan__FormatPlanResp    plan    = PLAN__FORMAT_PLAN_RESP__INIT;
	Shared__ClusterEventReq request = SHARED__CLUSTER_EVENT_REQ__INIT;

	record.writer = NULL;
	assert_string_equal(json_of(show_message_json, &record),
			    "{\"format\":0,\"crc32c\":0,\"body\":\"\",\"writer\":\"\"}");
	assert_string_equal(json_of(show_message_json, &plan),
			    "{\"lines\":[],\"content\":\"UNKNOWN\"}");
	assert_string_equal(json_of(show_message_json, &request),
			    "{\"sequence\":0,\"event\":null}");
	assert_string_equal(json_of(show_message_json, NULL), "null");
}

static void
test_numbers_keep_sign_and_width(void **state)
{
	Shared__ClusterEventResp response = SHARED__CLUSTER_EVENT_RESP__INIT;
	Drpc__Call               call     = DRPC__CALL__INIT;
	Sysdb__Record            record   = SYSDB__RECORD__INIT;
	Mgmt__PoolCreateReq      create   = MGMT__POOL_CREATE_REQ__INIT;

	response.sequence = UINT64_MAX;
	response.status   = -1005;
	assert_has(&response, "{\"sequence\":18446744073709551615,\"status\":-1005}");
	call.sequence = INT64_MIN;
	assert_has(&call, "\"sequence\":-9223372036854775808,");
	record.crc32c = UINT32_MAX;
	assert_has(&record, "\"crc32c\":4294967295,");
	create.mem_ratio = 0.1F;
	assert_has(&create, "\"mem_ratio\":0.1");
}

static void
test_repeated_fields(void **state)
{
	Mgmt__PoolCreateReq          create = MGMT__POOL_CREATE_REQ__INIT;
	Plan__FormatPlanResp         plan   = PLAN__FORMAT_PLAN_RESP__INIT;
	Sysdb__FormerDomains         former = SYSDB__FORMER_DOMAINS__INIT;
	Sysdb__FormerDomains__Domain a = SYSDB__FORMER_DOMAINS__DOMAIN__INIT, b = a;
	char                         first[] = "a\"b", second[] = "c";

	create.ranks        = (uint32_t[]){1, 2, 3};
	create.n_ranks      = 3;
	create.tier_bytes   = (uint64_t[]){1ULL << 40, 5};
	create.n_tier_bytes = 2;
	create.tier_ratio   = (double[]){0.06, 0.94};
	create.n_tier_ratio = 2;
	assert_has(&create, "\"ranks\":[1,2,3]");
	assert_has(&create, "\"tier_bytes\":[1099511627776,5]");
	assert_has(&create, "\"tier_ratio\":[0.06,0.94]");

	plan.lines   = (char *[]){first, second};
	plan.n_lines = 2;
	assert_has(&plan, "\"lines\":[\"a\\\"b\",\"c\"]");

	a.pool_uuids     = (ProtobufCBinaryData){3, (uint8_t[]){0x00, 0x0a, 0xff}};
	b.fault_domain   = second;
	former.domains   = (Sysdb__FormerDomains__Domain *[]){&a, &b};
	former.n_domains = 2;
	assert_has(&former, "{\"domains\":[{\"fault_domain\":\"\",\"pool_uuids\":\"000aff\"},"
			    "{\"fault_domain\":\"c\",\"pool_uuids\":\"\"}]}");
}

static void
test_unknown_enum_value_is_its_number(void **state)
{
	Plan__FormatPlanResp plan = PLAN__FORMAT_PLAN_RESP__INIT;

	plan.content = PLAN__FORMAT_PLAN_RESP__CONTENT__STEPS;
	assert_has(&plan, "\"content\":\"STEPS\"");
	/* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): as from a later release */
	plan.content = 77;
	assert_has(&plan, "\"content\":77");
}

/* The members of a oneof share their memory, so another one would be read as the wrong type. */
static void
test_oneof_has_only_its_case(void **state)
{
	Shared__RASEvent                   event  = SHARED__RASEVENT__INIT;
	Shared__RASEvent__PoolSvcEventInfo info   = SHARED__RASEVENT__POOL_SVC_EVENT_INFO__INIT;
	char                               text[] = "x";

	assert_has(&event, "\"ctl_op\":\"\"}");
	event.extended_info_case = SHARED__RASEVENT__EXTENDED_INFO_STR_INFO;
	event.str_info           = text;
	assert_has(&event, "\"ctl_op\":\"\",\"str_info\":\"x\"}");
	event.extended_info_case = SHARED__RASEVENT__EXTENDED_INFO_POOL_SVC_INFO;
	event.pool_svc_info      = &info;
	assert_has(&event, "\"ctl_op\":\"\",\"pool_svc_info\":{\"svc_reps\":[],\"version\":0}}");
}

static void
write_some_fields(struct cli_json *j, const void *message)
{
	cli_json_object(j);
	cli_json_set_bool(j, "own", true);
	show_message_fields(j, message, (const char *const[]){"format", "body", NULL});
	cli_json_object_end(j);
}

static void
test_fields_join_an_open_object(void **state)
{
	Sysdb__Record record = SYSDB__RECORD__INIT;

	assert_string_equal(json_of(write_some_fields, &record),
			    "{\"own\":true,\"crc32c\":0,\"writer\":\"\"}");
}

static void
write_newer_fields(struct cli_json *j, const void *message)
{
	cli_json_object(j);
	show_message_fields_since(j, message, NULL, 2);
	cli_json_object_end(j);
}

static void
test_newer_fields_need_a_value(void **state)
{
	Sysdb__Record           record  = SYSDB__RECORD__INIT;
	Shared__ClusterEventReq request = SHARED__CLUSTER_EVENT_REQ__INIT;
	Sysdb__Pool             pool    = SYSDB__POOL__INIT;

	assert_string_equal(json_of(write_newer_fields, &record), "{\"format\":0}");
	assert_string_equal(json_of(write_newer_fields, &request), "{\"sequence\":0}");
	assert_string_equal(json_of(write_newer_fields, &pool), "{\"uuid\":\"\"}");
	pool.label          = TEXT("a");
	pool.replicas       = (uint32_t[]){0};
	pool.n_replicas     = 1;
	pool.last_update_ns = 1ULL << 32;
	assert_string_equal(
	    json_of(write_newer_fields, &pool),
	    "{\"uuid\":\"\",\"label\":\"a\",\"replicas\":[0],\"last_update_ns\":4294967296}");
}

static void
write_only_new_fields(struct cli_json *j, const void *message)
{
	cli_json_object(j);
	show_message_new_fields(j, message, 2);
	cli_json_object_end(j);
}

static void
test_new_fields_come_without_the_old_ones(void **state)
{
	Sysdb__Pool pool = SYSDB__POOL__INIT;

	pool.uuid = TEXT("old");
	assert_string_equal(json_of(write_only_new_fields, &pool), "{}");
	pool.label = TEXT("a");
	assert_string_equal(json_of(write_only_new_fields, &pool), "{\"label\":\"a\"}");
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_defaults_are_written),
	    cmocka_unit_test(test_numbers_keep_sign_and_width),
	    cmocka_unit_test(test_repeated_fields),
	    cmocka_unit_test(test_unknown_enum_value_is_its_number),
	    cmocka_unit_test(test_oneof_has_only_its_case),
	    cmocka_unit_test(test_fields_join_an_open_object),
	    cmocka_unit_test(test_newer_fields_need_a_value),
	    cmocka_unit_test(test_new_fields_come_without_the_old_ones),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
