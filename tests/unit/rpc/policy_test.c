/* The table of methods against the services in proto/, and its columns against each other. */
#include "rpc/policy.h"

#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "common/fs.h"
#include "common/str.h"
#include "rpc_fixture.h"

/* Returns the number of methods that the file declares. */
static size_t
check_proto_file(const char *file)
{
	_cleanup_(freep) char *text        = NULL;
	char                   package[64] = "", service[64] = "", method[64], path[200];
	size_t                 n = 0;

	assert_int_equal(fs_read_file(file, MIB, &text, NULL), 0);
	for (char *next = text, *line; (line = strsep(&next, "\n")) != NULL;) {
		if (sscanf(line, "package %63[^;]", package) == 1 ||
		    sscanf(line, "service %63[^ {]", service) == 1 ||
		    sscanf(line, " rpc %63[^ (]", method) != 1)
			continue;
		(void)snprintf(path, sizeof(path), "/%s.%s/%s", package, service, method);
		if (rpc_policy_by_path(path) == NULL)
			fail_msg("%s has no row, or another service has a method of that name",
				 path);
		n++;
	}
	return n;
}

static void
test_every_method_has_a_row_and_every_row_a_method(void **state)
{
	_cleanup_(freep) char *pattern =
	    str_format("%s/../../proto/*/*.proto", getenv("TEST_DATA_DIR"));
	glob_t files;
	size_t n = 0;

	assert_int_equal(glob(pattern, 0, NULL, &files), 0);
	for (size_t i = 0; i < files.gl_pathc; i++)
		n += check_proto_file(files.gl_pathv[i]);
	globfree(&files);
	assert_int_equal(n, rpc_policy_count);
}

static void
test_a_method_without_a_row_is_not_registered(void **state)
{
	ProtobufCServiceDescriptor service = mgmt__mgmt_svc__descriptor;
	struct fixture             f       = {0};

	service.name = "mgmt.OtherSvc";
	fixture_start(&f, 0, false, NULL);
	assert_int_equal(rpc_server_add_service(f.server, &service, NULL, 0), -EINVAL);
	fixture_stop(&f);
}

static bool
is_named_like_a_read(const char *name)
{
	static const char *const words[] = {"Query", "Get",  "List",       "Scan",       "Status",
					    "Read",  "Plan", "CollectLog", "FaultInject"};

	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		if (strstr(name, words[i]) != NULL)
			return true;
	return false;
}

static bool
copies_data_out(const char *name)
{
	return str_eq(name, "BackupRead") || str_eq(name, "CollectLog");
}

static void
test_every_change_by_an_administrator_is_audited(void **state)
{
	for (const struct rpc_policy *p = rpc_policies; p < rpc_policies + rpc_policy_count; p++) {
		bool changes = rpc_policy_allows(p, SEC_COMPONENT_ADMIN) &&
			       (!is_named_like_a_read(p->name) || copies_data_out(p->name));

		if ((p->audit.id != NULL) != changes)
			fail_msg("%s %s an audit id", p->path, changes ? "lacks" : "has");
	}
}

static void
require(const struct rpc_policy *p, bool condition, const char *rule)
{
	if (!condition)
		fail_msg("%s: %s", p->path, rule);
}

/* Reads that are not for a viewer: they reveal a secret, write files or belong to a change. */
static bool
is_withheld_from_viewers(const char *name)
{
	static const char *const words[] = {"Backup",       "CollectLog",  "FaultInject",
					    "FormatPlan",   "DestroyPlan", "StopPlan",
					    "SystemGetAttr"};

	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		if (strstr(name, words[i]) != NULL)
			return true;
	return false;
}

static void
test_a_viewer_may_read_what_is_no_secret_and_nothing_else(void **state)
{
	for (const struct rpc_policy *p = rpc_policies; p < rpc_policies + rpc_policy_count; p++) {
		bool is_open = rpc_policy_allows(p, SEC_COMPONENT_ADMIN) && p->audit.id == NULL &&
			       is_named_like_a_read(p->name) && !is_withheld_from_viewers(p->name);

		require(p, rpc_policy_allows(p, SEC_COMPONENT_VIEWER) == is_open,
			is_open ? "a read needs the roles READER" : "a viewer must not call it");
	}
}

static bool
manages_one_pool(const char *name)
{
	static const char *const names[] = {"ContSetOwner", "PoolCreate",    "PoolDeleteACL",
					    "PoolDestroy",  "PoolEvict",     "PoolOverwriteACL",
					    "PoolSetProp",  "PoolUpdateACL", "PoolDestroyPlan"};

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (str_eq(name, names[i]))
			return true;
	return false;
}

static void
test_the_role_pools_is_a_viewer_that_manages_its_pools(void **state)
{
	for (const struct rpc_policy *p = rpc_policies; p < rpc_policies + rpc_policy_count; p++) {
		bool manages = manages_one_pool(p->name);

		require(p,
			rpc_policy_allows(p, SEC_COMPONENT_POOLS) ==
			    (manages || rpc_policy_allows(p, SEC_COMPONENT_VIEWER)),
			"the role pools gets the methods of a viewer and those for one pool");
		for (int c = 0; c < _SEC_COMPONENT_MAX; c++)
			require(
			    p,
			    rpc_policy_needs_scope(p, c) == (manages && c == SEC_COMPONENT_POOLS),
			    "exactly the changes by the role pools are checked against a prefix");
	}
}

static void
test_the_columns_of_a_row_agree(void **state)
{
	for (const struct rpc_policy *p = rpc_policies; p < rpc_policies + rpc_policy_count; p++) {
		require(p, p->roles != 0, "somebody must be allowed to call it");
		require(p, p->retry != RPC_RETRY_PARALLEL || p->audit.id == NULL,
			"a change must not be at several hosts at once");
		require(p, p->retry != RPC_RETRY_DIRECT || p->admission != RPC_ADMIT_LEADER,
			"the client must be able to find the leader");
		require(p, p->audit.scope != RPC_AUDIT_HOST || p->retry == RPC_RETRY_DIRECT,
			"the change of one host must not be retried at another");
		require(p,
			!rpc_policy_has(p, RPC_POLICY_BARRIER) || p->admission == RPC_ADMIT_SYSTEM,
			"BARRIER needs the admission SYSTEM");
		require(p,
			!rpc_policy_has(p, RPC_POLICY_NO_BARRIER) ||
			    p->admission == RPC_ADMIT_REPLICA,
			"NO_BARRIER needs the admission REPLICA");
		require(p, !rpc_policy_has(p, RPC_POLICY_SCAN) || p->audit.id == NULL,
			"a scan must change nothing");
	}
}

/* They add, start or set something. A deletion by SystemSetAttr is marked by its caller. */
static bool
is_harmless(const char *name)
{
	static const char *const names[] = {
	    "AcknowledgePool", "ChangeMutes",          "ContSetOwner",       "PoolCreate",
	    "PoolExtend",      "PoolImport",           "PoolRebuildStart",   "PoolSetProp",
	    "PoolUpdateACL",   "ReplicaTransfer",      "SystemCheckDisable", "SystemSetAttr",
	    "SystemSetProp",   "SystemCheckSetPolicy", "SystemStart"};

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (strcmp(name, names[i]) == 0)
			return true;
	return false;
}

static void
test_a_change_is_disruptive_unless_it_is_known_to_be_harmless(void **state)
{
	for (const struct rpc_policy *p = rpc_policies; p < rpc_policies + rpc_policy_count; p++) {
		bool changes_system = p->audit.id != NULL && p->audit.scope != RPC_AUDIT_HOST;

		require(p,
			rpc_policy_has(p, RPC_POLICY_DISRUPTIVE) ==
			    (changes_system && !is_harmless(p->name)),
			"a change of the system needs DISRUPTIVE, unless it is harmless");
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_every_method_has_a_row_and_every_row_a_method),
	    cmocka_unit_test(test_a_method_without_a_row_is_not_registered),
	    cmocka_unit_test(test_every_change_by_an_administrator_is_audited),
	    cmocka_unit_test(test_a_viewer_may_read_what_is_no_secret_and_nothing_else),
	    cmocka_unit_test(test_the_role_pools_is_a_viewer_that_manages_its_pools),
	    cmocka_unit_test(test_the_columns_of_a_row_agree),
	    cmocka_unit_test(test_a_change_is_disruptive_unless_it_is_known_to_be_harmless),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
