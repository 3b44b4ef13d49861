/*
 * The mode of a replica's files. libraft creates them with 0600, on worker threads and without
 * notice, so the directory is checked after it has changed.
 */
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "common/dir.h"
#include "replica/replica_private.h"

#define CHECK_MS 200

void
rep_modes_set(const char *dir)
{
	dir_foreach (dir, e) {
		int         fd = dirfd(e.dir);
		struct stat st;

		if (fd < 0 || fstatat(fd, e.name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
		    !S_ISREG(st.st_mode) || (st.st_mode & ALLPERMS) != (S_IRUSR | S_IWUSR))
			continue;
		/* On failure the file stays private, which the replica does not mind. */
		(void)!fchmodat(fd, e.name, REP_FILE_MODE, AT_SYMLINK_NOFOLLOW);
	}
}

static int
set_modes(const void *dir)
{
	rep_modes_set(dir);
	return 0;
}

void
rep_modes_set_gated(struct rep_gate *gate, const char *dir)
{
	(void)rep_gate_run(gate, set_modes, dir, strlen(dir) + 1); /* else the files stay private */
}

/* A number that changes with the directory. */
static int
read_stamp(const void *dir)
{
	struct stat st;

	return stat(dir, &st) == 0 ? (int)((st.st_mtim.tv_sec ^ st.st_mtim.tv_nsec) & INT_MAX)
				   : -errno;
}

void
rep_modes_check(struct rep_modes *m, struct rep_gate *gate, const char *dir, uint64_t now_ms)
{
	int stamp;

	if (now_ms < m->due_ms)
		return;
	m->due_ms = now_ms + CHECK_MS;
	stamp     = rep_gate_run(gate, read_stamp, dir, strlen(dir) + 1);
	if (stamp < 0)
		return;
	/* Twice for each change: a second file may have followed within one tick of the clock. */
	if (stamp != m->stamp || m->changed)
		rep_modes_set_gated(gate, dir);
	m->changed = stamp != m->stamp;
	m->stamp   = stamp;
}
