/*
 * The in-use check, through the requests that it guards: format, change of driver, change of owner.
 */
#include "fixture.h"

#include <sys/sysmacros.h>

#include "device/in_use.h"

#define DRIVE      "0000:81:00.0"
#define OTHER      "0000:82:00.0"
#define VMD        "0000:5d:05.5"
#define BEHIND     "10000:01:00.0"
#define PCI        "/sys/bus/pci/devices/"
#define BLOCK      "/sys/class/block/"
#define MOUNTS     "/proc/self/mountinfo"
#define ROOT_MOUNT "1 0 0:30 / / rw shared:1 - btrfs /dev/nvme0n1p2 rw\n"

static void
make_host(struct machine *m)
{
	mac_init(m);
	mac_write(m, "/sys/devices/system/node/node0/hugepages/hugepages-2048kB/nr_hugepages",
		  "0\n");
	mac_write(m, "/sys/class/iommu/dmar0/x", "");
	mac_write(m, "/proc/4194305/fd/x", "");
	mac_write(m, "/sys/dev/block/x", "");
	mac_write(m, BLOCK "nvme0n1/nvme0n1p1/partition", "1\n");
	mac_link(m, BLOCK "nvme0n1/nvme0n1p1", "/sys/dev/block/259:1");
}

static void
prepare(struct machine *m, const char *allow, struct pbin_bdev_prepare_req req)
{
	struct pbin_bdev_prepare_resp resp = {0};
	struct fault                  f    = FAULT_INIT;

	req.allow_list  = (char *)allow;
	req.target_user = geteuid() == 0 ? (char *)"nobody" : NULL;
	if (dev_nvme_prepare(&m->env, &req, &resp, &f) < 0)
		fail_msg("%s", f.description);
	pbin_fini(&PBIN_BDEV_PREPARE_RESP, &resp);
}

#define PREPARE(m, allow, ...)                                                                     \
	prepare(m, allow, (struct pbin_bdev_prepare_req){.enable_vmd = true, __VA_ARGS__})

static bool
is_given_away(struct machine *m, const char *file)
{
	char       *path = mac_path(m, file);
	struct stat st;

	assert_int_equal(stat(path, &st), 0);
	free(path);
	return st.st_uid != geteuid() || st.st_gid != getegid();
}

static void
assert_format_refused(struct machine *m, const char *why)
{
	char                        *list[] = {(char *)DRIVE};
	struct pbin_bdev_tier        tier   = {.devices = {.v = list, .n = 1}};
	struct pbin_bdev_format_resp resp   = {0};

	assert_int_equal(dev_nvme_format(&m->env, &tier, &resp, NULL), 0);
	assert_false(resp.devices.v[0].formatted);
	if (strstr(resp.devices.v[0].error->description, why) == NULL)
		fail_msg("\"%s\" lacks \"%s\"", resp.devices.v[0].error->description, why);
	pbin_fini(&PBIN_BDEV_FORMAT_RESP, &resp);
}

/* What the check alone makes of a prepare for another helper. */
static void
assert_sorted(struct machine *m, const char *allow, const char *unused, const char *used)
{
	struct pbin_bdev_prepare_req req   = {.allow_list = (char *)allow, .enable_vmd = true};
	struct pbin_in_use_req       check = {.prepare = &req};
	struct pbin_in_use_resp      resp  = {0};

	assert_int_equal(dev_in_use(&m->env, &check, &resp, NULL), 0);
	assert_string_equal(resp.unused, unused);
	assert_string_equal(resp.used, used);
	assert_int_equal(resp.skipped.n, used[0] != '\0');
	pbin_fini(&PBIN_IN_USE_RESP, &resp);
}

/* `why` NULL: the request passes. */
static void
assert_checked(struct machine *m, struct pbin_in_use_req req, const char *why)
{
	struct pbin_in_use_resp resp = {0};
	struct fault            f    = FAULT_INIT;

	assert_int_equal(dev_in_use(&m->env, &req, &resp, &f), why ? -EBUSY : 0);
	if (why != NULL && strstr(f.description, why) == NULL)
		fail_msg("\"%s\" lacks \"%s\"", f.description, why);
}

static void
assert_erase_checked(struct machine *m, const char *addr, const char *why)
{
	char *list[] = {(char *)addr};

	assert_checked(m, (struct pbin_in_use_req){.drives = {.v = list, .n = 1}}, why);
}

static void
open_in_a_process(struct machine *m, const char *device)
{
	char *link = mac_path(m, "/proc/4194305/fd/3");

	assert_int_equal(symlink(device, link), 0);
	free(link);
}

static void
every_kind_of_use_stops_every_action(void **state)
{
	static const struct {
		const char *file; /* NULL: a process has opened `text` */
		const char *text; /* NULL: the file is removed */
		const char *why;  /* NULL: the drive is unused */
	} rows[] = {
	    {BLOCK "nvme0n1/nvme0n1p1/holders/dm-0", "", "nvme0n1p1 is part of another"},
	    {BLOCK "nvme0n1/holders/md0", "", "block device, md0"},
	    {MOUNTS, ROOT_MOUNT, "nvme0n1p2 is mounted at /"},
	    {MOUNTS, "1 0 259:1 / / rw - ext4 /dev/root rw\n", "nvme0n1p1 is mounted at /"},
	    {MOUNTS, "1 0 259:9 / / rw - ext4 /dev/nvme0n12 rw\n", NULL},
	    {"/proc/swaps", "Filename\n/dev/nvme0n1p3\tpartition\n", "swap"},
	    {BLOCK "loop3/loop/backing_file", "/dev/nvme0n1\n", "loop device"},
	    {NULL, "/dev/nvme0n1p1", "process 4194305"},
	    {MOUNTS, NULL, "cannot be checked"},
	    {"/sys/class/nvme/nvme0", NULL, "cannot be checked"},
	    {BLOCK "nvme0n1/holders", "no directory", "cannot be checked"},
	    {"/sys/class/nvme/nvme0/nvme7c0n2/size", "", "nvme7n2 counts as in use"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct machine m;

		make_host(&m);
		mac_drive(&m, DRIVE, 0);
		if (rows[i].file == NULL) {
			open_in_a_process(&m, rows[i].text);
		} else if (rows[i].text == NULL) {
			char *path = mac_path(&m, rows[i].file);

			assert_int_equal(fs_remove_tree(path), 0);
			free(path);
		} else {
			mac_write(&m, rows[i].file, rows[i].text);
		}
		assert_sorted(&m, DRIVE, rows[i].why ? "" : DRIVE, rows[i].why ? DRIVE : "");
		assert_erase_checked(&m, DRIVE, rows[i].why);
		PREPARE(&m, DRIVE);
		mac_driver_is(&m, DRIVE, rows[i].why ? "nvme" : "vfio-pci");
		if (rows[i].why != NULL) {
			assert_format_refused(&m, rows[i].why);
			PREPARE(&m, DRIVE, .keep_driver = true);
			assert_false(is_given_away(&m, "/dev/nvme0"));
			assert_false(is_given_away(&m, "/dev/nvme0n1"));
		}
		mac_fini(&m);
	}
}

struct bytes {
	off_t       at;
	const char *data;
	size_t      len;
};

#define BYTES(at, text) {at, text, sizeof(text) - 1}
#define LUKS(at)        BYTES(at, "LUKS\xba\xbe\0\1")
#define SWAP(at)        BYTES((at) + 1024, "\1\0\0\0\xff"), BYTES((at) + 4086, "SWAPSPACE2")
/* The checksum, the magic number, the number of devices and the sector size. */
#define BTRFS(crc, devices)                                                                        \
	BYTES(0x10000, crc), BYTES(0x10040, "_BHRfS_M"), BYTES(0x10088, devices),                  \
	    BYTES(0x10090, "\0\x10")
/* One partition of 2 MiB that starts at 1 MiB. */
#define TABLE BYTES(446, "\0\0\0\0\x83\0\0\0\0\x08\0\0\0\x10\0\0"), BYTES(510, "\x55\xaa")
/* The table of a larger disk: partition 1 has 32 MiB from 1 MiB, partition 2 starts at 64 MiB. */
#define LARGE_TABLE                                                                                \
	BYTES(446, "\0\0\0\0\x83\0\0\0\0\x08\0\0\0\0\1\0"                                          \
		   "\0\0\0\0\x05\0\0\0\0\0\2\0\0\x10\0\0"),                                        \
	    BYTES(510, "\x55\xaa")

static void
idle_data_is_protected(void **state)
{
	static const struct {
		struct bytes contents[4];
		const char  *why; /* NULL: the drive may be used when it is named */
	} rows[] = {
	    {{LUKS(0)}, "crypto_LUKS"},
	    {{TABLE, LUKS(MIB)}, "partition 1 of nvme0n1"},
	    {{TABLE, SWAP(MIB)}, "partition 1 of nvme0n1"},
	    {{TABLE}, NULL},
	    {{LARGE_TABLE}, NULL},
	    {{LARGE_TABLE, LUKS(MIB)}, "partition 1 of nvme0n1"},
	    {{SWAP(0)}, NULL},
	    {{BTRFS("\x9d\xf2\xe3\x44", "\1")}, NULL},
	    {{BTRFS("\xb4\x5e\x94\x08", "\2")}, "btrfs"},
	    {{BYTES(0, "SPDKBLOB"), TABLE, LUKS(MIB)}, NULL},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct machine m;
		char          *path;
		int            fd;

		make_host(&m);
		mac_drive(&m, DRIVE, 0);
		mac_drive(&m, OTHER, 1);
		path = mac_path(&m, "/dev/nvme0n1");
		assert_int_equal(truncate(path, 8 * MIB), 0);
		fd = open(path, O_WRONLY | O_CLOEXEC);
		assert(fd >= 0);
		for (const struct bytes *b = rows[i].contents; b < rows[i].contents + 4 && b->data;
		     b++)
			assert_int_equal(pwrite(fd, b->data, b->len, b->at), b->len);
		closep(&fd);
		free(path);
		assert_sorted(&m, "", OTHER, DRIVE);
		assert_erase_checked(&m, DRIVE, rows[i].why);
		PREPARE(&m, "");
		mac_driver_is(&m, DRIVE, "nvme");
		mac_driver_is(&m, OTHER, "vfio-pci");
		PREPARE(&m, DRIVE);
		mac_driver_is(&m, DRIVE, rows[i].why ? "nvme" : "vfio-pci");
		if (rows[i].why != NULL)
			assert_format_refused(&m, rows[i].why);
		mac_fini(&m);
	}
}

static void
only_named_drives_change_owner_until_a_reset(void **state)
{
	struct machine m;

	if (geteuid() != 0)
		skip(); /* chown needs root */
	make_host(&m);
	mac_drive(&m, DRIVE, 0);
	mac_drive(&m, OTHER, 1);
	PREPARE(&m, "", .keep_driver = true);
	assert_false(is_given_away(&m, "/dev/nvme0n1"));
	PREPARE(&m, DRIVE, .keep_driver = true);
	PREPARE(&m, DRIVE, .keep_driver = true); /* must not record the user as the old owner */
	assert_true(is_given_away(&m, "/dev/nvme0n1"));
	assert_false(is_given_away(&m, "/dev/nvme1n1"));
	PREPARE(&m, "", .reset = true);
	assert_false(is_given_away(&m, "/dev/nvme0"));
	assert_false(is_given_away(&m, "/dev/nvme0n1"));
	mac_fini(&m);
}

static void
make_vmd_host(struct machine *m)
{
	make_host(m);
	mac_device(m, VMD, "0x010400\n", "vmd");
	mac_write(m, PCI VMD "/vendor", "0x8086\n");
	mac_write(m, PCI VMD "/device", "0x201d\n");
	mac_link(m, "/sys/kernel/iommu_groups/7", PCI VMD "/iommu_group");
	mac_write(m, "/dev/vfio/7", "");
	mac_write(m, PCI VMD "/pci10000:00/" BEHIND "/x", "");
	mac_link(m, PCI VMD "/pci10000:00/" BEHIND, PCI BEHIND);
	mac_drive(m, BEHIND, 0);
}

static void
a_vmd_in_use_keeps_its_driver(void **state)
{
	struct machine m;

	make_vmd_host(&m);
	assert_sorted(&m, "5d0505:01:00.0", VMD, "");
	mac_write(&m, MOUNTS, ROOT_MOUNT);
	assert_sorted(&m, "5d0505:02:00.0", "", VMD);
	assert_erase_checked(&m, "5d0505:02:00.0", "is mounted at /");
	assert_erase_checked(&m, VMD, "is mounted at /");
	PREPARE(&m, "");
	PREPARE(&m, "5d0505:02:00.0"); /* a neighbour of the system disk */
	mac_driver_is(&m, VMD, "vmd");

	mac_write(&m, "/sys/block/x", "");
	mac_write(&m, "/dev/sda", "");
	mac_write(&m, PCI VMD "/pci10000:00/10000:00:17.0/sda/x", "");
	mac_link(&m, PCI VMD "/pci10000:00/10000:00:17.0/sda", "/sys/block/sda");
	mac_write(&m, MOUNTS, "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n");
	PREPARE(&m, VMD);
	mac_driver_is(&m, VMD, "vmd");
	assert_false(is_given_away(&m, "/dev/vfio/7"));

	mac_write(&m, MOUNTS, "");
	PREPARE(&m, VMD);
	open_in_a_process(&m, "/dev/vfio/7");
	PREPARE(&m, VMD, .reset = true);
	mac_driver_is(&m, VMD, "vfio-pci");
	mac_fini(&m);
}

static void
the_user_gets_access_behind_a_vmd(void **state)
{
	struct machine m;

	if (geteuid() != 0)
		skip(); /* chown needs root */
	make_vmd_host(&m);
	PREPARE(&m, VMD);
	assert_true(is_given_away(&m, "/dev/vfio/7"));
	PREPARE(&m, VMD, .reset = true);
	mac_driver_is(&m, VMD, "vmd");
	assert_false(is_given_away(&m, "/dev/vfio/7"));
	PREPARE(&m, "5d0505:01:00.0", .keep_driver = true);
	assert_true(is_given_away(&m, "/dev/nvme0n1"));
	mac_fini(&m);
}

static void
a_held_spdk_lock_survives_cleanup_and_stops_a_reset(void **state)
{
	struct flock   lock = {.l_type = F_WRLCK};
	struct machine m;
	char          *path;
	int            fd;

	make_host(&m);
	mac_device(&m, DRIVE, "0x010802\n", "vfio-pci");
	mac_write(&m, "/var/tmp/spdk_pci_lock_" DRIVE, "");
	path = mac_path(&m, "/var/tmp/spdk_pci_lock_" DRIVE);
	fd   = open(path, O_RDWR | O_CLOEXEC);
	assert_int_equal(fcntl(fd, F_OFD_SETLK, &lock), 0);
	PREPARE(&m, DRIVE, .clean_lockfiles = true);
	PREPARE(&m, DRIVE, .reset = true);
	mac_driver_is(&m, DRIVE, "vfio-pci");
	closep(&fd);
	free(path);
	mac_fini(&m);
}

static void
the_check_alone_covers_file_systems_and_the_pmem_of_a_socket(void **state)
{
	struct pbin_scm_prepare_req reset = {.reset = true, .socket_id = {true, 0}};
	struct pbin_in_use_req      pmem  = {.pmem_reset = &reset};
	struct pbin_in_use_req      mkfs  = {.device = {true, (int64_t)makedev(259, 7)}};
	struct machine              m;

	make_host(&m);
	mac_write(&m, "/sys/bus/nd/devices/region1/pfn1.0/block/pmem1/x", "");
	mac_write(&m, "/sys/bus/nd/devices/region1/mapping0", "nmem3,0,536870912,0\n");
	mac_write(&m, "/sys/bus/nd/devices/nmem3/nfit/handle", "0x1001\n");
	mac_write(&m, "/dev/pmem1", "");
	assert_checked(&m, mkfs, "cannot be checked");
	mac_link(&m, BLOCK "pmem1", "/sys/dev/block/259:7");
	assert_checked(&m, mkfs, NULL);
	mac_write(&m, "/proc/swaps", "Filename\n/dev/pmem1\tpartition\n");
	assert_checked(&m, mkfs, "swap");
	assert_checked(&m, pmem, NULL);
	reset.socket_id.value = 1;
	assert_checked(&m, pmem, "pmem1 is used for swap");
	reset.socket_id = (struct pbin_opt_int){0};
	assert_checked(&m, pmem, "pmem1 is used for swap");
	mac_fini(&m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(every_kind_of_use_stops_every_action),
	    cmocka_unit_test(idle_data_is_protected),
	    cmocka_unit_test(only_named_drives_change_owner_until_a_reset),
	    cmocka_unit_test(a_vmd_in_use_keeps_its_driver),
	    cmocka_unit_test(the_user_gets_access_behind_a_vmd),
	    cmocka_unit_test(a_held_spdk_lock_survives_cleanup_and_stops_a_reset),
	    cmocka_unit_test(the_check_alone_covers_file_systems_and_the_pmem_of_a_socket),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
