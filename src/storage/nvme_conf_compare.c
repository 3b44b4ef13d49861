/* An engine reads only daos_nvme.conf, so a later edit of bdev_list does not reach it. */
#include "storage/nvme_conf_compare.h"

#include <jansson.h>
#include <stdlib.h>

#include "common/advice.h"
#include "common/fs.h"
#include "common/str.h"
#include "config/config.h"
#include "leftovers.h"
#include "path.h"
#include "pbin/messages.h"
#include "storage_private.h"

/* The entries of the subsystem bdev, to be released; NULL if the file cannot be read. */
static json_t *
load_entries(const char *path)
{
	json_t *root       = path == NULL ? NULL : json_load_file(path, 0, NULL);
	json_t *subsystems = json_object_get(root, "subsystems");
	json_t *entries    = NULL;

	for (size_t i = 0; entries == NULL && i < json_array_size(subsystems); i++) {
		json_t     *subsystem = json_array_get(subsystems, i);
		const char *name      = json_string_value(json_object_get(subsystem, "subsystem"));

		if (name != NULL && str_eq(name, "bdev"))
			entries = json_incref(json_object_get(subsystem, "config"));
	}
	json_decref(root);
	return entries;
}

static const char *
drive_address(const json_t *entries, size_t i)
{
	const json_t *params = json_object_get(json_array_get(entries, i), "params");

	return json_string_value(json_object_get(params, "traddr"));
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
		if (file_name(entries, i) != NULL && stor_path_is_same(file_name(entries, i), path))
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

/* An erase skips a host that has never joined. Its engines have no pools to lose. */
static bool
never_had_rank(const struct stor_host *h)
{
	for (unsigned i = 0; i < h->n_engines; i++)
		if (!stor_lacks_rank(h, &h->engines[i]) || stor_may_have_pools(h, &h->engines[i]))
			return false;
	return true;
}

static int
refuse_difference(const struct stor_host *h, const char *path, const char *device, struct fault *f)
{
	(void)fault_plain(f, -EINVAL, "bdev_list differs from %s: only one of them names %s", path,
			  device);
	fault_advise(f, ADVICE(EDIT_CONFIG, .hosts = ADVICE_THIS_HOST),
		     "the engine reads only that file: restore bdev_list and the order of the "
		     "engines, or correct the path in both if the device has moved");
	if (!never_had_rank(h))
		fault_advise(f, ADVICE(DISCARD_ENGINE, .hosts = ADVICE_THIS_HOST),
			     "Only for a new drive, follow \"Replace a drive by a format\" in "
			     "docs/repair.md");
	else
		fault_advise(
		    f, ADVICE(WIPE_STORAGE, .hosts = ADVICE_THIS_HOST),
		    "This host has never joined, so an erase skips it. To use the new devices, "
		    "which destroys what is on them: " CMD_HARM(
			WIPE_STORAGE, "dmg storage format --force -l HOST"));
	return -EINVAL;
}

int
stor_nvme_conf_compare(const struct stor_host *h, unsigned idx, const struct cfg_engine *cfg,
		       struct fault *f)
{
	const char *path    = stor_nvme_conf_path(h, idx);
	json_t     *entries = h->keep_conf ? NULL : load_entries(path);
	const char *device  = entries != NULL ? find_difference(entries, cfg) : NULL;
	int         r       = device != NULL ? refuse_difference(h, path, device, f) : 0;

	json_decref(entries);
	return r ?: stor_nvme_conf_check_devices(h, &h->engines[idx], f);
}

static bool
entry_is(const json_t *entries, size_t i, const char *device)
{
	if (file_name(entries, i) != NULL)
		return stor_path_is_same(file_name(entries, i), device);
	return drive_address(entries, i) != NULL &&
	       stor_drive_is(device, drive_address(entries, i));
}

bool
stor_nvme_conf_names(const char *path, const char *device)
{
	json_t *entries = load_entries(path);
	bool    found   = false;

	for (size_t i = 0; !found && i < json_array_size(entries); i++)
		found = entry_is(entries, i, device);
	json_decref(entries);
	return found;
}

int
stor_nvme_conf_read_drives(const char *path, struct pbin_bdev_scan_resp *out)
{
	json_t *entries = load_entries(path);
	int     r       = entries != NULL ? 0 : -EBADMSG;

	for (size_t i = 0; r == 0 && i < json_array_size(entries); i++) {
		struct pbin_nvme_ctrlr drive = {0};

		if (drive_address(entries, i) == NULL)
			continue;
		drive.pci_addr = strdup(drive_address(entries, i));
		r              = drive.pci_addr != NULL ? vec_push(&out->ctrlrs, drive) : -ENOMEM;
		if (r < 0)
			free(drive.pci_addr);
	}
	json_decref(entries);
	return r;
}

static bool
is_listed(const json_t *entries, size_t i, const struct stor_engine *e)
{
	for (size_t t = 0; t < e->n_bdevs; t++)
		for (size_t d = 0; d < e->bdevs[t].n_devices; d++)
			if (entry_is(entries, i, e->bdevs[t].devices[d]))
				return true;
	return false;
}

/* A drive that no engine lists is accepted: a replaced one stays in the file. */
static const char *
unassigned_device(const struct stor_host *h, const struct stor_engine *e, const json_t *entries,
		  size_t i)
{
	if (is_listed(entries, i, e))
		return NULL;
	for (unsigned k = 0; drive_address(entries, i) != NULL && k < h->n_engines; k++)
		if (is_listed(entries, i, &h->engines[k]))
			return drive_address(entries, i);
	return file_name(entries, i);
}

int
stor_nvme_conf_check_devices(const struct stor_host *h, const struct stor_engine *e,
			     struct fault *f)
{
	bool    is_used = !h->keep_conf && fs_exists(e->superblock);
	json_t *entries = is_used ? load_entries(e->nvme_conf) : NULL;
	int     r       = 0;

	for (size_t i = 0; r == 0 && i < json_array_size(entries); i++) {
		const char *device = unassigned_device(h, e, entries, i);

		if (device != NULL)
			r = refuse_difference(h, e->nvme_conf, device, f);
	}
	json_decref(entries);
	return r;
}
