/* Every way a run of the helper can end. Scripts stand for the helper. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "common/fs.h"
#include "common/str.h"
#include "common/version.h"
#include "pbin/messages.h"
#include "pbin/pbin.h"
#include "temp_dir.h"

static char *
script(const char *body)
{
	_cleanup_(freep) char *text = str_format("#!/bin/sh\n%s\n", body);
	char                  *path = str_format("%s/helper", dir);

	assert_non_null(text);
	assert_non_null(path);
	assert_int_equal(fs_write_atomic(path, text, strlen(text), 0755), 0);
	return path;
}

static int
mount_by(const char *body, uint64_t timeout_ms, struct pbin_mount_resp *resp, struct fault *f)
{
	_cleanup_(freep) char    *path = script(body);
	struct pbin_opts          opts = {.program = path, .timeout_ms = timeout_ms};
	struct pbin_scm_mount_req req = {.forwarded = true, .target = (char *)(uintptr_t) "/mnt/x"};

	return pbin_call(&opts, PBIN_SCM_MOUNT, &PBIN_SCM_MOUNT_REQ, &req, &PBIN_MOUNT_RESP, resp,
			 f);
}

static void
every_failure_is_named(void **state)
{
	static const struct {
		const char *body;
		uint64_t    timeout_ms;
		int         err;
		uint32_t    code;
		const char *says;
	} rows[] = {
	    {"cat >/dev/null; exit 3", 0, -EPERM, 5, "exit status 3"},
	    {"echo no luck >&2; exit 1", 0, -EPERM, 5, "no luck"},
	    {"echo PROGRESS: a >&2; echo no luck >&2; echo PROGRESS: b >&2; exit 1",
	     PBIN_NO_TIMEOUT, -EPERM, 5, "exit status 1: no luck; its last step: b"},
	    {"kill -9 $$", 0, -EPERM, 5, "signal 9"},
	    {"exec sleep 1000", 100, -ETIMEDOUT, 5, "gave no answer in time"},
	    {"echo hello", 0, -EPERM, 5, "not understood"},
	    {"echo '{\"Error\":null}'", 0, -EPERM, 5, "not understood"},
	    {"echo '{\"Error\":null,\"Payload\":{\"Mounted\":\"yes\"}}'", 0, -EPERM, 5, ""},
	    {"echo '{\"Error\":{\"Domain\":\"storage\",\"Code\":104,\"Description\":\"is mounted\","
	     "\"Reason\":\"\",\"Resolution\":\"unmount\"},\"Payload\":null}'; exit 1",
	     0, -EREMOTEIO, 104, "is mounted"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct pbin_mount_resp resp;
		struct fault           f = FAULT_INIT;

		assert_int_equal(mount_by(rows[i].body, rows[i].timeout_ms, &resp, &f),
				 rows[i].err);
		assert_int_equal(f.code, rows[i].code);
		assert_non_null(strstr(f.description, rows[i].says));
		assert_false(resp.mounted);
	}
}

static void
an_answer_is_found_among_other_text(void **state)
{
	struct pbin_mount_resp resp;
	struct fault           f = FAULT_INIT;

	assert_int_equal(mount_by("cat >&2; echo 'EAL: hello'; echo '{\"Error\":null,\"Payload\":"
				  "{\"Target\":\"/mnt/x\",\"Mounted\":true}}'; echo bye",
				  0, &resp, &f),
			 0);
	assert_true(resp.mounted);
	assert_string_equal(resp.target, "/mnt/x");
	pbin_fini(&PBIN_MOUNT_RESP, &resp);
}

static void
the_request_arrives_whole(void **state)
{
	_cleanup_(freep) char *body =
	    str_format("cat > %s/seen; echo '{\"Error\":null,\"Payload\":{}}'", dir);
	_cleanup_(freep) char *seen = str_format("%s/seen", dir);
	_cleanup_(freep) char *text = NULL;
	struct pbin_mount_resp resp;

	assert_int_equal(mount_by(body, 0, &resp, NULL), 0);
	assert_int_equal(fs_read_file(seen, 4096, &text, NULL), 0);
	assert_string_equal(text, "{\"Method\":\"ScmMount\",\"Payload\":{\"Forwarded\":true,"
				  "\"Class\":\"\",\"Device\":\"\",\"Target\":\"/mnt/x\","
				  "\"Ramdisk\":null}}");
}

static void
a_helper_that_cannot_run_is_not_available(void **state)
{
	_cleanup_(freep) char *path = script("exit 0");
	struct pbin_opts       opts = {.program = path};
	struct fault           f    = FAULT_INIT;

	assert_int_equal(chmod(path, 0600), 0);
	assert_true(pbin_check(&opts, NULL, &f) < 0);
	assert_int_equal(f.code, 4);
	f    = (struct fault)FAULT_INIT;
	opts = (struct pbin_opts){.name = "no_such_helper"};
	assert_true(pbin_check(&opts, NULL, &f) < 0);
	assert_int_equal(f.code, 4);
}

static void
the_helper_has_our_version(void **state)
{
	_cleanup_(freep) char *old =
	    script("echo '{\"Error\":null,\"Payload\":{\"Version\":\"1.0.0\",\"AppName\":\"x\"}}'");
	struct pbin_opts opts = {.program = old};
	struct fault     f    = FAULT_INIT;

	assert_int_equal(pbin_check(&opts, NULL, &f), -EPROTONOSUPPORT);
	assert_string_equal(f.description, "version mismatch (server: " DAOS_VERSION
					   "; daos_server_helper: 1.0.0)");

	free(old);
	old          = script("echo '{\"Error\":null,\"Payload\":{\"Version\":\"2.8.3\"}}'");
	opts.program = old;
	assert_int_equal(pbin_check(&opts, NULL, &f), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(every_failure_is_named),
	    cmocka_unit_test(an_answer_is_found_among_other_text),
	    cmocka_unit_test(the_request_arrives_whole),
	    cmocka_unit_test(a_helper_that_cannot_run_is_not_available),
	    cmocka_unit_test(the_helper_has_our_version),
	};

	return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
