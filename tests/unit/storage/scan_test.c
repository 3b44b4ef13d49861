/* SCM part of a scan. */
#include <fcntl.h>

#include "format_fixture.h"

static void
without_usage_nothing_is_found(void **state)
{
	struct stor_scan_req  req  = {0};
	struct stor_scan_resp resp = {0};
	struct fix            x;

	fix_init(&x);
	assert_int_equal(stor_scan_scm(&x.host, &req, &resp, NULL), 0);
	fix_engine(&x, STOR_CLASS_RAM);
	assert_int_equal(stor_scan_scm(&x.host, &req, &resp, NULL), 0);
	assert_int_equal(resp.namespaces.n, 0);
	stor_scan_resp_fini(&resp);
	fix_fini(&x);
}

static void
usage_needs_engines(void **state)
{
	struct stor_scan_req  req  = {.usage = true};
	struct stor_scan_resp resp = {0};
	struct fault          f    = FAULT_INIT;
	struct fix            x;

	fix_init(&x);
	assert_int_equal(stor_scan_scm(&x.host, &req, &resp, &f), -ENODEV);
	assert_true(f.set);
	fix_fini(&x);
}

static void
usage_shows_a_namespace_an_engine(void **state)
{
	struct stor_scan_req      req  = {.usage = true, .ready = {true, false}, .rank = {7, 8}};
	struct stor_scan_resp     resp = {0};
	const struct stor_scm_ns *ns;
	struct fix                x;

	fix_init(&x);
	fix_engine(&x, STOR_CLASS_RAM)->numa_node = 1;
	fix_engine(&x, STOR_CLASS_DIR);
	assert_formatted(&x, &plain_req);
	fix_write(&x, "scm0/data", "x");
	assert_int_equal(stor_scan_scm(&x.host, &req, &resp, NULL), 0);
	assert_int_equal(resp.namespaces.n, 2);
	ns = &resp.namespaces.v[0];
	assert_string_equal(ns->blockdev, "ramdisk");
	assert_int_equal(ns->scm_class, STOR_CLASS_RAM);
	assert_int_equal(ns->numa_node, 1);
	assert_int_equal(ns->size_bytes, 6 * GIB);
	assert_string_equal(ns->mount, x.host.engines[0].scm_mount);
	assert_int_equal(ns->rank, 7);
	assert_int_equal(ns->total_bytes, 6 * GIB);
	assert_int_equal(ns->avail_bytes, 5 * GIB);
	assert_int_equal(ns->usable_bytes, 4 * GIB - 17 * MIB);
	ns = &resp.namespaces.v[1]; /* not ready */
	assert_int_equal(ns->rank, STOR_RANK_NIL);
	assert_int_equal(ns->size_bytes, 0);
	assert_int_equal(ns->total_bytes + ns->avail_bytes + ns->usable_bytes, 0);
	stor_scan_resp_fini(&resp);
	fix_fini(&x);
}

/* Occupies a huge page, like each small file of a tmpfs with huge=always. */
static void
write_padded(struct fix *x, const char *name)
{
	_cleanup_(freep) char *path = fix_path(x, name);
	int                    fd;

	fix_write(x, name, "x");
	fd = open(path, O_WRONLY | O_CLOEXEC);
	assert_int_equal(fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, 2 * MIB), 0);
	close(fd);
}

static uint64_t
scan_usable(const struct fix *x)
{
	struct stor_scan_req  req  = {.usage = true, .ready = {true}};
	struct stor_scan_resp resp = {0};
	uint64_t              usable;

	assert_int_equal(stor_scan_scm(&x->host, &req, &resp, NULL), 0);
	assert_int_equal(resp.namespaces.v[0].avail_bytes, 5 * GIB);
	usable = resp.namespaces.v[0].usable_bytes;
	stor_scan_resp_fini(&resp);
	return usable;
}

static void
padding_of_huge_pages_is_usable(void **state)
{
	struct fix x;
	char      *database;
	uint64_t   before;

	fix_init(&x);
	fix_engine(&x, STOR_CLASS_RAM)->scm_huge = true;
	assert_formatted(&x, &plain_req);
	fix_write(&x, "scm0/data", "x");
	before   = scan_usable(&x);
	database = fix_path(&x, "scm0/control_raft");
	assert_int_equal(mkdir(database, 0700), 0);
	free(database);
	write_padded(&x, "scm0/superblock");
	write_padded(&x, "scm0/control_raft/metadata1");
	assert_int_equal(scan_usable(&x) - before, 2 * (2 * MIB - 4 * KIB));

	x.host.engines[0].scm_huge = false;
	assert_int_equal(scan_usable(&x), 4 * GIB - 17 * MIB);
	fix_fini(&x);
}

/* A helper that finds two namespaces. */
static int
play_pmem(const struct stor_ops *o, const char *name, const char *method,
	  const struct pbin_message *req_type, const void *req,
	  const struct pbin_message *resp_type, void *resp, struct fault *f)
{
	assert_string_equal(method, PBIN_SCM_SCAN);
	memset(resp, 0, resp_type->size);
	for (int i = 1; i >= 0; i--) {
		struct pbin_scm_namespace n = {.uuid      = str_format("uuid%d", i),
					       .blockdev  = str_format("pmem%d", i),
					       .name      = str_format("namespace%d.0", i),
					       .numa_node = i,
					       .size      = (i + 1) * (int64_t)GIB};

		assert_int_equal(vec_push(&((struct pbin_scm_scan_resp *)resp)->namespaces, n), 0);
	}
	return 0;
}

static void
persistent_memory_is_shown_as_it_is(void **state)
{
	struct stor_scan_req      req  = {.usage = true, .ready = {true, false}, .rank = {7, 8}};
	struct stor_scan_resp     resp = {0};
	struct fault              f    = FAULT_INIT;
	const struct stor_scm_ns *ns;
	_cleanup_(freep) char    *dir = NULL;
	struct fix                x;

	fix_init(&x);
	x.ops.helper = play_pmem;
	fix_engine(&x, STOR_CLASS_DCPM);
	fix_engine(&x, STOR_CLASS_DCPM);
	dir = fix_path(&x, "scm0");
	assert_int_equal(fs_mkdir_all(dir, 0755), 0);
	assert_int_equal(stor_scan_scm(&x.host, &req, &resp, NULL), 0);
	assert_int_equal(resp.namespaces.n, 2);
	ns = &resp.namespaces.v[0];
	assert_string_equal(ns->blockdev, "pmem0");
	assert_string_equal(ns->name, "namespace0.0");
	assert_string_equal(ns->uuid, "uuid0");
	assert_string_equal(ns->device, x.host.engines[0].scm_device);
	assert_int_equal(ns->size_bytes, GIB);
	assert_int_equal(ns->rank, 7);
	ns = &resp.namespaces.v[1]; /* not ready: no usage */
	assert_string_equal(ns->blockdev, "pmem1");
	assert_int_equal(ns->numa_node, 1);
	assert_int_equal(ns->size_bytes, 2 * GIB);
	assert_int_equal(ns->total_bytes, 0);
	stor_scan_resp_fini(&resp);

	fix_engine(&x, STOR_CLASS_DCPM); /* there is no pmem2 */
	assert_int_equal(stor_scan_scm(&x.host, &req, &resp, &f), -ENODEV);
	assert_non_null(strstr(f.description, "pmem2"));
	fix_fini(&x);
}

/* Two engines cannot both have all of one disk. */
static void
directories_share_their_file_system(void **state)
{
	struct stor_scan_req  req  = {.usage = true, .ready = {true, true}, .rank = {7, 8}};
	struct stor_scan_resp resp = {0};
	struct fix            x;

	fix_init(&x);
	fix_engine(&x, STOR_CLASS_DIR);
	fix_engine(&x, STOR_CLASS_DIR);
	assert_formatted(&x, &plain_req);
	x.avail_bytes = 10 * GIB;
	assert_int_equal(stor_scan_scm(&x.host, &req, &resp, NULL), 0);
	vec_foreach (&resp.namespaces, ns) {
		assert_int_equal(ns->avail_bytes, 10 * GIB);
		assert_int_equal(ns->usable_bytes, 4 * GIB - 17 * MIB);
	}
	stor_scan_resp_fini(&resp);
	fix_fini(&x);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(without_usage_nothing_is_found),
	    cmocka_unit_test(usage_needs_engines),
	    cmocka_unit_test(usage_shows_a_namespace_an_engine),
	    cmocka_unit_test(padding_of_huge_pages_is_usable),
	    cmocka_unit_test(persistent_memory_is_shown_as_it_is),
	    cmocka_unit_test(directories_share_their_file_system),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
