/*
 * A machine as a directory: PCI devices, NVMe controllers, drivers. A thread stands for the kernel: it
 * reads what is written to `unbind` and `drivers_probe` and changes the driver of a device.
 */
#pragma once

#include <assert.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "common/fs.h"
#include "common/str.h"
#include "device/device.h"

#define MAC_UNUSED __attribute__((unused))

struct machine {
	struct dev_env env;
	char           root[64];
	pthread_t      kernel;
	int            stop[2];
	int            fifo[2]; /* unbind of every driver, drivers_probe */
	const char *_Atomic refuses; /* this device takes only the kernel's driver */
};

static char *
mac_path(struct machine *m, const char *path)
{
	char *p = str_format("%s%s", m->root, path);

	assert_non_null(p);
	return p;
}

static void
mac_write(struct machine *m, const char *path, const char *text)
{
	_cleanup_(freep) char *p   = mac_path(m, path);
	_cleanup_(freep) char *dir = strdup(p);

	*strrchr(dir, '/') = '\0';
	assert_int_equal(fs_mkdir_all(dir, 0755), 0);
	assert_int_equal(fs_write_atomic(p, text, strlen(text), 0644), 0);
}

static MAC_UNUSED void
mac_assert(struct machine *m, const char *path, const char *want)
{
	_cleanup_(freep) char *p    = mac_path(m, path);
	_cleanup_(freep) char *text = NULL;

	assert_int_equal(fs_read_file(p, 65536, &text, NULL), 0);
	assert_string_equal(text, want);
}

static void
mac_link(struct machine *m, const char *target, const char *path)
{
	_cleanup_(freep) char *p  = mac_path(m, path);
	_cleanup_(freep) char *to = mac_path(m, target);

	(void)unlink(p);
	assert_int_equal(symlink(to, p), 0);
}

static MAC_UNUSED void
mac_driver_is(struct machine *m, const char *addr, const char *driver)
{
	_cleanup_(freep) char *link = str_format("%s/sys/bus/pci/devices/%s/driver", m->root, addr);
	char                   to[256] = "";
	ssize_t                n       = readlink(link, to, sizeof(to) - 1);

	to[MAX(n, 0)] = '\0';
	if (!str_ends(to, driver) || (n < 0) != (driver[0] == '\0'))
		fail_msg("%s has driver %s, not %s", addr, to, driver);
}

/* A device of a class ("0x010802") with a driver, which may be "". */
static MAC_UNUSED void
mac_device(struct machine *m, const char *addr, const char *class, const char *driver)
{
	_cleanup_(freep) char *file = str_format("/sys/bus/pci/devices/%s/class", addr);
	_cleanup_(freep) char *node = str_format("/sys/bus/pci/devices/%s/numa_node", addr);
	_cleanup_(freep) char *over = str_format("/sys/bus/pci/devices/%s/driver_override", addr);
	_cleanup_(freep) char *link = str_format("/sys/bus/pci/devices/%s/driver", addr);
	_cleanup_(freep) char *to   = str_format("/sys/bus/pci/drivers/%s", driver);

	mac_write(m, file, class);
	mac_write(m, node, "1\n");
	mac_write(m, over, "(null)\n");
	if (driver[0] != '\0')
		mac_link(m, to, link);
}

/* A drive with the kernel's driver: controller nvme<i> with one namespace. */
static MAC_UNUSED void
mac_drive(struct machine *m, const char *addr, unsigned i)
{
	_cleanup_(freep) char *ctrl  = str_format("/sys/bus/pci/devices/%s/nvme/nvme%u/x", addr, i);
	_cleanup_(freep) char *class = str_format("/sys/class/nvme/nvme%u/nvme%un1/size", i, i);
	_cleanup_(freep) char *dev   = str_format("/dev/nvme%u", i);
	_cleanup_(freep) char *ns    = str_format("/dev/nvme%un1", i);

	mac_device(m, addr, "0x010802\n", "nvme");
	mac_write(m, ctrl, "");
	mac_write(m, class, "");
	mac_write(m, dev, "");
	mac_write(m, ns, "");
}

/* ---- the kernel ---- */

static void
mac_bind(struct machine *m, const char *addr, bool bind)
{
	_cleanup_(freep) char *link = str_format("%s/sys/bus/pci/devices/%s/driver", m->root, addr);
	_cleanup_(freep) char *over =
	    str_format("%s/sys/bus/pci/devices/%s/driver_override", m->root, addr);
	_cleanup_(freep) char *text = NULL;
	_cleanup_(freep) char *to   = NULL;

	if (!bind)
		(void)unlink(link);
	if (!bind || fs_read_file(over, 64, &text, NULL) < 0)
		return;
	text[strcspn(text, "\n")] = '\0';
	to = str_format("%s/sys/bus/pci/drivers/%s", m->root, text[0] ? text : "nvme");
	if (m->refuses == NULL || !str_eq(m->refuses, addr) || text[0] == '\0')
		(void)!symlink(to, link); /* fails if the device has a driver */
}

/* Each line of a FIFO has an address. */
static void
mac_bind_lines(struct machine *m, char *lines, ssize_t len, bool bind)
{
	lines[MAX(len, 0)] = '\0';
	for (char *addr; (addr = strsep(&lines, "\n")) != NULL && addr[0] != '\0';)
		mac_bind(m, addr, bind);
}

static void *
mac_kernel(void *arg)
{
	struct machine *m   = arg;
	struct pollfd   p[] = {
	      {m->stop[0], POLLIN, 0}, {m->fifo[0], POLLIN, 0}, {m->fifo[1], POLLIN, 0}};

	for (;;) {
		char    probes[4096], unbinds[4096];
		ssize_t len;

		if (poll(p, 3, -1) < 0 || p[0].revents != 0)
			return NULL;
		/* an unbind that came before a probe is done before it */
		len = read(m->fifo[1], probes, sizeof(probes) - 1);
		mac_bind_lines(m, unbinds, read(m->fifo[0], unbinds, sizeof(unbinds) - 1), false);
		mac_bind_lines(m, probes, len, true);
	}
}

static void
mac_fifo(struct machine *m, const char *path, int *ret)
{
	_cleanup_(freep) char *p = mac_path(m, path);

	assert_int_equal(mkfifo(p, 0600), 0);
	*ret = open(p, O_RDWR | O_CLOEXEC | O_NONBLOCK); /* stays readable without writers */
	assert_true(*ret >= 0);
}

static MAC_UNUSED void
mac_init(struct machine *m)
{
	static const char *const drivers[] = {"nvme", "vfio-pci", "uio_pci_generic", "vmd"};

	*m = (struct machine){0};
	(void)snprintf(m->root, sizeof(m->root), "/tmp/device-XXXXXX");
	assert_non_null(mkdtemp(m->root));
	m->env.root = m->root;
	mac_write(m, "/proc/self/mountinfo", "");
	mac_write(m, "/proc/swaps", "");
	mac_write(m, "/proc/meminfo", "Hugepagesize:       2048 kB\n");
	mac_write(m, "/run/x", "");
	mac_write(m, "/sys/module/vfio_iommu_type1/x", "");
	mac_write(m, "/sys/bus/pci/devices/x", "");
	for (size_t i = 0; i < ARRAY_SIZE(drivers); i++) {
		_cleanup_(freep) char *file = str_format("/sys/bus/pci/drivers/%s/x", drivers[i]);
		_cleanup_(freep) char *link =
		    str_format("/sys/bus/pci/drivers/%s/unbind", drivers[i]);

		mac_write(m, file, "");
		mac_link(m, "/sys/unbind", link);
	}
	mac_fifo(m, "/sys/unbind", &m->fifo[0]);
	mac_fifo(m, "/sys/bus/pci/drivers_probe", &m->fifo[1]);
	assert_int_equal(pipe(m->stop), 0);
	assert_int_equal(pthread_create(&m->kernel, NULL, mac_kernel, m), 0);
}

static MAC_UNUSED void
mac_fini(struct machine *m)
{
	assert_int_equal(write(m->stop[1], "", 1), 1);
	assert_int_equal(pthread_join(m->kernel, NULL), 0);
	for (int i = 0; i < 2; i++) {
		(void)close(m->stop[i]);
		(void)close(m->fifo[i]);
	}
	assert_int_equal(fs_remove_tree(m->root), 0);
}
