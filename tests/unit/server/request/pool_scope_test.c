/* What a certificate with the prefix "job-" may change, against a mocked table of pools. */
#include "server/request/pool_scope.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "common/error_cause.h"
#include "common/pool_prop.h"
#include "common/str.h"
#include "mgmt/mgmt.pb-c.h"
#include "plan/plan.pb-c.h"
#include "rpc/policy.h"

#define OWN       "aaaaaaaa-0000-4000-8000-000000000001"
#define OTHER     "aaaaaaaa-0000-4000-8000-000000000002"
#define UNLABELED "aaaaaaaa-0000-4000-8000-000000000003"
#define UNLISTED  "aaaaaaaa-0000-4000-8000-000000000004"

static struct sys_pool pools[] = {{.uuid = {OWN}, .label = TEXT("job-1")},
				  {.uuid = {OTHER}, .label = TEXT("job")},
				  {.uuid = {UNLABELED}, .label = TEXT("")}};

__typeof__(sys_db_pool) __wrap_sys_db_pool;

const struct sys_pool *
__wrap_sys_db_pool(const struct sys_db *db, const struct uuid *uuid)
{
	for (size_t i = 0; i < ARRAY_SIZE(pools); i++)
		if (str_eq(pools[i].uuid.s, uuid->s))
			return &pools[i];
	return NULL;
}

__typeof__(sys_db_pool_by_label) __wrap_sys_db_pool_by_label;

const struct sys_pool *
__wrap_sys_db_pool_by_label(const struct sys_db *db, const char *label)
{
	for (size_t i = 0; i < ARRAY_SIZE(pools); i++)
		if (str_eq(pools[i].label, label))
			return &pools[i];
	return NULL;
}

static int
check(const ProtobufCMessage *req)
{
	_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;
	char                                         text[1200];
	int r = srv_scope_check_request((const struct sys_db *)pools, "job-", req, &status);

	(void)rpc_status_format(&status, text, sizeof(text));
	if (r == -EPERM) {
		assert_non_null(strstr(text, "\"job-\""));
		assert_string_equal(error_cause_of(text, true), "not-permitted");
	}
	/* Clients take this answer to a repeated destruction for success. */
	if (r == -ENOENT)
		assert_true(status.detail == RPC_DETAIL_POOL_NOT_FOUND && status.pool_uuid != NULL);
	return r;
}

static int
check_method(const char *method, const char *pool)
{
	const ProtobufCServiceDescriptor *service =
	    str_ends(method, "Plan") ? &plan__plan_svc__descriptor : &mgmt__mgmt_svc__descriptor;
	const ProtobufCMessageDescriptor *type =
	    protobuf_c_service_descriptor_get_method_by_name(service, method)->input;
	const ProtobufCFieldDescriptor *id =
	    protobuf_c_message_descriptor_get_field_by_name(type, "pool_id")
		?: protobuf_c_message_descriptor_get_field_by_name(type, "id");
	_cleanup_(freep) ProtobufCMessage *req = malloc(type->sizeof_message);

	protobuf_c_message_init(type, req);
	memcpy((char *)req + id->offset, &pool, sizeof(pool));
	return check(req);
}

static void
test_every_change_of_the_policy_table_needs_the_prefix(void **state)
{
	static const struct {
		const char *pool;
		int         result;
	} rows[] = {
	    {"job-1", 0},
	    {"job-", 0},
	    {OWN, 0},
	    {"job", -EPERM},
	    {"JOB-1", -EPERM},
	    {"my-job-1", -EPERM},
	    {"", -EPERM},
	    {OTHER, -EPERM},
	    {"AAAAAAAA-0000-4000-8000-000000000002", -EPERM},
	    {"aaaaaaaa000040008000000000000001", 0},
	    {"urn:uuid:" OTHER, -EPERM},
	    {UNLABELED, -EPERM},
	    {UNLISTED, -ENOENT},
	};
	size_t n = 0;

	for (const struct rpc_policy *p = rpc_policies; p < rpc_policies + rpc_policy_count; p++) {
		if (!rpc_policy_needs_scope(p, SEC_COMPONENT_POOLS) ||
		    str_eq(p->name, "PoolCreate"))
			continue;
		for (size_t i = 0; i < ARRAY_SIZE(rows); i++, n++)
			if (check_method(p->name, rows[i].pool) != rows[i].result)
				fail_msg("%s of pool \"%s\"", p->name, rows[i].pool);
	}
	assert_int_not_equal(n, 0);
	assert_int_equal(check_method("PoolExtend", OWN), -EPERM);
}

#define STRING(n, text)                                                                            \
	&(Mgmt__PoolProperty)                                                                      \
	{                                                                                          \
		.number = (n), .value_case = MGMT__POOL_PROPERTY__VALUE_STRVAL,                    \
		.strval = TEXT(text)                                                               \
	}
#define NUMBER(n)                                                                                  \
	&(Mgmt__PoolProperty)                                                                      \
	{                                                                                          \
		.number = (n), .value_case = MGMT__POOL_PROPERTY__VALUE_NUMVAL                     \
	}

static void
test_properties_have_one_label_with_the_prefix(void **state)
{
	uint32_t label   = pool_prop_find("label")->number,
		 reclaim = pool_prop_find("reclaim")->number;
	struct {
		int                 create, set;
		Mgmt__PoolProperty *list[2];
	} rows[] = {
	    {0, 0, {NUMBER(reclaim), STRING(label, "job-2")}},
	    {-EPERM, 0, {NUMBER(reclaim)}},
	    {-EPERM, -EPERM, {STRING(label, "tank")}},
	    {-EPERM, -EPERM, {STRING(label, "")}},
	    {-EPERM, -EPERM, {STRING(label, "job- 2")}},
	    {-EPERM, -EPERM, {NUMBER(label)}},
	    {-EPERM, -EPERM, {STRING(label, "job-2"), STRING(label, "tank")}},
	    {-EPERM, -EPERM, {STRING(label, "tank"), STRING(label, "job-2")}},
	    {-EPERM, -EPERM, {STRING(label, "job-2"), STRING(label, "job-3")}},
	    {-EPERM, -EPERM, {STRING(label, "job-2"), STRING(reclaim, "lazy")}},
	    {-EPERM, -EPERM, {STRING(label, "job-2"), NUMBER(9999)}},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		Mgmt__PoolCreateReq  create = MGMT__POOL_CREATE_REQ__INIT;
		Mgmt__PoolSetPropReq set    = MGMT__POOL_SET_PROP_REQ__INIT;

		create.uuid       = TEXT(UNLISTED);
		set.id            = TEXT(OWN);
		create.properties = set.properties = rows[i].list;
		create.n_properties = set.n_properties = rows[i].list[1] != NULL ? 2 : 1;
		if (check(&create.base) != rows[i].create || check(&set.base) != rows[i].set)
			fail_msg("row %zu", i);
	}
}

static void
test_a_creation_repeats_only_that_of_an_own_pool(void **state)
{
	Mgmt__PoolCreateReq req   = MGMT__POOL_CREATE_REQ__INIT;
	Mgmt__PoolProperty *label = STRING(pool_prop_find("label")->number, "job-1");

	req.properties   = &label;
	req.n_properties = 1;
	req.uuid         = TEXT(OWN);
	assert_int_equal(check(&req.base), 0);
	req.uuid = TEXT(OTHER);
	assert_int_equal(check(&req.base), -EPERM);
	req.uuid = TEXT(UNLABELED);
	assert_int_equal(check(&req.base), -EPERM);
}

static void
test_the_placeholder_of_an_engine_is_no_label(void **state)
{
	_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;

	assert_int_equal(srv_scope_check_record(&(struct sys_pool){.label = TEXT(POOL_LABEL_UNSET)},
						"pool", &status),
			 -EPERM);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_every_change_of_the_policy_table_needs_the_prefix),
	    cmocka_unit_test(test_properties_have_one_label_with_the_prefix),
	    cmocka_unit_test(test_a_creation_repeats_only_that_of_an_own_pool),
	    cmocka_unit_test(test_the_placeholder_of_an_engine_is_no_label),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
