/* How a format groups the NVMe drives of two engines with three tiers each into requests. */
#include <sys/wait.h>

#include "format_fixture.h"

#define N_TIERS  3
#define N_DRIVES 6
#define WAL0     "0000:01:00.0"
#define META0    "0000:02:00.0"
#define DATA0    "0000:03:00.0"
#define WAL1     "0000:04:00.0"
#define META1    "0000:05:00.0"
#define DATA1    "0000:06:00.0"
#define ENGINE0  WAL0 " " META0 " " DATA0
#define ENGINE1  WAL1 " " META1 " " DATA1

/* A request is recorded as "TIER/ROLES DRIVE...". */
#define JOINT(drives) "0/0 " drives "\n"
#define EACH_TIER                                                                                  \
	"1/4 " WAL0 "\n2/2 " META0 "\n3/1 " DATA0 "\n1/4 " WAL1 "\n2/2 " META1 "\n3/1 " DATA1 "\n"

static const char *const drives[N_DRIVES] = {WAL0, META0, DATA0, WAL1, META1, DATA1};
static const uint32_t    roles[N_TIERS]   = {STOR_ROLE_WAL, STOR_ROLE_META, STOR_ROLE_DATA};

struct host {
	struct fix    x; /* first: the helper finds the host by it */
	bool          has_upstream_helper;
	const char   *fatal_drive; /* it passes its check, and then fails a whole request ... */
	int           fatal_errno; /* ... with this error */
	struct strbuf requests;
};

static int
helper(const struct stor_ops *o, const char *name, const char *method,
       const struct pbin_message *req_type, const void *req, const struct pbin_message *resp_type,
       void *resp, struct fault *f)
{
	struct host *h        = (struct host *)(uintptr_t)o;
	bool         is_fatal = false;
	int          r;

	if (str_eq(method, PBIN_BDEV_FORMAT)) {
		const struct pbin_bdev_tier *t =
		    &((const struct pbin_bdev_format_req *)req)->properties;

		strbuf_addf(&h->requests, "%u/%u", (unsigned)t->tier, (unsigned)t->roles);
		vec_foreach (&t->devices, d) {
			strbuf_addf(&h->requests, " %s", *d);
			is_fatal = is_fatal || str_eq(*d, h->fatal_drive);
		}
		strbuf_add(&h->requests, "\n");
	}
	if (is_fatal)
		return fault_plain(f, -h->fatal_errno, "the request has failed");
	r = fix_helper(o, name, method, req_type, req, resp_type, resp, f);
	if (r == 0 && str_eq(method, PBIN_PING))
		((struct pbin_ping_resp *)resp)->kernel_nvme = !h->has_upstream_helper;
	return r;
}

static void
host_init(struct host *h)
{
	*h = (struct host){.requests = STRBUF_INIT};
	fix_init(&h->x);
	fix_metadata(&h->x);
	h->x.ops.helper = helper;
	h->x.helper     = true;
	h->x.drives     = ENGINE0 " " ENGINE1 " 0000:07:00.0";
	for (size_t i = 0; i < N_DRIVES; i++) {
		if (i % N_TIERS == 0)
			fix_engine(&h->x, STOR_CLASS_RAM);
		fix_tier(&h->x, &h->x.host.engines[i / N_TIERS], STOR_CLASS_NVME, drives[i],
			 roles[i % N_TIERS]);
	}
}

static void
host_fini(struct host *h)
{
	strbuf_fini(&h->requests);
	fix_fini(&h->x);
}

/* Formats, and expects these requests, and `error` in the rows of exactly the `failed` drives. */
static void
assert_format(struct host *h, const struct stor_format_req *req, const char *requests,
	      const char *failed, const char *error)
{
	struct stor_format_resp resp     = {0};
	bool                    ready[2] = {true, true};

	strbuf_reset(&h->requests);
	format(&h->x, req, &resp);
	assert_string_equal(strbuf_str(&h->requests), requests);
	assert_int_equal(resp.bdev.n, N_DRIVES);
	for (size_t i = 0; i < N_DRIVES; i++) {
		bool fails = strstr(failed, drives[i]) != NULL;

		assert_row(&resp.bdev.v[i], drives[i],
			   fails ? STOR_STATUS_ERR_NVME : STOR_STATUS_SUCCESS, fails ? error : "",
			   "");
		assert_int_equal(resp.bdev.v[i].role_bits, roles[i % N_TIERS]);
		ready[i / N_TIERS] &= !fails;
	}
	for (size_t i = 0; i < ARRAY_SIZE(ready); i++) {
		assert_int_equal(resp.ready[i], ready[i]);
		assert_int_equal(fs_exists(h->x.host.engines[i].nvme_conf), ready[i]);
		assert_int_equal(fs_exists(h->x.host.engines[i].marker), !ready[i]);
	}
	stor_format_resp_fini(&resp);
}

static void
our_helper_gets_one_request(void **state)
{
	struct host h;

	host_init(&h);
	assert_format(&h, &plain_req, JOINT(ENGINE0 " " ENGINE1), "", "");
	assert_format(&h, &force_req, JOINT(ENGINE0 " " ENGINE1), "", "");
	host_fini(&h);
}

static void
upstreams_helper_gets_one_for_each_tier(void **state)
{
	struct host h;

	host_init(&h);
	h.has_upstream_helper = true;
	assert_format(&h, &plain_req, EACH_TIER, "", "");
	host_fini(&h);
}

static void
a_failed_drive_fails_only_its_engine(void **state)
{
	struct host h;

	host_init(&h);
	h.x.fail_call  = "erase";
	h.x.fail_path  = META0;
	h.x.fail_errno = EBUSY;
	assert_format(&h, &plain_req, JOINT(ENGINE0 " " ENGINE1), META0, "busy");
	host_fini(&h);
}

static void
a_drive_that_fails_its_check_is_left_out(void **state)
{
	struct host h;

	host_init(&h);
	h.x.drives = ENGINE0 " " WAL1 " " DATA1;
	assert_format(&h, &plain_req, JOINT(ENGINE0 " " WAL1 " " DATA1), META1, "not found");
	host_fini(&h);
}

static void
a_drive_that_fails_a_request_fails_only_its_tier(void **state)
{
	struct host h;

	host_init(&h);
	h.fatal_drive = META0;
	h.fatal_errno = ENODEV;
	assert_format(&h, &plain_req, JOINT(ENGINE0 " " ENGINE1) EACH_TIER, META0,
		      "the request has failed");
	host_fini(&h);
}

static void
a_request_that_timed_out_is_not_repeated(void **state)
{
	struct host h;

	host_init(&h);
	h.fatal_drive = META0;
	h.fatal_errno = ETIMEDOUT;
	assert_format(&h, &plain_req, JOINT(ENGINE0 " " ENGINE1), ENGINE0 " " ENGINE1,
		      "the request has failed");
	host_fini(&h);
}

static int
stop_at_drive(const char *step, const char *object, void *drive)
{
	return str_eq(step, "bdev-format") && str_eq(object, drive) ? -ECANCELED : 0;
}

static void
a_drive_whose_step_is_stopped_is_left_out(void **state)
{
	struct stor_format_req req = plain_req;
	struct host            h;

	req.on_step     = stop_at_drive;
	req.on_step_arg = TEXT(WAL1);
	host_init(&h);
	assert_format(&h, &req, JOINT(ENGINE0 " " META1 " " DATA1), WAL1, "stopped before");
	host_fini(&h);
}

static void
drives_are_kept_if_their_scm_fails_or_is_formatted(void **state)
{
	struct stor_format_resp resp = {0};
	struct host             h;

	host_init(&h);
	h.x.fail_call  = "mount";
	h.x.fail_path  = "/scm0";
	h.x.fail_errno = EIO;
	format(&h.x, &plain_req, &resp);
	assert_string_equal(strbuf_str(&h.requests), JOINT(ENGINE1));
	assert_int_equal(resp.bdev.n, 1 + N_TIERS);
	assert_row(&resp.bdev.v[0], STOR_NIL_NAME, STOR_STATUS_SUCCESS, "", "SCM format failed");
	assert_true(!resp.ready[0] && resp.ready[1]);
	stor_format_resp_fini(&resp);

	h.x.fail_call = NULL;
	fix_write(&h.x, "meta/daos_control/engine1/superblock", "version: 1\n");
	strbuf_reset(&h.requests);
	assert_formatted(&h.x, &plain_req);
	assert_string_equal(strbuf_str(&h.requests), JOINT(ENGINE0));
	host_fini(&h);
}

/* Returns false if the format has fewer calls than that. */
static bool
kill_before_call(struct host *h, unsigned at)
{
	pid_t pid = fork();
	int   status;

	assert_true(pid >= 0);
	if (pid == 0) {
		struct stor_format_resp resp = {0};

		h->x.kill_at = at;
		(void)stor_format(&h->x.host, &plain_req, &resp, NULL);
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	return WIFSIGNALED(status);
}

static void
killed_before_any_call_the_next_format_completes(void **state)
{
	bool is_killed = true;

	for (unsigned at = 1; is_killed; at++) {
		struct host h;

		host_init(&h);
		is_killed = kill_before_call(&h, at);
		assert_true(is_killed || at > N_DRIVES);
		assert_format(&h, &plain_req, JOINT(ENGINE0 " " ENGINE1), "", "");
		host_fini(&h);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(our_helper_gets_one_request),
	    cmocka_unit_test(upstreams_helper_gets_one_for_each_tier),
	    cmocka_unit_test(a_failed_drive_fails_only_its_engine),
	    cmocka_unit_test(a_drive_that_fails_its_check_is_left_out),
	    cmocka_unit_test(a_drive_that_fails_a_request_fails_only_its_tier),
	    cmocka_unit_test(a_request_that_timed_out_is_not_repeated),
	    cmocka_unit_test(a_drive_whose_step_is_stopped_is_left_out),
	    cmocka_unit_test(drives_are_kept_if_their_scm_fails_or_is_formatted),
	    cmocka_unit_test(killed_before_any_call_the_next_format_completes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
