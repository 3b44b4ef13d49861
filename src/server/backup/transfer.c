/* BackupSvc.BackupRead. A backup stays in memory until its last chunk is sent, or it expires. */
#include <inttypes.h>
#include <sys/random.h>

#include "common/crc.h"
#include "common/log.h"
#include "server/backup/backup_private.h"
#include "server/request/call.h"
#include "system/backup.h"

#define CHUNK_BYTES MIB
#define EXPIRY_MS   60000

void
srv_transfer_fini(struct srv_transfer *t)
{
	(void)loop_timer_free(t->expiry); /* always NULL */
	free(t->data);
	*t = (struct srv_transfer){0};
}

static void
on_expiry(struct loop_timer *timer, void *arg)
{
	srv_transfer_fini(arg);
}

static int
transfer_init(struct srv_transfer *t, const struct srv_backup *s)
{
	const struct sys_db *db = srv_db_get(s->database);
	uint64_t             id;
	size_t               len;
	int                  r;

	if (getrandom(&id, sizeof(id), 0) != sizeof(id))
		return -EIO;
	r = sys_backup_pack(db, s->host->cfg->name, &t->data, &len);
	if (r < 0)
		return r;
	admin__backup_read_resp__init(&t->summary);
	t->summary.id           = id | 1;
	t->summary.size         = len;
	t->summary.crc32c       = crc32c(0, t->data, len);
	t->summary.data_version = sys_db_data_version(db);
	t->summary.ranks        = (uint32_t)sys_db_members(db).n;
	t->summary.pools        = (uint32_t)sys_db_pools(db).n;

	r = loop_timer_new(s->host->loop, on_expiry, t, &t->expiry);
	if (r < 0)
		srv_transfer_fini(t);
	return r;
}

/* The transfer with this id, else a free slot, else NULL. */
static struct srv_transfer *
find_slot(struct srv_backup *s, uint64_t id)
{
	struct srv_transfer *unused = NULL;

	for (size_t i = 0; i < ARRAY_SIZE(s->transfers); i++) {
		if (s->transfers[i].data == NULL)
			unused = &s->transfers[i];
		else if (s->transfers[i].summary.id == id)
			return &s->transfers[i];
	}
	return unused;
}

static void
send_chunk(struct rpc_call *call, struct srv_transfer *t, uint64_t offset)
{
	Admin__BackupReadResp resp = t->summary;
	bool                  last = resp.size - offset <= CHUNK_BYTES;

	resp.offset    = offset;
	resp.data.data = t->data + offset;
	resp.data.len  = last ? resp.size - offset : CHUNK_BYTES;
	if (last)
		log_info("sent a backup of the system database (version %" PRIu64 ") to %s",
			 resp.data_version, rpc_call_peer_ip(call));
	rpc_call_reply(call, &resp.base);
	if (last)
		srv_transfer_fini(t);
	else
		loop_timer_start(t->expiry, EXPIRY_MS, 0);
}

void
srv_backup_read(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__BackupReadReq *req    = (const Admin__BackupReadReq *)msg;
	struct srv_transfer        *t      = find_slot(arg, req->id);
	struct fault                f      = FAULT_INIT;
	uint64_t                    offset = 0;
	int                         r      = 0;

	if (t == NULL)
		r = -EBUSY; /* the client retries */
	else if (t->data == NULL)
		r = transfer_init(t, arg);
	else if (req->offset < t->summary.size)
		offset = req->offset;
	else
		r = fault_plain(&f, -EINVAL, "the offset is beyond the end of the backup");
	if (r < 0)
		srv_call_fail(call, r, &f);
	else
		send_chunk(call, t, offset);
}

bool
srv_backup_is_being_read(const struct srv_backup *s)
{
	for (size_t i = 0; i < ARRAY_SIZE(s->transfers); i++)
		if (s->transfers[i].data != NULL)
			return true;
	return false;
}
