/*
 * Commands and snapshots as bytes: protobuf inside a frame with format and checksum.
 *
 * The checksum is looked at first: only when it holds does a higher format number mean a newer release and not a
 * flipped bit.
 */
#include <inttypes.h>

#include "common/message_bytes.h"
#include "common/record_frame.h"
#include "common/version.h"
#include "poolsvc/record.h"

int
ps_command_pack(const Pooldb__Command *cmd, void **ret, size_t *ret_len)
{
	Pooldb__Record         rec = POOLDB__RECORD__INIT;
	size_t                 len;
	_cleanup_(freep) void *body = message_pack(&cmd->base, &len);
	void                  *buf;

	if (body == NULL)
		return -ENOMEM;
	rec.format    = PS_FORMAT;
	rec.writer    = (char *)DAOS_VERSION; /* only read by the packer */
	rec.body.data = body;
	rec.body.len  = len;
	rec.crc32c    = record_crc(rec.format, rec.writer, body, len);
	buf           = message_pack(&rec.base, &len);
	if (buf == NULL)
		return -ENOMEM;
	*ret     = buf;
	*ret_len = len;
	return 0;
}

static int
check_record(const Pooldb__Record *rec, struct fault *f)
{
	int r;

	if (rec->crc32c != record_crc(rec->format, rec->writer, rec->body.data, rec->body.len))
		return fault_plain(f, -EPROTO, "the checksum of a record is wrong");
	if (rec->format == 0)
		return fault_plain(f, -EPROTO, "a record has no format");
	if (rec->format <= PS_FORMAT)
		return 0;
	r = fault_plain(f, -EPROTO,
			"a record was written by release %s in format %" PRIu32
			", this release (%s) reads formats up to %d",
			rec->writer, rec->format, DAOS_VERSION, PS_FORMAT);
	fault_resolve(f, "start release %s or a newer one", rec->writer);
	return r;
}

int
ps_command_unpack(const void *data, size_t len, Pooldb__Command **ret, struct fault *f)
{
	Pooldb__Record  *rec;
	Pooldb__Command *cmd;
	int              r = record_unpack(&pooldb__record__descriptor, data, len, &rec);

	if (r == -EPROTO)
		return fault_plain(f, r, "a record of %zu bytes cannot be decoded", len);
	if (r < 0)
		return r;
	r = check_record(rec, f);
	if (r == 0) {
		r = record_unpack(&pooldb__command__descriptor, rec->body.data, rec->body.len, &cmd);
		if (r == -EPROTO)
			(void)fault_plain(f, r, "a command cannot be decoded");
	}
	pooldb__record__free_unpacked(rec, NULL);
	if (r == 0)
		*ret = cmd;
	return r;
}

static int32_t
put_all(struct ps_edit *e, const struct ps_state *s)
{
	int32_t r = s->pool.uuid.s[0] != '\0' ? ps_edit_put_pool(e, &s->pool) : 0;

	if (r == 0 && s->growing.n > 0)
		r = ps_edit_put_growth(e, s->growing.v, s->growing.n);
	for (size_t i = 0; i < s->handles.n && r == 0; i++)
		r = ps_edit_put_handle(e, &s->handles.v[i]);
	for (size_t i = 0; i < s->conts.n && r == 0; i++)
		r = ps_edit_put_cont(e, &s->conts.v[i]);
	for (size_t i = 0; i < s->openings.n && r == 0; i++)
		r = ps_edit_put_opening(e, &s->openings.v[i]);
	return r;
}

int
ps_snapshot_pack(const struct ps_state *s, void **ret, size_t *ret_len)
{
	struct ps_edit e;
	int            r;

	if (ps_edit_begin(&e, 0, "snapshot") < 0)
		return -ENOMEM;
	r = put_all(&e, s) < 0 ? -ENOMEM : ps_command_pack(e.cmd, ret, ret_len);
	ps_edit_end(&e);
	return r;
}

int
ps_snapshot_unpack(const void *data, size_t len, struct ps_state *ret, struct fault *f)
{
	struct ps_state  s = {0};
	Pooldb__Command *cmd;
	int              r = ps_command_unpack(data, len, &cmd, f);

	if (r < 0)
		return r;
	r = ps_state_apply(&s, cmd, f);
	pooldb__command__free_unpacked(cmd, NULL);
	if (r < 0) {
		ps_state_fini(&s);
		return r;
	}
	*ret = s;
	return 0;
}
