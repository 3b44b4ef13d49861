/*
 * The mode of a replica's files. libraft creates them with 0600, on worker threads and without
 * notice, so the directory is checked after it has changed.
 */
#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "replica/replica_private.h"

#define CHECK_MS 200

void
rep_modes_set(const char *dir)
{
	DIR           *d = opendir(dir);
	struct dirent *e;
	struct stat    st;
	int            fd;

	if (d == NULL)
		return;
	fd = dirfd(d);
	while (fd >= 0 && (e = readdir(d)) != NULL) {
		if (fstatat(fd, e->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(st.st_mode) ||
		    (st.st_mode & ALLPERMS) != (S_IRUSR | S_IWUSR))
			continue;
		/* On failure the file stays private, which the replica does not mind. */
		(void)!fchmodat(fd, e->d_name, REP_FILE_MODE, AT_SYMLINK_NOFOLLOW);
	}
	(void)closedir(d); /* opened for reading */
}

void
rep_modes_check(struct rep_modes *m, const char *dir, uint64_t now_ms)
{
	struct stat st;
	bool        changed;

	if (now_ms < m->due_ms)
		return;
	m->due_ms = now_ms + CHECK_MS;
	if (stat(dir, &st) != 0)
		return;
	changed = st.st_mtim.tv_sec != m->mtime.tv_sec || st.st_mtim.tv_nsec != m->mtime.tv_nsec;
	/* Twice for each change: a second file may have followed within one tick of the clock. */
	if (changed || m->changed)
		rep_modes_set(dir);
	m->changed = changed;
	m->mtime   = st.st_mtim;
}
