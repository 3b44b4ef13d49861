/*
 * A file system that is not mounted looks like blank storage, and a format would erase the block
 * devices that belong to it. /etc/fstab tells the two apart.
 */
#include <stdlib.h>
#include <string.h>

#include "common/str.h"
#include "storage_private.h"

#define FSTAB     "/etc/fstab"
#define FSTAB_MAX (4 * MIB)

static bool
is_within(const char *path, const char *dir)
{
	size_t len = strlen(dir);

	while (len > 0 && dir[len - 1] == '/')
		len--;
	return len > 0 && strncmp(path, dir, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

/* The line is changed. */
static int
check_entry(const struct stor_host *h, char *line, const char *path, struct fault *f)
{
	_cleanup_(freep) char *resolved = NULL;
	char                  *save     = NULL;
	const char            *source   = strtok_r(line, " \t", &save);
	const char            *field    = strtok_r(NULL, " \t", &save);
	struct stor_mount      m;
	char                   target[sizeof(m.target)];

	if (field == NULL || source[0] == '#')
		return 0;
	stor_mount_unescape(field, target, sizeof(target));
	if (!is_within(path, target))
		return 0;
	resolved = realpath(target, NULL); /* the mount table has no links */
	if (stor_find_mount(h, resolved != NULL ? resolved : target, &m) != -ENOENT)
		return 0;
	return fault_plain(
	    f, -ENOMEDIUM,
	    "nothing was changed: %s is on the file system %s of " FSTAB
	    ", which is not mounted; mount it or, if it is gone for good, take it out of " FSTAB,
	    path, target);
}

static int
check_path(const struct stor_host *h, const char *path, struct fault *f)
{
	_cleanup_(freep) char *text = NULL;
	char                  *save = NULL;
	int                    r    = h->ops->read_file(h->ops, FSTAB, FSTAB_MAX, &text, NULL);

	if (r < 0)
		return r == -ENOMEM ? r : 0;
	for (char *line = strtok_r(text, "\n", &save); r == 0 && line != NULL;
	     line       = strtok_r(NULL, "\n", &save))
                r = check_entry(h, line, path, f);
	return r;
}

int
stor_refuse_absent(const struct stor_host *h, struct fault *f)
{
	char why[256];
	bool blank = false;
	int  r     = 0;

	/* The server mounts ramdisks, persistent memory and control_metadata.device itself. */
	if (h->meta_path != NULL && h->meta_device == NULL &&
	    stor_meta_needs_format(h, &blank, why, sizeof(why), NULL) == 0 && blank)
		r = check_path(h, h->meta_path, f);
	for (unsigned i = 0; r == 0 && i < h->n_engines; i++) {
		const struct stor_engine *e = &h->engines[i];
		struct stor_scm_state     state;

		if (e->scm_class == STOR_CLASS_DIR && stor_scm_dir.look(h, e, &state, NULL) == 0 &&
		    stor_scm_needs_format(&state))
			r = check_path(h, e->scm_mount, f);
	}
	return r;
}
