/* Commands to drives, through both kinds of driver. */
#include "mock_drive.h"

/* ---- scan ---- */

static void
a_scan_describes_drives(void **state)
{
	struct pbin_bdev_scan_req     req  = {0};
	struct pbin_bdev_scan_resp    resp = {0};
	const struct pbin_nvme_ctrlr *c;
	struct machine                m;

	reset_drive();
	mac_init(&m);
	mac_drive(&m, ADDR, 0);
	mac_write(&m, "/sys/bus/pci/devices/" ADDR "/max_link_speed", "8.0 GT/s PCIe\n");
	mac_write(&m, "/sys/bus/pci/devices/" ADDR "/current_link_width", "4\n");
	assert_int_equal(dev_nvme_scan(&m.env, &req, &resp, NULL), 0);
	assert_int_equal(resp.ctrlrs.n, 1);
	c = &resp.ctrlrs.v[0];
	assert_string_equal(c->model, "Fast Drive");
	assert_string_equal(c->serial, "SN1");
	assert_string_equal(c->fw_rev, "1.0");
	assert_string_equal(c->vendor_id, "0x8086");
	assert_string_equal(c->pci_addr, ADDR);
	assert_int_equal(c->socket_id, 1);
	assert_int_equal(c->namespaces.v[0].size, NS_SIZE);
	assert_int_equal(c->health->temperature, 300);
	assert_int_equal(c->health->power_cycles, 256);
	assert_int_equal(c->health->percentage_used, 7);
	assert_true(c->health->avail_spare_warn && !c->health->temp_warn);
	assert_true(c->health->link_max_speed > 7.9e9 && c->health->link_max_speed < 8.1e9);
	assert_int_equal(c->health->link_neg_width, 4);
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &resp);
	mac_fini(&m);
}

static void
only_intels_drives_are_asked_for_their_attributes(void **state)
{
	struct pbin_bdev_scan_req      req  = {0};
	struct pbin_bdev_scan_resp     resp = {0}, other = {0};
	const struct pbin_nvme_health *h;
	struct machine                 m;

	reset_drive();
	drive.intel_smart = true;
	mac_init(&m);
	mac_drive(&m, ADDR, 0);
	assert_int_equal(dev_nvme_scan(&m.env, &req, &resp, NULL), 0);
	h = resp.ctrlrs.v[0].health;
	assert_int_equal(h->wear_leveling_cnt_norm, 97);
	assert_int_equal(h->wear_leveling_cnt_min, 0x101);
	assert_int_equal(h->wear_leveling_cnt_max, 0x202);
	assert_int_equal(h->wear_leveling_cnt_avg, 0x303);
	assert_int_equal(h->thermal_throttle_status, 25);
	assert_int_equal(h->thermal_throttle_event_cnt, 0x1000007);
	assert_int_equal(h->host_bytes_written, 0x060504030201);
	drive.other_vendor = true;
	assert_int_equal(dev_nvme_scan(&m.env, &req, &other, NULL), 0);
	assert_int_equal(other.ctrlrs.v[0].health->host_bytes_written, 0);
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &resp);
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &other);
	mac_fini(&m);
}

static void
files_in_place_of_drives_choose_none(void **state)
{
	char                      *list[] = {TEXT("/var/daos/aio0")}; /* made by the format */
	struct pbin_bdev_scan_req  req    = {.devices = {.v = list, .n = 1}};
	struct pbin_bdev_scan_resp resp   = {0};
	struct machine             m;

	reset_drive();
	mac_init(&m);
	mac_drive(&m, ADDR, 0);
	assert_int_equal(dev_nvme_scan(&m.env, &req, &resp, NULL), 0);
	assert_int_equal(resp.ctrlrs.n, 1);
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &resp);
	mac_fini(&m);
}

static void
what_cannot_be_scanned_is_named(void **state)
{
	static const struct {
		const char *device;
		uint32_t    code;
		const char *says;
	} rows[] = {
	    {"0000:99:00.0", 304, "NVMe SSD [0000:99:00.0] not found"},
	    {"0000:82:00.0", 304, "driver vfio-pci, and the module for SPDK is not installed"},
	    {"nonsense", 303, "nonsense"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		char                      *list[] = {TEXT(rows[i].device)};
		struct pbin_bdev_scan_req  req    = {.devices = {.v = list, .n = 1}};
		struct pbin_bdev_scan_resp resp   = {0};
		struct machine             m;
		struct fault               f = FAULT_INIT;

		reset_drive();
		mac_init(&m);
		mac_drive(&m, ADDR, 0);
		mac_device(&m, "0000:82:00.0", "0x010802\n", "vfio-pci");
		assert_true(dev_nvme_scan(&m.env, &req, &resp, &f) < 0);
		assert_int_equal(f.code, rows[i].code);
		assert_non_null(strstr(f.description, rows[i].says));
		pbin_fini(&PBIN_BDEV_SCAN_RESP, &resp);
		mac_fini(&m);
	}
}

/* ---- format ---- */

/* Ten bytes; what was erased is as large as the device. */
static void
assert_begins(struct machine *m, const char *path, const char *want)
{
	_cleanup_(freep) char *p    = mac_path(m, path);
	_cleanup_(freep) char *text = NULL;

	assert_int_equal(fs_read_file(p, 2 * NS_SIZE, &text, NULL), 0);
	assert_memory_equal(text, want, 10);
}

static void
drives_are_erased_as_they_allow(void **state)
{
	static const struct {
		const char *what;
		bool        no_discard;
		unsigned    fail_opcode, fail_status;
		const char *mounts;
		unsigned    discards;
		const char *error; /* NULL: erased */
	} rows[] = {
	    {"discard", false, 0, 0, "", 1, NULL},
	    {"discard is refused", true, 0, 0, "", 1, NULL},
	    {"broken", false, nvme_admin_identify, NVME_SC_INTERNAL, "", 0, "nternal"},
	    {"mounted", false, 0, 0, "1 1 1:1 / /home rw - xfs /dev/nvme0n1 rw\n", 0, "is mounted"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		char                        *list[] = {TEXT(ADDR)};
		struct pbin_bdev_tier        tier   = {.devices = {.v = list, .n = 1}};
		struct pbin_bdev_format_resp resp   = {0};
		struct machine               m;

		reset_drive();
		drive.no_discard  = rows[i].no_discard;
		drive.fail_opcode = rows[i].fail_opcode;
		drive.fail_status = rows[i].fail_status;
		mac_init(&m);
		mac_drive(&m, ADDR, 0);
		mac_drive(&m, "0000:82:00.0", 1);
		mac_write(&m, "/dev/nvme0n1", "superblock");
		mac_write(&m, "/dev/nvme1n1", "somebody else's");
		mac_write(&m, "/proc/self/mountinfo", rows[i].mounts);
		assert_int_equal(dev_nvme_format(&m.env, &tier, &resp, NULL), 0);
		assert_int_equal(resp.devices.n, 1);
		assert_string_equal(resp.devices.v[0].device, ADDR);
		assert_int_equal(resp.devices.v[0].formatted, rows[i].error == NULL);
		assert_int_equal(resp.devices.v[0].error != NULL, rows[i].error != NULL);
		if (rows[i].error != NULL &&
		    (resp.devices.v[0].error->code != 302 ||
		     strstr(resp.devices.v[0].error->description, rows[i].error) == NULL))
			fail_msg("%s: %s", rows[i].what, resp.devices.v[0].error->description);
		assert_int_equal(drive.discards, rows[i].discards);
		assert_begins(&m, "/dev/nvme0n1",
			      rows[i].error ? "superblock" : "\0\0\0\0\0\0\0\0\0");
		mac_assert(&m, "/dev/nvme1n1", "somebody else's");
		pbin_fini(&PBIN_BDEV_FORMAT_RESP, &resp);
		mac_fini(&m);
	}
}

/* ---- firmware ---- */

static void
firmware_goes_to_the_selected_drives(void **state)
{
	static const struct {
		const char *devices[2];
		const char *model, *revision, *file;
		unsigned    fail_opcode, fail_status;
		uint32_t    code;  /* of the request's fault */
		const char *says;  /* of the request's fault */
		const char *error; /* of the drive */
	} rows[] = {
	    {{ADDR}, NULL, NULL, "new", 0, 0, 0, NULL, ""},
	    {{NULL}, "fast drive", "1.0", "new", 0, 0, 0, NULL, ""},
	    {{NULL}, "Slow Drive", NULL, "new", 0, 0, 306, "matched", NULL},
	    {{NULL}, NULL, "2.0", "new", 0, 0, 306, "matched", NULL},
	    {{ADDR, ADDR}, NULL, NULL, "new", 0, 0, 305, "duplicates", NULL},
	    {{"0000:99:00.0"}, NULL, NULL, "new", 0, 0, 304, "not found", NULL},
	    {{ADDR}, NULL, NULL, "", 0, 0, 0, "missing path", NULL},
	    {{ADDR}, NULL, NULL, "odd", 0, 0, 0, "multiple of 4", NULL},
	    {{ADDR}, NULL, NULL, "absent", 0, 0, 0, "No such file", NULL},
	    {{ADDR},
	     NULL,
	     NULL,
	     "new",
	     nvme_admin_fw_download,
	     NVME_SC_INTERNAL,
	     0,
	     NULL,
	     "download"},
	    {{ADDR},
	     NULL,
	     NULL,
	     "new",
	     nvme_admin_fw_commit,
	     NVME_SCT_CMD_SPECIFIC << 8 | NVME_SC_FIRMWARE_IMAGE,
	     0,
	     NULL,
	     "commit"},
	    {{ADDR},
	     NULL,
	     NULL,
	     "new",
	     nvme_admin_fw_commit,
	     NVME_SCT_CMD_SPECIFIC << 8 | NVME_SC_FW_NEEDS_RESET,
	     0,
	     NULL,
	     ""},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct pbin_nvme_firmware_resp resp = {0};
		struct fault                   f    = FAULT_INIT;
		char          *list[2] = {TEXT(rows[i].devices[0]), TEXT(rows[i].devices[1])};
		struct machine m;
		_cleanup_(freep) char   *file = NULL;
		struct pbin_firmware_req req  = {.devices  = {.v = list, .n = !!list[0] + !!list[1]},
						 .model    = TEXT(rows[i].model),
						 .revision = TEXT(rows[i].revision)};
		int                      r;

		reset_drive();
		drive.fail_opcode = rows[i].fail_opcode;
		drive.fail_status = rows[i].fail_status;
		mac_init(&m);
		mac_drive(&m, ADDR, 0);
		mac_write(&m, "/fw/new", "a new image!");
		mac_write(&m, "/fw/odd", "odd");
		file     = str_format("%s/fw/%s", m.root, rows[i].file);
		req.path = rows[i].file[0] ? file : NULL;
		r        = dev_nvme_firmware_update(&m.env, &req, &resp, &f);
		assert_int_equal(r < 0, rows[i].says != NULL);
		assert_int_equal(f.code, rows[i].code);
		assert_non_null(strstr(f.description, rows[i].says ? rows[i].says : ""));
		if (r == 0 && (resp.results.n != 1 ||
			       (rows[i].error[0] == '\0') != (resp.results.v[0].error[0] == '\0') ||
			       strstr(resp.results.v[0].error, rows[i].error) == NULL))
			fail_msg("row %zu: %s", i, resp.results.v[0].error);
		if (r < 0)
			assert_int_equal(drive.downloads, 0);
		pbin_fini(&PBIN_NVME_FIRMWARE_RESP, &resp);
		mac_fini(&m);
	}
}

static void
firmware_is_activated_or_reported_as_staged(void **state)
{
	static const struct {
		unsigned    commit_status;
		uint8_t     fwug, afi;
		const char *swaps;
		unsigned    downloads, resets;
		const char *error;
	} rows[] = {
	    {0, 0, 0x01, "", 64, 1, ""},
	    {NVME_SC_FW_NEEDS_RESET, 32, 0x01, "", 2, 1, ""},
	    {NVME_SC_FW_NEEDS_CONV_RESET, 0xff, 0x21, "", 64, 0, "conventional reset"},
	    {NVME_SC_FW_NEEDS_SUBSYS_RESET, 48, 0x21, "", 2, 0, "subsystem reset"},
	    {0, 32, 0x21, "", 2, 1, "did not activate"},
	    {0, 32, 0x21, "/dev/nvme0n1p2 partition\n", 2, 0, "but nvme0n1p2 is used for swap"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct pbin_nvme_firmware_resp resp = {0};
		struct pbin_firmware_req       req  = {0};
		struct machine                 m;

		reset_drive();
		drive.fail_opcode = rows[i].commit_status ? nvme_admin_fw_commit : 0;
		drive.fail_status = NVME_SCT_CMD_SPECIFIC << 8 | rows[i].commit_status;
		drive.fwug        = rows[i].fwug;
		drive.afi         = rows[i].afi;
		mac_init(&m);
		mac_drive(&m, ADDR, 0);
		mac_write(&m, "/proc/swaps", rows[i].swaps);
		mac_write(&m, "/fw/new", "");
		req.path = mac_path(&m, "/fw/new");
		assert_int_equal(truncate(req.path, 256 * KIB), 0);
		assert_int_equal(dev_nvme_firmware_update(&m.env, &req, &resp, NULL), 0);
		assert_int_equal(drive.downloads, rows[i].downloads);
		assert_int_equal(drive.resets, rows[i].resets);
		assert_int_equal(str_empty(resp.results.v[0].error), str_empty(rows[i].error));
		assert_non_null(strstr(resp.results.v[0].error, rows[i].error));
		free(req.path);
		pbin_fini(&PBIN_NVME_FIRMWARE_RESP, &resp);
		mac_fini(&m);
	}
}

static void
a_broken_drive_does_not_hide_the_others(void **state)
{
	char                          *list[]  = {TEXT(ADDR), TEXT("0000:82:00.0")};
	struct pbin_firmware_req       update  = {0};
	struct pbin_nvme_firmware_resp updated = {0};
	struct machine                 m;

	reset_drive();
	mac_init(&m);
	mac_drive(&m, list[0], 0);
	mac_drive(&m, list[1], 1);
	mac_write(&m, "/dev/nvme0", "broken");
	for (size_t named = 0; named <= 2; named += 2) {
		struct pbin_bdev_scan_req  req  = {.devices = {.v = list, .n = named}};
		struct pbin_bdev_scan_resp resp = {0};

		assert_int_equal(dev_nvme_scan(&m.env, &req, &resp, NULL), 0);
		assert_int_equal(resp.ctrlrs.n, 2);
		assert_string_equal(resp.ctrlrs.v[0].dev_state, "UNKNOWN");
		assert_non_null(strstr(resp.ctrlrs.v[0].info, ADDR " does not identify itself"));
		assert_string_equal(resp.ctrlrs.v[1].model, "Fast Drive");
		pbin_fini(&PBIN_BDEV_SCAN_RESP, &resp);
	}
	mac_write(&m, "/fw/new", "a new image!");
	update.path = mac_path(&m, "/fw/new");
	assert_int_equal(dev_nvme_firmware_update(&m.env, &update, &updated, NULL), 0);
	assert_non_null(strstr(updated.results.v[0].error, "does not identify itself"));
	assert_string_equal(updated.results.v[1].error, "");
	free(update.path);
	pbin_fini(&PBIN_NVME_FIRMWARE_RESP, &updated);
	mac_fini(&m);
}

static void
a_query_leaves_out_what_is_absent(void **state)
{
	char                          *list[] = {TEXT("0000:99:00.0"), TEXT(ADDR)};
	struct pbin_firmware_req       req    = {.devices = {.v = list, .n = 2}};
	struct pbin_nvme_firmware_resp resp   = {0};
	struct machine                 m;

	reset_drive();
	mac_init(&m);
	mac_drive(&m, ADDR, 0);
	assert_int_equal(dev_nvme_firmware_query(&m.env, &req, &resp, NULL), 0);
	assert_int_equal(resp.results.n, 1);
	assert_string_equal(resp.results.v[0].device.fw_rev, "1.0");
	pbin_fini(&PBIN_NVME_FIRMWARE_RESP, &resp);
	mac_fini(&m);
}

/* ---- drives with a driver for user space, SPDK played ---- */

#define USER_ADDR "0000:82:00.0"
#define VMD_ADDR  "0000:5d:05.5"
#define BEHIND    "5d0505:01:00.0"

static struct {
	int      open_error;
	int      opened, closed, awaited, resets, searches;
	enum dev_access access;
	uint64_t zeroed[2]; /* where */
	size_t   n_zeroed;
} played;

static int
played_find(const struct pci_set *vmds, dev_drives *drives, struct fault *f)
{
	struct dev_drive d = {.text = BEHIND, .driver = DEV_DRIVER_VFIO};

	played.searches++;
	assert_int_equal(vmds->n, 1);
	assert_int_equal(vmds->v[0].bus, 0x5d);
	assert_int_equal(pci_addr_parse(d.text, &d.addr, NULL), 0);
	return vec_push(drives, d);
}

static void
played_attach(struct dev_attachment *drives, size_t n, enum dev_access access)
{
	played.access = access;
	for (struct dev_attachment *a = drives; a < drives + n; a++) {
		if (played.open_error != 0) {
			a->err = fault_plain(a->fault, played.open_error,
					     "drive %s is in use by process 7", a->drive->text);
			continue;
		}
		a->ctrl = &played;
		played.opened++;
	}
}

static int
played_reset(void *ctrl)
{
	played.resets++;
	return 0;
}

static int
played_admin(void *ctrl, struct nvme_passthru_cmd *cmd)
{
	assert_ptr_equal(ctrl, &played);
	assert_true(cmd->timeout_ms > 0);
	return admin(cmd);
}

static int
played_zero(void *ctrl, uint32_t nsid, uint64_t at_bytes, uint64_t len_bytes)
{
	assert_int_equal(nsid, 1);
	assert_int_equal(len_bytes, MIB);
	assert_true(played.n_zeroed < ARRAY_SIZE(played.zeroed));
	played.zeroed[played.n_zeroed++] = at_bytes;
	return 0;
}

static const char *
played_led(void *ctrl)
{
	return "QUICK_BLINK";
}

static void
played_detach(void *ctrl)
{
	played.closed++;
}

static void
played_await_detached(void)
{
	assert_int_equal(played.closed, played.opened);
	played.awaited++;
}

static const struct dev_user_ops played_ops = {.find           = played_find,
					       .attach         = played_attach,
					       .admin          = played_admin,
					       .zero           = played_zero,
					       .reset          = played_reset,
					       .led            = played_led,
					       .detach         = played_detach,
					       .await_detached = played_await_detached};

/* One drive of the kernel, one for user space, one behind a VMD that is for user space. */
static void
init_played(struct machine *m)
{
	memset(&played, 0, sizeof(played));
	reset_drive();
	mac_init(m);
	mac_drive(m, ADDR, 0);
	mac_device(m, USER_ADDR, "0x010802\n", DEV_DRIVER_VFIO);
	mac_device(m, VMD_ADDR, "0x010400\n", DEV_DRIVER_VFIO);
	mac_write(m, "/sys/bus/pci/devices/" VMD_ADDR "/vendor", "0x8086\n");
	mac_write(m, "/sys/bus/pci/devices/" VMD_ADDR "/device", "0x201d\n");
	m->env.user = &played_ops;
}

static void
spdk_reaches_what_the_kernel_does_not(void **state)
{
	static const struct {
		const char *device; /* NULL: all */
		int         open_error;
		size_t      n;
		const char *first, *led;
		const char *error;
	} rows[] = {
	    {USER_ADDR, 0, 1, USER_ADDR, "QUICK_BLINK", NULL},
	    {BEHIND, 0, 1, BEHIND, "QUICK_BLINK", NULL},
	    {VMD_ADDR, 0, 1, BEHIND, "QUICK_BLINK", NULL}, /* all drives behind it */
	    {NULL, 0, 3, ADDR, "NA", NULL},
	    {NULL, -EBUSY, 1, ADDR, "NA", NULL},
	    {USER_ADDR, -EBUSY, 0, NULL, NULL, "process 7"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		char                      *list[] = {TEXT(rows[i].device)};
		struct pbin_bdev_scan_req  req    = {.devices = {.v = list, .n = !!list[0]}};
		struct pbin_bdev_scan_resp resp   = {0};
		struct fault               f      = FAULT_INIT;
		struct machine             m;

		init_played(&m);
		played.open_error = rows[i].open_error;
		assert_int_equal(dev_nvme_scan(&m.env, &req, &resp, &f) < 0, rows[i].error != NULL);
		if (rows[i].error != NULL) {
			assert_non_null(strstr(f.description, rows[i].error));
		} else {
			assert_int_equal(resp.ctrlrs.n, rows[i].n);
			assert_string_equal(resp.ctrlrs.v[0].pci_addr, rows[i].first);
			assert_string_equal(resp.ctrlrs.v[0].led_state, rows[i].led);
			assert_int_equal(resp.ctrlrs.v[0].namespaces.v[0].size, NS_SIZE);
			assert_int_equal(resp.ctrlrs.v[0].health->temperature, 300);
		}
		assert_int_equal(played.opened, played.closed);
		pbin_fini(&PBIN_BDEV_SCAN_RESP, &resp);
		mac_fini(&m);
	}
}

static void
scan_one(struct machine *m, const char *addr)
{
	char                      *list[] = {TEXT(addr)};
	struct pbin_bdev_scan_req  req    = {.devices = {.v = list, .n = 1}};
	struct pbin_bdev_scan_resp resp   = {0};

	assert_int_equal(dev_nvme_scan(&m->env, &req, &resp, NULL), 0);
	assert_int_equal(resp.ctrlrs.n, 1);
	assert_int_equal(resp.ctrlrs.v[0].namespaces.n, 1);
	assert_int_equal(resp.ctrlrs.v[0].namespaces.v[0].size, NS_SIZE);
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &resp);
}

static void
a_scan_attaches_each_drive_once_and_waits_once(void **state)
{
	char *list[] = {TEXT(USER_ADDR), TEXT(VMD_ADDR), TEXT(BEHIND), TEXT(USER_ADDR)};
	struct pbin_bdev_scan_req  req  = {.devices = {.v = list, .n = ARRAY_SIZE(list)}};
	struct pbin_bdev_scan_resp resp = {0};
	struct machine             m;

	init_played(&m);
	assert_int_equal(dev_nvme_scan(&m.env, &req, &resp, NULL), 0);
	assert_int_equal(resp.ctrlrs.n, 2);
	assert_int_equal(played.opened, 2);
	assert_int_equal(played.awaited, 1);
	assert_int_equal(played.access, DEV_ACCESS_READ);
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &resp);
	mac_fini(&m);
}

static void
a_failed_attachment_names_the_device_that_closes_the_group(void **state)
{
	char                      *list[] = {TEXT(USER_ADDR)};
	struct pbin_bdev_scan_req  req    = {.devices = {.v = list, .n = 1}};
	struct pbin_bdev_scan_resp resp   = {0};
	struct fault               f      = FAULT_INIT;
	struct machine             m;

	init_played(&m);
	played.open_error = -EIO;
	mac_write(&m, "/sys/kernel/iommu_groups/7/devices/" USER_ADDR, "");
	mac_write(&m, "/sys/kernel/iommu_groups/7/devices/" ADDR, "");
	mac_link(&m, "/sys/kernel/iommu_groups/7", "/sys/bus/pci/devices/" USER_ADDR "/iommu_group");
	assert_int_equal(dev_nvme_scan(&m.env, &req, &resp, &f), -EIO);
	assert_non_null(strstr(f.description, "group 7 also holds " ADDR ", which has the driver nvme"));
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &resp);
	mac_fini(&m);
}

static void
spdk_gets_only_the_vmds_of_the_request(void **state)
{
	struct machine m;

	init_played(&m);
	mac_device(&m, "0000:d7:05.5", "0x010400\n", DEV_DRIVER_VFIO);
	mac_write(&m, "/sys/bus/pci/devices/0000:d7:05.5/vendor", "0x8086\n");
	mac_write(&m, "/sys/bus/pci/devices/0000:d7:05.5/device", "0x201d\n");
	scan_one(&m, ADDR);
	scan_one(&m, USER_ADDR);
	assert_int_equal(played.searches, 0);
	scan_one(&m, VMD_ADDR);
	scan_one(&m, BEHIND);
	assert_int_equal(played.searches, 2);
	mac_fini(&m);
}

static void
only_a_stale_lock_file_is_removed(void **state)
{
	struct flock           lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	_cleanup_(freep) char *path = NULL;
	struct machine         m;
	int                    engine;

	init_played(&m);
	mac_write(&m, "/var/tmp/spdk_pci_lock_" USER_ADDR, "");
	path   = mac_path(&m, "/var/tmp/spdk_pci_lock_" USER_ADDR);
	engine = open(path, O_RDWR | O_CLOEXEC);
	assert_int_equal(fcntl(engine, F_OFD_SETLK, &lock), 0);
	scan_one(&m, USER_ADDR);
	assert_true(fs_exists(path));
	closep(&engine);
	scan_one(&m, USER_ADDR);
	assert_false(fs_exists(path));
	mac_fini(&m);
}

static void
a_drive_with_nvme_1_0_is_scanned_and_erased(void **state)
{
	char                        *list[] = {TEXT(USER_ADDR)};
	struct pbin_bdev_tier        tier   = {.devices = {.v = list, .n = 1}};
	struct pbin_bdev_format_resp resp   = {0};
	struct machine               m;

	init_played(&m);
	drive.no_namespace_list = true;
	scan_one(&m, USER_ADDR);
	assert_int_equal(dev_nvme_format(&m.env, &tier, &resp, NULL), 0);
	assert_true(resp.devices.v[0].formatted);
	assert_int_equal(played.n_zeroed, 2);
	pbin_fini(&PBIN_BDEV_FORMAT_RESP, &resp);
	mac_fini(&m);
}

static void
spdk_erases_drives(void **state)
{
	static const struct {
		int         open_error;
		const char *error;
	} rows[] = {{0, NULL}, {-EBUSY, "process 7"}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		char                        *list[] = {TEXT(USER_ADDR)};
		struct pbin_bdev_tier        tier   = {.devices = {.v = list, .n = 1}};
		struct pbin_bdev_format_resp resp   = {0};
		struct machine               m;

		init_played(&m);
		played.open_error = rows[i].open_error;
		assert_int_equal(dev_nvme_format(&m.env, &tier, &resp, NULL), 0);
		assert_int_equal(resp.devices.n, 1);
		assert_int_equal(resp.devices.v[0].formatted, rows[i].error == NULL);
		assert_int_equal(played.n_zeroed, rows[i].error ? 0 : 2);
		assert_int_equal(played.zeroed[1], rows[i].error ? 0 : NS_SIZE - MIB);
		if (rows[i].error != NULL)
			assert_non_null(
			    strstr(resp.devices.v[0].error->description, rows[i].error));
		assert_int_equal(played.opened, played.closed);
		pbin_fini(&PBIN_BDEV_FORMAT_RESP, &resp);
		mac_fini(&m);
	}
}

static void
spdk_updates_firmware(void **state)
{
	char                          *list[] = {TEXT(USER_ADDR)};
	struct pbin_firmware_req       req    = {.devices = {.v = list, .n = 1}};
	struct pbin_nvme_firmware_resp resp   = {0};
	struct machine                 m;

	init_played(&m);
	mac_write(&m, "/fw/new", "a new image!");
	req.path = mac_path(&m, "/fw/new");
	assert_int_equal(dev_nvme_firmware_update(&m.env, &req, &resp, NULL), 0);
	assert_int_equal(resp.results.n, 1);
	assert_string_equal(resp.results.v[0].error, "");
	assert_int_equal(drive.commits, 1);
	assert_int_equal(played.resets, 1);
	assert_int_equal(played.opened, 1);
	assert_int_equal(played.closed, 1);
	assert_int_equal(played.access, DEV_ACCESS_WRITE);
	free(req.path);
	pbin_fini(&PBIN_NVME_FIRMWARE_RESP, &resp);
	mac_fini(&m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_scan_describes_drives),
	    cmocka_unit_test(only_intels_drives_are_asked_for_their_attributes),
	    cmocka_unit_test(files_in_place_of_drives_choose_none),
	    cmocka_unit_test(what_cannot_be_scanned_is_named),
	    cmocka_unit_test(drives_are_erased_as_they_allow),
	    cmocka_unit_test(firmware_goes_to_the_selected_drives),
	    cmocka_unit_test(firmware_is_activated_or_reported_as_staged),
	    cmocka_unit_test(a_broken_drive_does_not_hide_the_others),
	    cmocka_unit_test(a_query_leaves_out_what_is_absent),
	    cmocka_unit_test(spdk_reaches_what_the_kernel_does_not),
	    cmocka_unit_test(a_scan_attaches_each_drive_once_and_waits_once),
	    cmocka_unit_test(a_failed_attachment_names_the_device_that_closes_the_group),
	    cmocka_unit_test(spdk_gets_only_the_vmds_of_the_request),
	    cmocka_unit_test(only_a_stale_lock_file_is_removed),
	    cmocka_unit_test(a_drive_with_nvme_1_0_is_scanned_and_erased),
	    cmocka_unit_test(spdk_erases_drives),
	    cmocka_unit_test(spdk_updates_firmware),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
