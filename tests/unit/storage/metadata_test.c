/* A server without root has the helper examine, format and mount control_metadata.device. */
#include "format_fixture.h"

#include <pthread.h>

#define SUPERBLOCK "meta/daos_control/engine1/superblock"

int __wrap_hw_block_read(const struct hw_env *env, dev_t dev, struct hw_block *ret);
int __wrap_pthread_mutex_lock(pthread_mutex_t *mutex);
int __wrap_pthread_mutex_unlock(pthread_mutex_t *mutex);

/* The helper's code would look for the fixture's device in the machine's sysfs. */
int
__wrap_hw_block_read(const struct hw_env *env, dev_t dev, struct hw_block *ret)
{
	assert_int_equal(dev, FIX_DEVICE);
	*ret = (struct hw_block){.size_bytes = GIB};
	return 0;
}

/* The helper's code runs in the server's only thread here, and would wait for the server's mutex. */
int
__wrap_pthread_mutex_lock(pthread_mutex_t *mutex)
{
	return 0;
}

int
__wrap_pthread_mutex_unlock(pthread_mutex_t *mutex)
{
	return 0;
}

static void
init_host(struct fix *x)
{
	fix_init(x);
	fix_metadata(x);
	x->host.meta_device = fix_path(x, "pmem-meta");
	fix_write(x, "pmem-meta", "");
	fix_tier(x, fix_engine(x, STOR_CLASS_RAM), STOR_CLASS_FILE, "aio0", 7);
	fix_tier(x, fix_engine(x, STOR_CLASS_RAM), STOR_CLASS_FILE, "aio1", 7);
	x->helper = x->not_root = true;
}

static bool
is_mounted(struct fix *x)
{
	struct stor_mount m;

	return stor_find_mount(&x->host, x->host.meta_path, &m) == 0;
}

static bool
needs_format(struct fix *x)
{
	char why[256];
	bool needs;

	assert_int_equal(stor_meta_needs_format(&x->host, &needs, why, sizeof(why), NULL), 0);
	return needs;
}

static bool
has_run_mkfs(struct fix *x)
{
	return strstr(strbuf_str(&x->log), "run /sbin/mkfs.ext4") != NULL;
}

/* Forgets the calls so far. */
static void
reboot_host(struct fix *x)
{
	fix_write(x, "mountinfo", "1 0 8:1 / / rw - ext4 /dev/root rw\n");
	strbuf_fini(&x->log);
	x->log = (struct strbuf)STRBUF_INIT;
}

static void
a_device_is_formatted_once_and_found_after_a_boot(void **state)
{
	struct fix x;

	init_host(&x);
	assert_true(needs_format(&x));
	assert_false(is_mounted(&x) || has_run_mkfs(&x));
	assert_formatted(&x, &plain_req);
	assert_true(is_mounted(&x) && has_run_mkfs(&x));
	assert_true(fix_exists(&x, "meta/daos_control/engine0/daos_nvme.conf"));
	fix_write(&x, SUPERBLOCK, "version: 1\n");

	reboot_host(&x);
	assert_false(needs_format(&x));
	assert_true(is_mounted(&x));
	assert_false(has_run_mkfs(&x));
	assert_true(fix_exists(&x, SUPERBLOCK));
	fix_fini(&x);
}

static void
a_device_that_cannot_be_examined_is_not_taken_for_blank(void **state)
{
	for (int has_helper = 0; has_helper < 2; has_helper++) {
		struct fix              x;
		struct fault            f    = FAULT_INIT;
		struct stor_format_resp resp = {0};
		char                    why[256];
		bool                    needs = true;

		init_host(&x);
		assert_formatted(&x, &plain_req);
		fix_write(&x, SUPERBLOCK, "version: 1\n");
		reboot_host(&x);
		x.helper     = has_helper;
		x.fail_call  = "mount";
		x.fail_errno = EIO;
		assert_true(stor_meta_needs_format(&x.host, &needs, why, sizeof(why), &f) < 0);
		assert_false(needs);
		assert_non_null(strstr(f.description, "cannot use control_metadata.device"));
		(void)stor_format(&x.host, &plain_req, &resp, NULL); /* only its effects count */
		assert_false(resp.ready[0] || resp.ready[1] || has_run_mkfs(&x));
		assert_true(fix_exists(&x, SUPERBLOCK));
		stor_format_resp_fini(&resp);
		fix_fini(&x);
	}
}

static void
a_failed_mkfs_mounts_nothing_and_can_be_repeated(void **state)
{
	struct fix              x;
	struct stor_format_resp resp = {0};

	init_host(&x);
	x.fail_call  = "run";
	x.fail_errno = EIO;
	(void)stor_format(&x.host, &plain_req, &resp, NULL); /* only its effects count */
	assert_true(has_run_mkfs(&x));
	assert_false(resp.ready[0] || resp.ready[1] || is_mounted(&x));
	assert_false(fix_exists(&x, "meta/daos_control") || fix_exists(&x, "aio0"));
	stor_format_resp_fini(&resp);

	x.fail_call = NULL;
	assert_true(needs_format(&x));
	assert_formatted(&x, &plain_req);
	assert_true(fix_exists(&x, "meta/daos_control/engine1/daos_nvme.conf"));
	fix_fini(&x);
}

/* Upstream's helper leaves a blank device mounted after its check. */
static int
check_as_upstream(const struct stor_ops *o, const char *name, const char *method,
		  const struct pbin_message *req_type, const void *req,
		  const struct pbin_message *resp_type, void *resp, struct fault *f)
{
	const struct stor_host *h = &((const struct fix *)o)->host;
	struct stor_mount_args  m = {
	     .source = h->meta_device, .target = h->meta_path, .fstype = "ext4"};
	int r = fix_helper(o, name, method, req_type, req, resp_type, resp, f);

	return r == 0 && str_eq(method, PBIN_METADATA_CHECK) ? fix_mount(o, &m) : r;
}

static void
a_foreign_file_system_is_left_unmounted_and_whole(void **state)
{
	struct fix x;

	init_host(&x);
	x.ops.helper = check_as_upstream;
	fix_write(&x, "pmem-meta", "ext4");
	assert_int_equal(fs_mkdir_all(x.host.meta_path, 0755), 0);
	fix_write(&x, "meta/thesis", "precious");
	assert_true(needs_format(&x));
	assert_false(is_mounted(&x) || has_run_mkfs(&x));
	assert_true(fix_exists(&x, "meta/thesis"));
	fix_fini(&x);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_device_is_formatted_once_and_found_after_a_boot),
	    cmocka_unit_test(a_device_that_cannot_be_examined_is_not_taken_for_blank),
	    cmocka_unit_test(a_foreign_file_system_is_left_unmounted_and_whole),
	    cmocka_unit_test(a_failed_mkfs_mounts_nothing_and_can_be_repeated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
