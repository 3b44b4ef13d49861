/* Reads a backup from the leader chunk by chunk. A new leader starts the transfer again. */
#include <daos_control/backup.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "admin/backup.pb-c.h"
#include "common/crc.h"
#include "common/private_file.h"
#include "control/control_private.h"
#include "transport/unsupported.h"

#define BACKUP_MAX (256 * MIB)
#define STARTS_MAX 10

struct download {
	struct strbuf              data;
	struct daosctl_backup_info info;
	uint64_t                   id;
	uint32_t                   crc;
	unsigned                   starts;
};

static int
take_chunk(const ProtobufCMessage *message, void *arg)
{
	const Admin__BackupReadResp *m = (const Admin__BackupReadResp *)message;
	struct download             *d = arg;

	if (m->offset == 0) {
		strbuf_reset(&d->data);
		d->starts++;
		d->id                = m->id;
		d->crc               = m->crc32c;
		d->info.size_bytes   = m->size;
		d->info.data_version = m->data_version;
		d->info.n_ranks      = m->ranks;
		d->info.n_pools      = m->pools;
	}
	if (m->id != d->id || m->offset != d->data.len || m->size > BACKUP_MAX || m->data.len == 0)
		return -EPROTO;
	strbuf_add_len(&d->data, m->data.data, m->data.len);
	return strbuf_error(&d->data) ? -ENOMEM : 0;
}

static int
read_chunk(struct daosctl *c, struct download *d, struct daosctl_error *e)
{
	Admin__BackupReadReq req  = ADMIN__BACKUP_READ_REQ__INIT;
	struct ctl_sync_opts opts = {.service = &admin__backup_svc__descriptor,
				     .method  = "BackupRead",
				     .req     = &req.base,
				     .retry   = d->starts > 0 ? CTL_RETRY_CONNECTION : 0,
				     .take    = take_chunk,
				     .arg     = d};

	req.id     = d->id;
	req.offset = d->data.len;

	return ctl_ms_sync_added(c, opts,
				 "the server does not support backups: " CTL_FIX_UNSUPPORTED
				 ". " MARK_OR
				 "Until then, stop a replica and copy its control_raft "
				 "directory",
				 e);
}

static int
download(struct daosctl *c, struct download *d, struct daosctl_error *e)
{
	do {
		int r = read_chunk(c, d, e);

		if (r != 0)
			return r;
		if (d->starts > STARTS_MAX)
			return ctl_error_set(e, -EAGAIN,
					     "the transfer was interrupted %d times; " MARK_FIX
					     "check the leader: " CMD("dmg system replica list"),
					     STARTS_MAX);
	} while (d->data.len < d->info.size_bytes);
	if (d->data.len != d->info.size_bytes || crc32c(0, d->data.s, d->data.len) != d->crc)
		return ctl_error_set(e, -EPROTO, "the backup arrived with a wrong checksum");
	return 0;
}

int
daosctl_system_backup(struct daosctl *c, const char *path, struct daosctl_backup_info *ret,
		      struct daosctl_error *e)
{
	struct download d = {.data = STRBUF_INIT};
	struct fault    f = FAULT_INIT;
	int             r;

	if (str_empty(path))
		return ctl_error_set(e, -EINVAL, "the file name is empty");
	r = download(c, &d, e);
	if (r == 0)
		r = private_file_write(path, d.data.s, d.data.len, &f);
	strbuf_fini(&d.data);
	if (r == 0)
		*ret = d.info;
	return f.set ? ctl_error_set(e, r, "%s", f.description) : r;
}

static int
write_all(int fd, const char *data, size_t len)
{
	while (len > 0) {
		ssize_t n = write(fd, data, len);

		if (n < 0 && errno == EAGAIN)
			n = MIN(poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, -1), 0);
		if (n < 0 && errno != EINTR)
			return -errno;
		data += MAX(n, 0);
		len -= (size_t)MAX(n, 0);
	}
	/* A pipe or a socket cannot be synchronized. */
	return fsync(fd) == 0 || errno == EINVAL || errno == EROFS ? 0 : -errno;
}

int
daosctl_system_backup_fd(struct daosctl *c, int fd, struct daosctl_backup_info *ret,
			 struct daosctl_error *e)
{
	struct download d = {.data = STRBUF_INIT};
	int             r = download(c, &d, e);

	if (r == 0) {
		r = write_all(fd, d.data.s, d.data.len);
		if (r < 0)
			r = ctl_error_set(e, r, "cannot write the backup: %s", strerror(-r));
	}
	strbuf_fini(&d.data);
	if (r == 0)
		*ret = d.info;
	return r;
}
