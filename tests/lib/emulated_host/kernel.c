/*
 * The kernel's side of a change of drivers: a write to `unbind` or `drivers_probe` blocks and acts
 * here, in the writing thread. What a driver adds to sysfs is moved away while it lacks the device.
 */
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "lab.h"

static char *
driver_of(const char *address, char driver[32])
{
	char path[PATH_BYTES];

	return lab_link(lab_path(path, PCI_DEVICES "/%s/driver", address), driver, 32);
}

static void
each_behind(const char *vmd, void (*fn)(const char *directory))
{
	char   path[PATH_BYTES];
	glob_t found = {0};

	if (glob(lab_path(path, "/sys/devices/pci/%s/pci1*/1*", vmd), 0, NULL, &found) == 0)
		for (size_t i = 0; i < found.gl_pathc; i++)
			fn(found.gl_pathv[i]);
	globfree(&found);
}

static void
move_controller(const char *address, const char *from, const char *to)
{
	char old[PATH_BYTES], new[PATH_BYTES];

	(void)rename(lab_path(old, PCI_DEVICES "/%s/%s", address, from),
		     lab_path(new, PCI_DEVICES "/%s/%s", address, to));
}

static void unbind(const char *address);
static void probe(const char *address);

static void
remove_from_bus(const char *directory)
{
	char path[PATH_BYTES];

	unbind(basename(directory));
	(void)unlink(lab_path(path, PCI_DEVICES "/%s", basename(directory)));
}

static void
add_to_bus(const char *directory)
{
	char path[PATH_BYTES];

	(void)!symlink(directory, lab_path(path, PCI_DEVICES "/%s", basename(directory)));
	probe(basename(directory));
}

/* As in Linux, a VMD removes its drives one after another. */
static void
unbind(const char *address)
{
	char path[PATH_BYTES], driver[32];

	if (strcmp(driver_of(address, driver), "nvme") == 0) {
		lab_step_take("unbind", address);
		move_controller(address, "nvme", "unbound");
	} else if (strcmp(driver, "vmd") == 0) {
		each_behind(address, remove_from_bus);
	}
	(void)unlink(lab_path(path, PCI_DEVICES "/%s/driver", address));
}

static void
probe(const char *address)
{
	char path[PATH_BYTES], target[PATH_BYTES], driver[32];
	bool is_vmd = access(lab_path(path, LAB "/vmds/%s", address), F_OK) == 0;

	if (driver_of(address, driver)[0] != '\0')
		return;
	if (lab_read(lab_path(path, PCI_DEVICES "/%s/driver_override", address), driver,
		     sizeof(driver))[0] == '\0')
		(void)snprintf(driver, sizeof(driver), "%s", is_vmd ? "vmd" : "nvme");
	if (strcmp(driver, "nvme") == 0) {
		if (strcspn(address, ":") == 4) /* a VMD's driver does not wait for its drives */
			lab_step_take("probe", address);
		if (access(lab_path(path, LAB "/drives/%s/dead", address), F_OK) == 0)
			return; /* as in Linux, the write still succeeds */
		move_controller(address, "unbound", "nvme");
	}
	(void)!symlink(lab_path(target, "/sys/bus/pci/drivers/%s", driver),
		       lab_path(path, PCI_DEVICES "/%s/driver", address));
	if (strcmp(driver, "vmd") == 0)
		each_behind(address, add_to_bus);
}

ssize_t
write(int fd, const void *bytes, size_t len)
{
	char path[PATH_BYTES], file[32], address[32] = "";

	(void)lab_link(lab_path(path, "/proc/self/fd/%d", fd), file, sizeof(file));
	if (len >= sizeof(address) ||
	    (strcmp(file, "unbind") != 0 && strcmp(file, "drivers_probe") != 0))
		return syscall(SYS_write, fd, bytes, len);
	memcpy(address, bytes, len);
	address[strcspn(address, "\n")] = '\0';
	if (strcmp(file, "drivers_probe") == 0 &&
	    unlink(lab_path(path, LAB "/drives/%s/busy", address)) == 0) {
		errno = EINVAL;
		return -1;
	}
	(strcmp(file, "unbind") == 0 ? unbind : probe)(address);
	return (ssize_t)len;
}
