/* A record is the symbolic link handles/HANDLE -> `UID PID POOL`, because one system call writes that whole. */
#include "agent/records_private.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "agent/client_log_private.h"
#include "common/str.h"

#define TEXT_MAX 80

static int
open_private_directory(const char *path)
{
	_cleanup_(closep) int fd = -EBADF;
	struct stat           st;

	if (mkdir(path, 0700) != 0 && errno != EEXIST)
		return -errno;
	fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) != 0)
		return -errno;
	return st.st_uid == geteuid() && (st.st_mode & 077) == 0 ? TAKE_FD(fd) : -EPERM;
}

static bool
read_record(int dir, const char *name, struct agent_record *ret)
{
	char     text[TEXT_MAX] = "";
	char    *rest           = text;
	uint64_t uid, pid;

	if (uuid_from_text(name, &ret->handle) != 0 ||
	    readlinkat(dir, name, text, sizeof(text) - 1) < 0 ||
	    str_to_u64(strsep(&rest, " "), 10, &uid) < 0 || rest == NULL ||
	    str_to_u64(strsep(&rest, " "), 10, &pid) < 0 || rest == NULL)
		return false;
	ret->uid = (uid_t)uid;
	ret->pid = (pid_t)pid;
	return ret->pid > 0 && uuid_from_text(rest, &ret->pool) == 0;
}

void
agent_records_open(struct agent_records *records, const char                        *runtime_dir,
		   void (*take)(const struct agent_record *record, void *arg), void *arg)
{
	struct dirent **entries;
	int             n;

	records->path = str_format("%s/handles", runtime_dir);
	records->dir  = records->path == NULL ? -ENOMEM : open_private_directory(records->path);
	n             = records->dir < 0 ? -1 : scandirat(records->dir, ".", &entries, NULL, NULL);
	if (n < 0) {
		log_error("a restart will lose track of the open pool handles: %s/handles: %s; "
			  "remove it, and let the agent's user write to runtime_dir",
			  runtime_dir, strerror(records->dir < 0 ? -records->dir : errno));
		return;
	}
	for (int i = 0; i < n; i++) {
		struct agent_record record;

		if (read_record(records->dir, entries[i]->d_name, &record))
			take(&record, arg);
		free(entries[i]);
	}
	free((void *)entries);
}

void
agent_records_close(struct agent_records *records)
{
	if (records->dir >= 0)
		(void)rmdir(records->path); /* fails while records remain */
	closep(&records->dir);
	free(records->path);
	*records = (struct agent_records){.dir = -EBADF};
}

void
agent_records_add(const struct agent_records *records, const struct agent_record *record)
{
	char text[TEXT_MAX];

	if (records->dir < 0 || record->pid == 0) /* nobody could find that process again */
		return;
	(void)snprintf(text, sizeof(text), "%u %d %s", record->uid, record->pid, record->pool.s);
	if (symlinkat(text, records->dir, record->handle.s) != 0 && errno != EEXIST)
		agent_client_log(record->uid, LOG_LEVEL_ERROR,
				 "pid:%d: a restart will lose track of its handle of pool %s: %s",
				 record->pid, record->pool.s, strerror(errno));
}

void
agent_records_remove(const struct agent_records *records, const struct uuid *handle)
{
	if (records->dir >= 0)
		(void)unlinkat(records->dir, handle->s, 0); /* at worst, it is evicted again */
}
