/*
 * libraft stores no commit index. This file keeps one across a restart, at the cost of one small
 * write for each commit. It is never flushed: an old, damaged or missing hint only means that the
 * replica knows less.
 *
 * Its name begins with "metadata", which all releases accept in a replica's directory.
 */
#include "replica/commit_hint.h"

#include <endian.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/crc.h"
#include "common/log.h"
#include "replica/replica.h"

#define MAGIC "repcomm1"

/* Little endian. */
struct record {
	char     magic[8];
	uint64_t index;
	uint64_t term;
	uint32_t crc; /* CRC32C of all before */
	uint32_t zero;
};

static int
open_hint(const char *dir, int flags)
{
	char path[PATH_MAX + sizeof("/metadata.commit")];

	(void)snprintf(path, sizeof(path), "%s/metadata.commit", dir);
	return open(path, flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, REP_FILE_MODE);
}

static uint32_t
checksum(const struct record *r)
{
	return htole32(crc32c(0, r, offsetof(struct record, crc)));
}

int
rep_commit_hint_read(const char *dir, struct rep_commit_hint *ret)
{
	_cleanup_(closep) int fd = open_hint(dir, O_RDONLY);
	struct record         r;

	if (fd < 0)
		return -errno;
	if (read(fd, &r, sizeof(r)) != (ssize_t)sizeof(r) ||
	    memcmp(r.magic, MAGIC, sizeof(r.magic)) != 0 || r.crc != checksum(&r))
		return -EBADMSG;
	*ret = (struct rep_commit_hint){.index = le64toh(r.index), .term = le64toh(r.term)};
	return 0;
}

struct task {
	struct record record;
	char          dir[PATH_MAX];
};

static int
write_hint(const void *data)
{
	const struct task    *t  = data;
	_cleanup_(closep) int fd = open_hint(t->dir, O_WRONLY);

	if (fd < 0) {
		fd = open_hint(t->dir, O_WRONLY | O_CREAT);
		if (fd >= 0)
			(void)fchmod(fd, REP_FILE_MODE); /* whatever the umask */
	}
	return fd < 0 || pwrite(fd, &t->record, sizeof(t->record), 0) < 0 ? -errno : 0;
}

bool
rep_commit_hint_write(struct rep_gate *gate, const char *dir, struct rep_commit_hint hint)
{
	struct task t = {.record = {.index = htole64(hint.index), .term = htole64(hint.term)}};
	int         r;

	memcpy(t.record.magic, MAGIC, sizeof(t.record.magic));
	t.record.crc = checksum(&t.record);
	(void)snprintf(t.dir, sizeof(t.dir), "%s", dir);
	r = rep_gate_run(gate, write_hint, &t, sizeof(t));
	if (r < 0 && r != -EBUSY)
		log_trace("cannot write the commit hint in %s: %s", dir, strerror(-r));
	return r != -EBUSY;
}
