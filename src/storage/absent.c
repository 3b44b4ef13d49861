/*
 * A file system that is not mounted looks like blank storage, and a format would erase the block
 * devices that belong to it. Two things tell them apart: /etc/fstab, and a record of where the storage
 * was mounted. That lies in the server's state directory, and has two lines: the configured path and
 * its mount point, which is empty on the root file system. There is one record for each path, because
 * engines change their places in the configuration, or leave it for a while.
 */
#include "storage/absent.h"

#include <stdlib.h>
#include <string.h>

#include "common/fs.h"
#include "common/str.h"
#include "path.h"
#include "storage_private.h"

#define FSTAB      "/etc/fstab"
#define FSTAB_MAX  (4 * MIB)
#define RECORD_MAX (16 * KIB)

/* ---- /etc/fstab ---- */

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
	if (!stor_path_is_within(path, target))
		return 0;
	resolved = realpath(target, NULL); /* the mount table has no links */
	if (stor_find_mount(h, resolved != NULL ? resolved : target, &m) != -ENOENT)
		return 0;
	return fault_plain(f, -ENOMEDIUM,
			   "%s is on the file system %s of " FSTAB
			   ", which is not mounted; " MARK_FIX
			   "mount it or, if it is gone for good, take it out of " FSTAB,
			   path, target);
}

static int
check_fstab(const struct stor_host *h, const char *path, struct fault *f)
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

/* ---- the record ---- */

/* NULL if the server mounts the storage itself: a ramdisk, persistent memory or control_metadata.device. */
static const char *
site_mounted_path(const struct stor_host *h, const struct stor_engine *e)
{
	if (h->meta_path != NULL)
		return h->meta_device == NULL ? h->meta_path : NULL;
	return e->scm_class == STOR_CLASS_DIR ? e->scm_mount : NULL;
}

static char *
record_at(const struct stor_host *h, unsigned slot)
{
	return str_format("%s/mount_point.%u", h->state_dir, slot);
}

char *
stor_recorded_path(const struct stor_host *h, unsigned slot)
{
	_cleanup_(freep) char *record = h->state_dir != NULL ? record_at(h, slot) : NULL;
	char                  *text   = NULL;

	if (record != NULL && fs_read_file(record, RECORD_MAX, &text, NULL) == 0)
		text[strcspn(text, "\n")] = '\0';
	return text;
}

/* The record of that path, or else a free one. The engines of a host start at the same time, so each has its own to try. */
static char *
record_for(const struct stor_host *h, unsigned idx, const char *path)
{
	unsigned slot = idx;

	for (unsigned k = 0; k < STOR_MAX_RECORDS; k++) {
		_cleanup_(freep) char *recorded = stor_recorded_path(h, k);

		if (recorded != NULL && stor_path_is_same(recorded, path))
			return record_at(h, k);
	}
	for (; slot + STOR_MAX_ENGINES < STOR_MAX_RECORDS; slot += STOR_MAX_ENGINES) {
		_cleanup_(freep) char *recorded = stor_recorded_path(h, slot);

		if (recorded == NULL)
			break;
	}
	return record_at(h, slot);
}

static int
check_record(const struct stor_host *h, unsigned slot, const char *path, struct fault *f)
{
	_cleanup_(freep) char *record = record_at(h, slot);
	_cleanup_(freep) char *text   = NULL;
	struct stor_mount      m;
	char                  *target;
	int r = record != NULL ? fs_read_file(record, RECORD_MAX, &text, NULL) : -ENOMEM;

	if (r < 0)
		return r == -ENOMEM ? r : 0;
	target = strchr(text, '\n');
	if (target == NULL || !str_starts(target, "\n/") || !str_ends(target, "\n"))
		return 0;
	*target++                  = '\0';
	target[strlen(target) - 1] = '\0';
	if (!stor_path_is_same(text, path) || stor_find_mount(h, target, &m) != -ENOENT)
		return 0;
	return fault_plain(f, -ENOMEDIUM,
			   "%s was on a file system at %s, which is not mounted; " MARK_FIX
			   "mount it or, if it is gone for good, delete %s",
			   path, target, record);
}

/* Cuts a path without links down to its mount point; to "" on the root file system. */
static int
cut_to_mount_point(const struct stor_host *h, char *path)
{
	struct stor_mount m;

	for (char *slash; (slash = strrchr(path, '/')) != NULL; *slash = '\0') {
		int r = stor_find_mount(h, path, &m);

		if (r != -ENOENT)
			return r;
	}
	return 0;
}

void
stor_record_mount_point(const struct stor_host *h, unsigned idx)
{
	const struct stor_engine *e      = &h->engines[idx];
	const char               *path   = site_mounted_path(h, e);
	_cleanup_(freep) char    *target = path != NULL ? realpath(path, NULL) : NULL;
	_cleanup_(freep) char    *record = NULL;
	_cleanup_(freep) char    *text   = NULL;
	_cleanup_(freep) char    *old    = NULL;

	if (h->state_dir == NULL || target == NULL || !fs_exists(e->superblock) ||
	    cut_to_mount_point(h, target) < 0)
		return;
	record = record_for(h, h->meta_path != NULL ? 0 : idx, path);
	text   = str_format("%s\n%s\n", path, target);
	if (record == NULL || text == NULL)
		return;
	if (fs_read_file(record, RECORD_MAX, &old, NULL) < 0 || !str_eq(old, text))
		(void)fs_write_atomic(record, text, strlen(text),
				      STOR_CONF_MODE); /* see the header */
}

int
stor_check_mounted(const struct stor_host *h, const char *path, struct fault *f)
{
	int r = check_fstab(h, path, f);

	for (unsigned k = 0; r == 0 && h->state_dir != NULL && k < STOR_MAX_RECORDS; k++)
		r = check_record(h, k, path, f);
	return r;
}
