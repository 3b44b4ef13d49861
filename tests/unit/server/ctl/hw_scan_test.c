/* Drives of several engines, one of which lacks its own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "common/str.h"
#include "config/config.h"
#include "pbin/pbin.h"
#include "server/ctl/hw_scan.h"
#include "storage/ops.h"

#define ENGINE(n)                                                                                  \
	"- targets: 1\n  storage:\n  - {class: dir, scm_mount: /scm" n "}\n"                       \
	"  - {class: nvme, bdev_list: ['0000:8" n ":00.0']}\n"

/* There is a drive at every address but 0000:81:00.0. */
static int
scan(const struct stor_ops *o, const char *name, const char *method,
     const struct pbin_message *req_type, const void *req, const struct pbin_message *resp_type,
     void *resp, struct fault *f)
{
	assert_string_equal(method, PBIN_BDEV_SCAN);
	memset(resp, 0, resp_type->size);
	vec_foreach (&((const struct pbin_bdev_scan_req *)req)->devices, d) {
		struct pbin_nvme_ctrlr c = {.pci_addr = strdup(*d)};

		assert_int_equal(vec_push(&((struct pbin_bdev_scan_resp *)resp)->ctrlrs, c), 0);
		if (!str_eq(*d, "0000:81:00.0"))
			continue;
		pbin_fini(resp_type, resp);
		return fault_set(f, FAULT_BDEV_NOT_FOUND, "NVMe SSD [%s] not found", *d);
	}
	return 0;
}

static struct stor_host *
new_host(struct stor_ops *ops)
{
	static const char     text[]   = "engines:\n" ENGINE("0") ENGINE("1") ENGINE("2");
	struct cfg_problems   problems = CFG_PROBLEMS_INIT;
	struct cfg_server    *cfg      = NULL;
	struct stor_host     *h        = NULL;
	struct stor_host_opts opts     = {.hostname = "host1", .ops = ops};

	assert_int_equal(cfg_server_load_text("test.yml", text, strlen(text), &cfg, &problems), 0);
	opts.cfg = cfg;
	assert_int_equal(stor_host_new(&opts, &h, NULL), 0);
	(void)cfg_server_free(cfg);
	cfg_problems_fini(&problems);
	return h;
}

static void
a_missing_drive_hides_others_only_when_no_engine_runs(void **state)
{
	struct stor_ops        ops = {.helper = scan};
	struct stor_host      *h   = new_host(&ops);
	struct srv_hw_scan_req req = {.drives = true, .engines = {true, true, true}};

	for (int several = 0; several < 2; several++) {
		struct srv_hw_scan found = {0};

		req.several = several;
		srv_hw_scan_read(h, &req, &found);
		assert_int_equal(found.drives_fault.code, FAULT_BDEV_NOT_FOUND);
		assert_true(found.drives_err < 0);
		assert_int_equal(found.drives.ctrlrs.n, several ? 2 : 0);
		if (several) {
			assert_true(str_starts(found.drives_fault.description, "engine 1: "));
			assert_string_equal(found.drives.ctrlrs.v[0].pci_addr, "0000:80:00.0");
			assert_string_equal(found.drives.ctrlrs.v[1].pci_addr, "0000:82:00.0");
		}
		srv_hw_scan_fini(&found);
	}
	(void)stor_host_free(h);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_missing_drive_hides_others_only_when_no_engine_runs)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
