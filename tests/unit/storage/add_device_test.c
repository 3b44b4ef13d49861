/* The device file of a running engine, whose drives behind a VMD cannot be scanned. */
#include "fixture.h"

#include "storage/add_device.h"
#include "storage/nvme_conf_compare.h"

#define VMD       "0000:5d:05.5"
#define OTHER_VMD "0000:85:05.5"
#define FIRST     "5d0505:01:00.0"
#define SECOND    "5d0505:03:00.0"
#define ADDED     "5d0505:05:00.0"
#define DIRECT    "0000:81:00.0"

static void
plug(struct fix *x, const char *addr, const char *class, const char *device)
{
	const char *const files[][2] = {{"class", class}, {"vendor", "0x8086"}, {"device", device}};
	_cleanup_(freep) char *dir   = str_format("%s/hw/sys/bus/pci/devices/%s", x->dir, addr);

	assert_int_equal(fs_mkdir_all(dir, 0755), 0);
	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		_cleanup_(freep) char *name =
		    str_format("hw/sys/bus/pci/devices/%s/%s", addr, files[i][0]);

		fix_write(x, name, files[i][1]);
	}
}

/* One tier names the VMD, and the format has found two drives behind it. There is no helper. */
static struct stor_engine *
init_host(struct fix *x)
{
	struct pbin_nvme_ctrlr     drives[] = {{.pci_addr = (char *)FIRST},
					       {.pci_addr = (char *)SECOND}};
	struct pbin_bdev_scan_resp found    = {.ctrlrs = {.v = drives, .n = ARRAY_SIZE(drives)}};
	struct stor_engine        *e;
	struct stor_tier          *t;

	fix_init(x);
	e              = fix_engine(x, STOR_CLASS_DIR);
	t              = fix_tier(x, e, STOR_CLASS_NVME, VMD, 0);
	t->cap_devices = 4;
	t->devices     = reallocarray(t->devices, t->cap_devices, sizeof(*t->devices));
	assert_non_null(t->devices);
	memset(t->devices + 1, 0, (t->cap_devices - 1) * sizeof(*t->devices));
	stor_host_set_spdk(&x->host);
	x->host.prep.vmd_prepared = true;
	plug(x, VMD, "0x010400", "0x201d");
	plug(x, OTHER_VMD, "0x010400", "0x201d");
	plug(x, DIRECT, "0x010802", "0x0001");
	assert_int_equal(fs_mkdir_all(e->scm_mount, 0755), 0);
	assert_int_equal(stor_vmd_conf_write(&x->host, e, &found, NULL), 0);
	return e;
}

static int
add(struct fix *x, const char *addr, struct fault *f)
{
	bool added;

	return stor_nvme_add_device(&x->host, 0, true, -1, addr, &added, f);
}

static void
assert_drives(const struct stor_engine *e, const char *want)
{
	_cleanup_(strbuf_fini) struct strbuf names = STRBUF_INIT;
	struct pbin_bdev_scan_resp           found = {0};

	assert_int_equal(stor_nvme_conf_read_drives(e->nvme_conf, &found), 0);
	vec_foreach (&found.ctrlrs, drive)
		strbuf_addf(&names, "%s%s", names.len > 0 ? " " : "", drive->pci_addr);
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &found);
	assert_string_equal(strbuf_str(&names), want);
}

static void
the_recorded_drives_stay_beside_an_added_one(void **state)
{
	struct fix          x;
	struct stor_engine *e = init_host(&x);

	for (int repeat = 0; repeat < 2; repeat++) {
		assert_int_equal(add(&x, ADDED, NULL), 0);
		assert_drives(e, FIRST " " SECOND " " ADDED);
	}
	assert_int_equal(add(&x, DIRECT, NULL), 0);
	assert_drives(e, DIRECT " " FIRST " " SECOND " " ADDED);
	fix_fini(&x);
}

static void
a_refused_vmd_changes_nothing(void **state)
{
	struct fix               x;
	struct stor_engine      *e = init_host(&x);
	struct fault             f = FAULT_INIT;
	struct stor_changed_tier changed;

	assert_int_equal(add(&x, OTHER_VMD, &f), -EBUSY);
	assert_non_null(strstr(f.description, "behind VMD " OTHER_VMD " cannot be scanned"));
	assert_drives(e, FIRST " " SECOND);
	assert_int_equal(add(&x, ADDED, NULL), 0);
	assert_drives(e, FIRST " " SECOND " " ADDED);
	assert_true(stor_nvme_changed_tier(&x.host, 0, 0, &changed));
	assert_int_equal(changed.n_drives, 2);
	fix_fini(&x);
}

static void
a_damaged_file_is_not_replaced(void **state)
{
	static const char *const listed[] = {VMD, FIRST};

	for (size_t i = 0; i < ARRAY_SIZE(listed); i++) {
		struct fix             x;
		struct stor_engine    *e    = init_host(&x);
		struct fault           f    = FAULT_INIT;
		_cleanup_(freep) char *text = NULL;

		free(e->bdevs[0].devices[0]);
		e->bdevs[0].devices[0] = strdup(listed[i]);
		fix_write(&x, "scm0/daos_nvme.conf", "{");
		assert_true(add(&x, ADDED, &f) < 0);
		assert_int_equal(fs_read_file(e->nvme_conf, MIB, &text, NULL), 0);
		assert_string_equal(text, "{");
		assert_non_null(strstr(f.description, "while the host is in maintenance"));
		fix_fini(&x);
	}
}

static void
an_added_drive_stays_in_the_file_after_a_reexec(void **state)
{
	struct fix               before, after;
	struct stor_engine      *e = init_host(&after);
	struct stor_changed_tier changed, wrong;

	(void)init_host(&before);
	assert_int_equal(add(&before, DIRECT, NULL), 0);
	assert_true(stor_nvme_changed_tier(&before.host, 0, 0, &changed));
	wrong = changed;
	wrong.number++;
	assert_int_equal(stor_nvme_restore_tier(&after.host, 0, &wrong), -EINVAL);
	assert_false(stor_nvme_changed_tier(&after.host, 0, 0, &wrong));
	assert_int_equal(stor_nvme_restore_tier(&after.host, 0, &changed), 0);
	fix_fini(&before);

	assert_true(stor_nvme_changed_tier(&after.host, 0, 0, &changed)); /* for the next reexec */
	assert_int_equal(add(&after, ADDED, NULL), 0);
	assert_drives(e, DIRECT " " FIRST " " SECOND " " ADDED);
	fix_fini(&after);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_recorded_drives_stay_beside_an_added_one),
	    cmocka_unit_test(a_refused_vmd_changes_nothing),
	    cmocka_unit_test(a_damaged_file_is_not_replaced),
	    cmocka_unit_test(an_added_drive_stays_in_the_file_after_a_reexec),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
