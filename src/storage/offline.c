/*
 * Finds the device below an engine's superblock, and mounts it by the rules of a start. Whatever is
 * mounted at its place already is used as it is: the server, not a recovery, refuses a foreign mount.
 */
#include "offline.h"

#include "common/fs.h"
#include "common/str.h"
#include "storage_private.h"

static const char *
mount_point(const struct stor_host *h, unsigned idx)
{
	return h->meta_path ?: h->engines[idx].scm_mount;
}

const char *
stor_unmounted_device(const struct stor_host *h, unsigned idx)
{
	const char *device = h->meta_path != NULL ? h->meta_device : h->engines[idx].scm_device;
	struct stor_fs_probe probe = {0};
	struct stor_mount    m;

	if (device == NULL || stor_find_mount(h, mount_point(h, idx), &m) == 0)
		return NULL;
	/* Without root, only the helper can tell. */
	return h->ops->fs_probe(h->ops, device, &probe) < 0 || str_eq(probe.type, "ext4") ? device
											  : NULL;
}

int
stor_mount_superblock(const struct stor_host *h, unsigned idx, struct fault *f)
{
	const char           *device = stor_unmounted_device(h, idx);
	struct stor_scm_state state;
	char                  why[256];
	bool                  is_blank;
	int                   r;

	if (device == NULL)
		return 0;
	if (h->meta_path == NULL)
		return stor_scm_look_inside(h, &h->engines[idx], &state, f);
	if (fs_exists(h->meta_path))
		return stor_meta_needs_format(h, &is_blank, why, sizeof(why), f);
	r = fault_plain(f, -ENOENT, "cannot mount %s: control_metadata.path %s does not exist",
			device, h->meta_path);
	fault_resolve(f, "create that directory and repeat the command");
	return r;
}
