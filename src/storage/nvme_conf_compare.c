/* An engine reads only daos_nvme.conf, so a later edit of bdev_list does not reach it. */
#include "storage/nvme_conf_compare.h"

#include <jansson.h>
#include <stdlib.h>

#include "common/str.h"
#include "config/config.h"
#include "storage_private.h"

static bool
is_same_path(const char *a, const char *b)
{
	_cleanup_(freep) char *real_a = realpath(a, NULL);
	_cleanup_(freep) char *real_b = realpath(b, NULL);

	return str_eq(real_a != NULL ? real_a : a, real_b != NULL ? real_b : b);
}

static const char *
file_name(const json_t *entries, size_t i)
{
	const json_t *params = json_object_get(json_array_get(entries, i), "params");

	return json_string_value(json_object_get(params, "filename"));
}

static bool
remove_entry(json_t *entries, const char *path)
{
	for (size_t i = 0; i < json_array_size(entries); i++)
		if (file_name(entries, i) != NULL && is_same_path(file_name(entries, i), path))
			return json_array_remove(entries, i) == 0;
	return false;
}

/* A device that only one side names, or NULL. Removes the matching entries. */
static const char *
find_difference(json_t *entries, const struct cfg_engine *cfg)
{
	for (size_t t = 0; t < cfg->n_storage; t++) {
		const struct cfg_tier *tier = &cfg->storage[t];

		if (tier->class == CFG_CLASS_NVME)
			return NULL; /* a VMD or nvme-add-device makes the lists differ */
		for (size_t i = 0; i < tier->bdev_list.n; i++)
			if (!remove_entry(entries, tier->bdev_list.v[i]))
				return tier->bdev_list.v[i];
	}
	for (size_t i = 0; i < json_array_size(entries); i++)
		if (file_name(entries, i) != NULL)
			return file_name(entries, i);
	return NULL;
}

int
stor_nvme_conf_compare(const struct stor_host *h, unsigned idx, const struct cfg_engine *cfg,
		       struct fault *f)
{
	const char *path = stor_nvme_conf_path(h, idx);
	json_t     *root = path == NULL || h->keep_conf ? NULL : json_load_file(path, 0, NULL);
	json_t     *subsystems = json_object_get(root, "subsystems");
	const char *device     = NULL;
	int         r          = 0;

	for (size_t i = 0; device == NULL && i < json_array_size(subsystems); i++) {
		json_t     *subsystem = json_array_get(subsystems, i);
		const char *name      = json_string_value(json_object_get(subsystem, "subsystem"));

		if (name != NULL && str_eq(name, "bdev"))
			device = find_difference(json_object_get(subsystem, "config"), cfg);
	}
	if (device != NULL) {
		r = fault_plain(f, -EINVAL, "bdev_list differs from %s: only one of them names %s",
				path, device);
		fault_resolve(f, "the engine reads only that file: restore bdev_list, or correct "
				 "the path in both if the device has moved");
	}
	json_decref(root);
	return r;
}
