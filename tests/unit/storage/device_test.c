/* What is asked of the helper before the engines start. */
#include "fixture.h"

#include "pbin/in_use.h"
#include "storage/add_device.h"
#include "storage/device.h"

#define DRIVE "0000:81:00.0"

static struct {
	unsigned calls;
	char     allow[64], nodes[64];
	bool     keep_driver, clean, any_lock;
} asked;

static int
note_request(const struct stor_ops *o, const char *name, const char *method,
	     const struct pbin_message *req_type, const void *req,
	     const struct pbin_message *resp_type, void *resp, struct fault *f)
{
	const struct pbin_bdev_prepare_req *p = req;

	assert_string_equal(method, PBIN_BDEV_PREPARE);
	memset(resp, 0, resp_type->size);
	asked.calls++;
	asked.keep_driver = p->keep_driver;
	(void)snprintf(asked.allow, sizeof(asked.allow), "%s", p->allow_list);
	(void)snprintf(asked.nodes, sizeof(asked.nodes), "%s", p->huge_nodes ? p->huge_nodes : "");
	asked.clean    = p->clean_hugepages && p->clean_lockfiles;
	asked.any_lock = p->clean_lockfiles_any;
	return 0;
}

static void
engines_get_what_they_need(void **state)
{
	static const struct {
		enum stor_class class;
		bool        spdk;
		unsigned    calls;
		const char *allow, *nodes;
	} rows[] = {
	    {STOR_CLASS_NVME, false, 1, DRIVE, "nodes_hp[0]=0"},
	    {STOR_CLASS_NVME, true, 1, DRIVE, "nodes_hp[0]=512"},
	    {STOR_CLASS_FILE, false, 0, "", ""},
	    {STOR_CLASS_FILE, true, 1, "0000:00:00.0", "nodes_hp[0]=512"}, /* and no drive */
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct fix   x;
		struct fault f = FAULT_INIT;

		memset(&asked, 0, sizeof(asked));
		fix_init(&x);
		x.ops.helper = note_request;
		x.host.prep  = (struct stor_prep){
		     .nodes = calloc(1, sizeof(unsigned)), .n_nodes = 1, .pages = 512};
		fix_tier(&x, fix_engine(&x, STOR_CLASS_DIR), rows[i].class, DRIVE, 0);
		if (rows[i].spdk)
			stor_host_set_spdk(&x.host);
		assert_int_equal(stor_nvme_prepare(&x.host, &f), 0);
		assert_int_equal(asked.calls, rows[i].calls);
		assert_string_equal(asked.allow, rows[i].allow);
		assert_string_equal(asked.nodes, rows[i].nodes);
		assert_int_equal(asked.keep_driver, rows[i].calls > 0 && !rows[i].spdk);
		fix_fini(&x);
	}
}

static void
a_drive_that_is_not_there_is_refused(void **state)
{
	struct fix             x;
	struct fault           f     = FAULT_INIT;
	bool                   added = true;
	_cleanup_(freep) char *dir   = NULL;

	memset(&asked, 0, sizeof(asked));
	fix_init(&x);
	x.ops.helper = note_request;
	fix_tier(&x, fix_engine(&x, STOR_CLASS_DIR), STOR_CLASS_NVME, DRIVE, 0);
	fix_tier(&x, fix_engine(&x, STOR_CLASS_DIR), STOR_CLASS_FILE, "/file", 0);
	assert_int_equal(stor_nvme_rebind(&x.host, "0000:82:00.0", &f), -ENODEV);
	assert_string_equal(f.description, "there is no drive at 0000:82:00.0");
	assert_int_equal(stor_nvme_add_device(&x.host, 0, false, -1, "0000:82:00.0", &added, &f),
			 -ENODEV);
	assert_false(added);
	assert_int_equal(stor_nvme_add_device(&x.host, 1, false, -1, "0000:82:00.0", &added, &f),
			 -EINVAL);
	assert_non_null(strstr(f.description, "is of class file, not nvme"));
	assert_int_equal(asked.calls, 0);
	dir = fix_path(&x, "hw/sys/bus/pci/devices/0000:82:00.0");
	assert_int_equal(fs_mkdir_all(dir, 0755), 0);
	fix_write(&x, "hw/sys/bus/pci/devices/0000:82:00.0/class", "0x010802\n");
	assert_int_equal(stor_nvme_rebind(&x.host, "0000:82:00.0", &f), 0);
	assert_string_equal(asked.allow, "0000:82:00.0");
	fix_fini(&x);
}

static void
plug_drive(struct fix *x, const char *addr)
{
	_cleanup_(freep) char *name = str_format("hw/sys/bus/pci/devices/%s/class", addr);
	_cleanup_(freep) char *dir  = str_format("%s/hw/sys/bus/pci/devices/%s", x->dir, addr);

	assert_int_equal(fs_mkdir_all(dir, 0755), 0);
	fix_write(x, name, "0x010802\n");
}

/* Upstream's engine does not start if its device file names an empty slot. */
static void
an_added_drive_takes_the_place_of_the_only_empty_slot(void **state)
{
	static const char *const addrs[] = {DRIVE, "0000:82:00.0", "0000:83:00.0"};
	static const struct {
		bool is_plugged[3], want_named[3];
	} rows[] = {
	    {{true, false, true}, {true, false, true}},
	    {{false, true, true}, {false, true, true}},
	    {{true, true, true}, {true, true, true}},
	    {{false, false, true}, {true, true, true}}, /* it may replace either */
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct fix             x;
		struct stor_engine    *e;
		struct stor_tier      *t;
		bool                   added;
		_cleanup_(freep) char *dir  = NULL;
		_cleanup_(freep) char *text = NULL;

		fix_init(&x);
		stor_host_set_spdk(&x.host);
		e              = fix_engine(&x, STOR_CLASS_DIR);
		t              = fix_tier(&x, e, STOR_CLASS_NVME, addrs[0], 0);
		t->cap_devices = ARRAY_SIZE(addrs);
		t->devices     = reallocarray(t->devices, t->cap_devices, sizeof(*t->devices));
		assert_non_null(t->devices);
		t->devices[t->n_devices++] = strdup(addrs[1]);
		dir                        = fix_path(&x, "scm0");
		assert_int_equal(fs_mkdir_all(dir, 0755), 0);
		for (size_t k = 0; k < ARRAY_SIZE(addrs); k++)
			if (rows[i].is_plugged[k])
				plug_drive(&x, addrs[k]);
		assert_int_equal(
		    stor_nvme_add_device(&x.host, 0, false, -1, addrs[2], &added, NULL), 0);
		assert_int_equal(
		    stor_nvme_add_device(&x.host, 0, false, -1, addrs[2], &added, NULL), 0);
		assert_int_equal(fs_read_file(e->nvme_conf, MIB, &text, NULL), 0);
		for (size_t k = 0; k < ARRAY_SIZE(addrs); k++)
			assert_int_equal(strstr(text, addrs[k]) != NULL, rows[i].want_named[k]);
		fix_fini(&x);
	}
}

static void
what_a_killed_engine_left_is_removed(void **state)
{
	struct fix x;

	memset(&asked, 0, sizeof(asked));
	fix_init(&x);
	x.ops.helper = note_request;
	fix_tier(&x, fix_engine(&x, STOR_CLASS_DIR), STOR_CLASS_NVME, DRIVE, 0);
	fix_tier(&x, fix_engine(&x, STOR_CLASS_DIR), STOR_CLASS_FILE, "/file", 0);
	(void)fix_engine(&x, STOR_CLASS_DIR);
	assert_false(stor_engine_leaves(&x.host, 0)); /* the kernel cleans up after itself */
	assert_int_equal(stor_engine_after_exit(&x.host, 0, NULL), 0);
	assert_int_equal(asked.calls, 0);

	stor_host_set_spdk(&x.host);
	assert_true(stor_engine_leaves(&x.host, 0));
	assert_int_equal(stor_engine_after_exit(&x.host, 0, NULL), 0);
	assert_int_equal(asked.calls, 1);
	assert_true(asked.clean);
	assert_false(asked.any_lock);
	assert_string_equal(asked.allow, DRIVE);
	assert_int_equal(stor_engine_clean(&x.host, 1, NULL),
			 0); /* hugepages, and no drive's lock */
	assert_int_equal(asked.calls, 2);
	assert_string_equal(asked.allow, "");
	assert_false(stor_engine_leaves(&x.host, 2));
	fix_fini(&x);
}

/* A helper that gives a VMD to SPDK and finds two drives behind it. */
static int
play_vmd(const struct stor_ops *o, const char *name, const char *method,
	 const struct pbin_message *req_type, const void *req, const struct pbin_message *resp_type,
	 void *resp, struct fault *f)
{
	static const char *const addrs[] = {"5d0505:01:00.0", "5d0505:03:00.0"};

	memset(resp, 0, resp_type->size);
	if (str_eq(method, PBIN_BDEV_PREPARE)) {
		((struct pbin_bdev_prepare_resp *)resp)->vmd_prepared = true;
		return 0;
	}
	assert_string_equal(method, PBIN_BDEV_SCAN);
	assert_true(((const struct pbin_bdev_scan_req *)req)->vmd_enabled);
	for (size_t i = 0; i < ARRAY_SIZE(addrs); i++) {
		struct pbin_nvme_ctrlr c = {.pci_addr = strdup(addrs[i])};

		assert_int_equal(vec_push(&((struct pbin_bdev_scan_resp *)resp)->ctrlrs, c), 0);
	}
	return 0;
}

static void
spdk_is_told_of_drives_behind_a_vmd(void **state)
{
	static const char *const want[] = {"\"5d0505:01:00.0\"", "\"5d0505:03:00.0\"",
					   "\"vmd_enable\"", "\"end\": 255"};
	struct fix               x;
	struct stor_engine      *e;
	_cleanup_(freep) char   *dir  = NULL;
	_cleanup_(freep) char   *text = NULL;

	fix_init(&x);
	x.ops.helper = play_vmd;
	e            = fix_engine(&x, STOR_CLASS_DIR);
	dir          = fix_path(&x, "scm0");
	assert_int_equal(fs_mkdir_all(dir, 0755), 0);
	fix_tier(&x, e, STOR_CLASS_NVME, "0000:5d:05.5", 0);
	stor_host_set_spdk(&x.host);
	assert_int_equal(stor_nvme_prepare(&x.host, NULL), 0);
	assert_int_equal(stor_engine_conf_write(&x.host, e, NULL), 0);
	assert_int_equal(fs_read_file(e->nvme_conf, MIB, &text, NULL), 0);
	for (size_t i = 0; i < ARRAY_SIZE(want); i++)
		assert_non_null(strstr(text, want[i]));
	assert_null(strstr(text, "0000:5d:05.5"));
	fix_fini(&x);
}

static struct {
	bool is_ours;
	int  prepare_error;
	bool has_scanned;
} discovery;

/* A helper that finds one of the host's drives unused. */
static int
mock_discovery(const struct stor_ops *o, const char *name, const char *method,
	       const struct pbin_message *req_type, const void *req,
	       const struct pbin_message *resp_type, void *resp, struct fault *f)
{
	memset(resp, 0, resp_type->size);
	if (str_eq(method, PBIN_PING))
		((struct pbin_ping_resp *)resp)->kernel_nvme = discovery.is_ours;
	else if (str_eq(method, PBIN_IN_USE))
		((struct pbin_in_use_resp *)resp)->unused = strdup(DRIVE);
	else if (str_eq(method, PBIN_BDEV_SCAN))
		discovery.has_scanned = true;
	else if (note_request(o, name, method, req_type, req, resp_type, resp, f) == 0 &&
		 discovery.prepare_error != 0)
		return fault_plain(f, discovery.prepare_error, "no driver");
	return 0;
}

static void
a_scan_without_configured_drives_takes_only_unused_ones_from_the_kernel(void **state)
{
	static const struct {
		bool        is_ours;
		int         prepare_error, want;
		const char *allow;
	} rows[] = {
	    {true, 0, 0, ""},
	    {false, 0, 0, DRIVE},
	    {false, -EBUSY, 0, DRIVE}, /* it has found a user meanwhile */
	    {false, -EIO, -EIO, DRIVE},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct fix                 x;
		struct pbin_bdev_scan_resp found;
		struct fault               f = FAULT_INIT;

		memset(&asked, 0, sizeof(asked));
		discovery.is_ours       = rows[i].is_ours;
		discovery.prepare_error = rows[i].prepare_error;
		discovery.has_scanned   = false;
		fix_init(&x);
		x.ops.helper = mock_discovery;
		plug_drive(&x, DRIVE);
		plug_drive(&x, "0000:82:00.0");
		assert_int_equal(stor_nvme_discover(&x.host, &found, &f), rows[i].want);
		assert_int_equal(f.set, rows[i].want != 0);
		assert_int_equal(asked.calls, !rows[i].is_ours);
		assert_string_equal(asked.allow, rows[i].allow);
		assert_int_equal(discovery.has_scanned, rows[i].want == 0);
		pbin_fini(&PBIN_BDEV_SCAN_RESP, &found);
		fix_fini(&x);
	}
}

#define SYSTEM_DRIVE "0000:01:00.0"
#define VMD          "0000:5d:05.5"
#define BEHIND_VMD   "5d0505:01:00.0"

static struct strbuf updated;

static int
play_firmware(const struct stor_ops *o, const char *name, const char *method,
	      const struct pbin_message *req_type, const void *req,
	      const struct pbin_message *resp_type, void *resp, struct fault *f)
{
	static const char *const        drives[] = {SYSTEM_DRIVE, DRIVE, BEHIND_VMD};
	const struct pbin_firmware_req *asks     = req;
	struct pbin_nvme_firmware_resp *answer   = memset(resp, 0, resp_type->size);

	if (str_eq(method, PBIN_NVME_FIRMWARE_UPDATE)) {
		assert_int_not_equal(asks->devices.n, 0); /* that would be all */
		vec_foreach (&asks->devices, drive)
			strbuf_addf(&updated, "%s;", *drive);
		return 0;
	}
	for (size_t i = 0; i < ARRAY_SIZE(drives); i++) {
		struct pbin_nvme_firmware_result row = {.device.pci_addr = strdup(drives[i])};

		assert_int_equal(vec_push(&answer->results, row), 0);
	}
	return 0;
}

static void
firmware_goes_only_to_configured_or_named_drives(void **state)
{
	static const struct {
		const char *configured, *named, *want;
	} rows[] = {
	    {DRIVE, NULL, DRIVE ";"},
	    {VMD, NULL, BEHIND_VMD ";"},
	    {DRIVE, SYSTEM_DRIVE, SYSTEM_DRIVE ";"},
	    {"0000:82:00.0", NULL, ""},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct pbin_firmware_req       req  = {.path = TEXT("")};
		struct pbin_nvme_firmware_resp resp = {0};
		struct fault                   f    = FAULT_INIT;
		struct fix                     x;

		fix_init(&x);
		x.ops.helper = play_firmware;
		fix_tier(&x, fix_engine(&x, STOR_CLASS_DIR), STOR_CLASS_NVME, rows[i].configured,
			 0);
		if (rows[i].named != NULL)
			assert_int_equal(vec_push(&req.devices, TEXT(rows[i].named)), 0);
		assert_int_equal(stor_nvme_firmware_update(&x.host, &req, &resp, &f) < 0,
				 str_empty(rows[i].want));
		assert_string_equal(strbuf_str(&updated), rows[i].want);
		strbuf_fini(&updated);
		vec_fini(&req.devices);
		fix_fini(&x);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(spdk_is_told_of_drives_behind_a_vmd),
	    cmocka_unit_test(
		a_scan_without_configured_drives_takes_only_unused_ones_from_the_kernel),
	    cmocka_unit_test(what_a_killed_engine_left_is_removed),
	    cmocka_unit_test(engines_get_what_they_need),
	    cmocka_unit_test(firmware_goes_only_to_configured_or_named_drives),
	    cmocka_unit_test(a_drive_that_is_not_there_is_refused),
	    cmocka_unit_test(an_added_drive_takes_the_place_of_the_only_empty_slot),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
