/*
 * A drive has only its own UUID, so three records of this host say whose it is. The engine's sys_db
 * has each drive with a target. `superblock.drives` has all that the engine has listed for this server.
 * The state directory has an empty file `own_drives/UUID.ENGINE` for each that was ever in that list,
 * with `.volatile` added if the engine's pools end with its ramdisk.
 */
#include "storage/drive_owner.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "common/dir.h"
#include "common/fs.h"
#include "common/fs_memory.h"
#include "common/log.h"
#include "common/str.h"
#include "leftovers.h"

#define NOTES_DIR   "own_drives"
#define LIST_MAX    (256 * KIB)
#define CHUNK_BYTES (1 * MIB)

/* ---- the engine's files ---- */

static char *
read_list(const struct stor_engine *e)
{
	_cleanup_(freep) char *path = str_format("%s.drives", e->superblock);
	char                  *text = NULL;

	return path != NULL && fs_read_file(path, LIST_MAX, &text, NULL) == 0 ? text : NULL;
}

static int
open_sys_db(const struct stor_engine *e)
{
	char                   dir[PATH_MAX];
	_cleanup_(freep) char *path = fs_join(stor_engine_dir(e, dir), "daos_sys/sys_db");

	return path != NULL ? open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -ENOMEM;
}

/* Only the engine can parse that file. Its keys are the plain UUIDs, which do not occur by chance. */
static bool
sys_db_has(const struct stor_engine *e, const struct uuid *drive)
{
	_cleanup_(closep) int  fd    = open_sys_db(e);
	_cleanup_(freep) char *chunk = fd >= 0 ? malloc(CHUNK_BYTES + UUID_BYTES) : NULL;
	uint8_t                key[UUID_BYTES];
	ssize_t                n;

	uuid_to_bytes(drive, key);
	for (off_t at = 0;
	     chunk != NULL && (n = pread(fd, chunk, CHUNK_BYTES + UUID_BYTES, at)) > 0;
	     at += CHUNK_BYTES)
		if (memmem(chunk, (size_t)n, key, sizeof(key)) != NULL)
			return true;
	return false;
}

static bool
is_listed(const struct stor_engine *e, const struct uuid *drive)
{
	_cleanup_(freep) char *list = read_list(e);

	return list != NULL && strstr(list, drive->s) != NULL;
}

static bool
knows_its_drives(const struct stor_engine *e)
{
	_cleanup_(freep) char *list = read_list(e);
	_cleanup_(closep) int  fd   = open_sys_db(e);

	return list != NULL || fd >= 0;
}

/* ---- the state directory ---- */

static bool
is_volatile(const struct stor_host *h, const struct stor_engine *e)
{
	return e->scm_class == STOR_CLASS_RAM && h->meta_path == NULL;
}

static bool
note_path(const struct stor_host *h, const struct uuid *drive, unsigned idx, bool was_volatile,
	  char ret[PATH_MAX])
{
	return h->state_dir != NULL &&
	       snprintf(ret, PATH_MAX, "%s/" NOTES_DIR "/%s.%u%s", h->state_dir, drive->s, idx,
			was_volatile ? ".volatile" : "") < PATH_MAX;
}

/* A missing ramdisk proves nothing about a drive that was used with persistent SCM. */
static bool
is_noted(const struct stor_host *h, const struct stor_engine *e, unsigned idx,
	 const struct uuid *drive)
{
	char path[PATH_MAX];

	return (note_path(h, drive, idx, true, path) && fs_exists(path)) ||
	       (!is_volatile(h, e) && note_path(h, drive, idx, false, path) && fs_exists(path));
}

static bool
has_notes(const struct stor_host *h, const struct stor_engine *e)
{
	_cleanup_(freep) char *path = h->state_dir ? fs_join(h->state_dir, NOTES_DIR) : NULL;
	struct uuid            drive;

	dir_foreach (path, d) {
		(void)snprintf(drive.s, sizeof(drive.s), "%.*s", UUID_TEXT_LEN, d.name);
		if (is_noted(h, e, e->idx, &drive))
			return true;
	}
	return false;
}

static int
add_note(const struct stor_host *h, const struct stor_engine *e, const struct uuid *drive)
{
	_cleanup_(freep) char *dir = NULL;
	char                   path[PATH_MAX];

	if (!note_path(h, drive, e->idx, is_volatile(h, e), path) || fs_exists(path))
		return 0;
	dir = strndup(path, (size_t)(strrchr(path, '/') - path));
	if (dir == NULL)
		return -ENOMEM;
	return fs_mkdir_all(dir, STOR_DIR_MODE) ?: fs_write_atomic(path, "", 0, STOR_CONF_MODE);
}

void
stor_record_drives(const struct stor_host *h, unsigned idx)
{
	_cleanup_(freep) char *list = read_list(&h->engines[idx]);
	struct uuid            drive;
	int                    r = 0;

	for (char *rest = list, *line; r == 0 && (line = strsep(&rest, "\n")) != NULL;)
		if (uuid_from_text(strsep(&line, " "), &drive) == 0)
			r = add_note(h, &h->engines[idx], &drive);
	if (r < 0)
		log_notice("the drives of engine %u are not recorded in %s: %s", idx, h->state_dir,
			   strerror(-r));
}

bool
stor_drive_records_persist(const struct stor_host *h)
{
	return h->has_own_state_dir && fs_backing_of(h->state_dir) == FS_BACKING_DISK;
}

/* ---- the owner ---- */

enum stor_owner
stor_drive_owner(const struct stor_host *h, const struct stor_engine *e, const struct uuid *drive,
		 unsigned *ret_engine)
{
	/* With a superblock, only this engine's rank is given up, and not those that the host has lost. */
	bool takes_leftovers = !fs_exists(e->superblock);
	bool is_left_over    = false;
	bool is_own          = is_listed(e, drive) || is_noted(h, e, e->idx, drive);

	for (const struct stor_engine *x = h->engines; x < h->engines + h->n_engines; x++) {
		/* A sys_db has 128 MiB, so it is searched only if no list has the drive. */
		if (x == e || !(is_listed(x, drive) || (!is_own && sys_db_has(x, drive))))
			continue;
		if (stor_engine_has_data(h, x)) {
			*ret_engine = x->idx;
			return STOR_OWNER_SIBLING;
		}
		is_left_over = true;
	}
	for (unsigned i = 0; i < STOR_MAX_ENGINES; i++)
		is_left_over = is_left_over || is_noted(h, e, i, drive);
	if (is_own || (takes_leftovers && is_left_over) || sys_db_has(e, drive))
		return STOR_OWNER_SELF;
	return knows_its_drives(e) || has_notes(h, e) ? STOR_OWNER_OTHER : STOR_OWNER_UNKNOWN;
}
