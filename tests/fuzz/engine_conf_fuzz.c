/*
 * daos_nvme.conf with any content. The engine opens what the file names, so each name is first replaced by a file in memory
 * or by the address of no drive.
 */
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "engine/devices.h"
#include "engine/json.h"

#define FILES 4 /* the first is empty */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The length of a name chooses its file. */
static void
replace_file_name(json_t *name)
{
	static int files[FILES];
	size_t     i = json_string_length(name) % FILES;
	char       path[40];

	if (files[i] == 0) {
		files[i] = memfd_create("device", MFD_CLOEXEC);
		if (files[i] < 0 || ftruncate(files[i], (off_t)(i * MIB)) != 0)
			abort();
	}
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", files[i]);
	if (json_string_set(name, path) != 0)
		abort();
}

static void
replace_names(json_t *value)
{
	json_t     *file = json_object_get(value, "filename");
	json_t     *addr = json_object_get(value, "traddr"), *child;
	const char *key;
	size_t      i;

	if (json_is_string(file))
		replace_file_name(file);
	if (json_is_string(addr) && json_string_set(addr, "ffff:ff:1f.7") != 0)
		abort();
	json_object_foreach(value, key, child) replace_names(child);
	json_array_foreach(value, i, child) replace_names(child);
}

static void
write_conf(int fd, const uint8_t *data, size_t size)
{
	json_error_t error;
	json_t      *root = eng_json_parse((const char *)data, size, &error);

	replace_names(root);
	if (root != NULL) {
		_cleanup_(freep) char *text = json_dumps(root, JSON_COMPACT);

		if (text == NULL || write(fd, text, strlen(text)) < 0)
			abort();
	} else if (write(fd, data, size) != (ssize_t)size) {
		abort();
	}
	json_decref(root);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct eng_devices    devices = {0};
	struct fault          f       = FAULT_INIT;
	char                  path[40];
	_cleanup_(closep) int fd = memfd_create("conf", MFD_CLOEXEC);

	if (fd < 0)
		abort();
	write_conf(fd, data, size);
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	if (eng_devices_open(path, &devices, &f) < 0) {
		if (!f.set)
			abort();
		return 0;
	}
	eng_devices_close(&devices);
	return 0;
}
