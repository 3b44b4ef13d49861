/*
 * What the privileged helper adds to the time of its devices. Drives are played below the commands, as ones that
 * SPDK reaches.
 *
 *	device_bench		16 drives that answer at once are scanned; 8 slow ones are erased
 *	device_bench ping	round trip of a request; the program must be named daos_server and have the helper
 *				beside it
 *
 * One line a figure: name, value, unit.
 */
#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/fs.h"
#include "common/str.h"
#include "device/device.h"
#include "device/session.h"
#include "pbin/pbin.h"

#define DRIVES       16
#define SLOW_DRIVES  8
#define SLOW_STEP_MS 10 /* the first takes ten of them, each further one more */
#define ROUNDS       20

static void
check(int err, const char *what)
{
	if (err == 0)
		return;
	(void)fprintf(stderr, "%s: error %d\n", what, err);
	exit(1);
}

static double
now_ms(void)
{
	struct timespec t;

	check(clock_gettime(CLOCK_MONOTONIC, &t), "clock");
	return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

/* ---- played drives ---- */

static void
attach(struct dev_attachment *drives, size_t n, enum dev_access access)
{
	for (size_t i = 0; i < n; i++)
		drives[i].ctrl = (void *)(uintptr_t)(drives[i].drive->addr.bus + 1);
}

static unsigned
format_ms(unsigned drive)
{
	return (10 + drive) * SLOW_STEP_MS;
}

static int
admin(void *ctrl, struct nvme_passthru_cmd *cmd)
{
	struct nvme_id_ctrl *id   = (void *)(uintptr_t)cmd->addr;
	struct nvme_ns_list *list = (void *)(uintptr_t)cmd->addr;
	struct nvme_id_ns   *ns   = (void *)(uintptr_t)cmd->addr;
	struct timespec      wait = {0};

	if (cmd->opcode == nvme_admin_format_nvm) {
		wait.tv_nsec = format_ms((unsigned)(uintptr_t)ctrl - 1) * 1000000L;
		check(nanosleep(&wait, NULL), "nanosleep");
	}
	if (cmd->opcode != nvme_admin_identify)
		return 0;
	if (cmd->cdw10 == NVME_IDENTIFY_CNS_CTRL) {
		memset(id, ' ', sizeof(*id));
		id->oacs = htole16(NVME_CTRL_OACS_FORMAT);
	} else if (cmd->cdw10 == NVME_IDENTIFY_CNS_NS_ACTIVE_LIST) {
		list->ns[0] = htole32(1);
	} else {
		ns->nsze = htole64(1 << 20);
	}
	return 0;
}

static int
zero(void *ctrl, uint32_t nsid, uint64_t at_bytes, uint64_t len_bytes)
{
	return 0;
}

static const char *
led(void *ctrl)
{
	return "NA";
}

static void
detach(void *ctrl)
{
}

static void
await_detached(void)
{
}

static const struct dev_user_ops played = {.attach         = attach,
					   .admin          = admin,
					   .zero           = zero,
					   .led            = led,
					   .detach         = detach,
					   .await_detached = await_detached};

/* The PCI bus of a machine below root. */
static void
make_drive(const char *root, unsigned i)
{
	_cleanup_(freep) char *dir   = str_format("%s/sys/bus/pci/devices/0000:%02x:00.0", root, i);
	_cleanup_(freep) char *class = str_format("%s/class", dir);
	_cleanup_(freep) char *driver = str_format("%s/driver", dir);

	check(fs_mkdir_all(dir, 0755), dir);
	check(fs_write_atomic(class, "0x010802\n", 9, 0644), class);
	check(symlink("/drivers/" DEV_DRIVER_VFIO, driver), driver);
}

/* ---- figures ---- */

static void
measure_scan(const struct dev_env *env)
{
	double begin = now_ms();

	for (int i = 0; i < ROUNDS; i++) {
		struct pbin_bdev_scan_req  req  = {0};
		struct pbin_bdev_scan_resp resp = {0};

		check(dev_nvme_scan(env, &req, &resp, NULL), "scan");
		check(resp.ctrlrs.n != DRIVES, "drives found");
		pbin_fini(&PBIN_BDEV_SCAN_RESP, &resp);
	}
	printf("scan_16\t%.3f\tms\n", (now_ms() - begin) / ROUNDS);
}

static void
measure_format(const struct dev_env *env)
{
	struct pbin_bdev_tier        tier = {0};
	struct pbin_bdev_format_resp resp = {0};
	char                         text[SLOW_DRIVES][PCI_ADDR_TEXT_MAX];
	double                       begin;

	for (unsigned i = 0; i < SLOW_DRIVES; i++) {
		(void)snprintf(text[i], sizeof(text[i]), "0000:%02x:00.0", i);
		check(vec_push(&tier.devices, text[i]), "list");
	}
	begin = now_ms();
	check(dev_nvme_format(env, &tier, &resp, NULL), "format");
	printf("format_8\t%.3f\ttimes\n", (now_ms() - begin) / format_ms(SLOW_DRIVES - 1));
	vec_foreach (&resp.devices, d)
		check(!d->formatted, "drive formatted");
	pbin_fini(&PBIN_BDEV_FORMAT_RESP, &resp);
	vec_fini(&tier.devices);
}

static void
measure_ping(void)
{
	double begin = now_ms();

	for (int i = 0; i < ROUNDS; i++)
		check(pbin_check(NULL, NULL, NULL), "helper");
	printf("helper_ping\t%.3f\tms\n", (now_ms() - begin) / ROUNDS);
}

int
main(int argc, char **argv)
{
	char           root[] = "/tmp/device-bench-XXXXXX";
	struct dev_env env    = {.root = root, .user = &played};

	if (argc > 1 && str_eq(argv[1], "ping")) {
		measure_ping();
		return 0;
	}
	check(mkdtemp(root) == NULL, root);
	for (unsigned i = 0; i < DRIVES; i++)
		make_drive(root, i);
	measure_scan(&env);
	measure_format(&env);
	check(fs_remove_tree(root), root);
	return 0;
}
