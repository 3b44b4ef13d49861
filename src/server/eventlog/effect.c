/*
 * The database and some responses tell whether a request had an effect. Engines do not, so for the
 * other requests only a repetition counts as having none: of a pool's last ACL, of the last value
 * of a pool property, or else of the last request.
 */
#include "server/eventlog/effect.h"

#include <string.h>

#include "admin/backup.pb-c.h"
#include "admin/maintenance.pb-c.h"
#include "common/crc.h"
#include "common/der.h"
#include "common/str.h"
#include "mgmt/acl.pb-c.h"
#include "mgmt/pool.pb-c.h"
#include "mgmt/system.pb-c.h"

#define WHOLE_MESSAGE_MAX 400   /* a longer one may have been cut */
#define COLLECTION_MS     60000 /* the requests of one collection within this time are one event */

struct crc_buffer {
	ProtobufCBuffer base;
	uint32_t        crc;
};

static void
add_to_crc(ProtobufCBuffer *buffer, size_t len, const uint8_t *data)
{
	struct crc_buffer *b = (struct crc_buffer *)buffer;

	if (len > 0)
		b->crc = crc32c(b->crc, data, len);
}

uint32_t
srv_effect_checksum(const ProtobufCMessage *m)
{
	const char       *type = m->descriptor->name;
	struct crc_buffer b    = {{add_to_crc}, crc32c(0, type, strlen(type))};

	(void)protobuf_c_message_pack_to_buffer(m, &b.base);
	return b.crc;
}

/* Work may have gone on after the caller's time was up. */
static bool
is_outcome_unknown(const struct rpc_status *status)
{
	return status->code == RPC_DEADLINE_EXCEEDED || status->code == RPC_CANCELLED ||
	       (status->detail == RPC_DETAIL_DAOS_STATUS && status->daos_status == -DER_TIMEDOUT);
}

static bool
has_evicted(const Mgmt__SystemCleanupResp *resp)
{
	for (size_t i = 0; i < resp->n_results; i++)
		if (resp->results[i]->count > 0)
			return true;
	return false;
}

/* A pool has a label or a UUID in every event, and both if it exists. */
static uint32_t *
last_of(struct srv_effects *effects, const Admin__Event *e)
{
	return &effects->last[crc32c(0, e->pool_uuid, strlen(e->pool_uuid)) % SRV_EFFECT_SUBJECTS];
}

/* Remembers the value of a pool's setting. A setting that lost its slot to another seems new. */
static bool
is_new_setting(struct srv_effects *effects, const Admin__Event *e, const char *name, size_t len,
	       uint32_t value)
{
	uint32_t  key  = crc32c(crc32c(0, e->pool_uuid, strlen(e->pool_uuid)), name, len);
	uint32_t *last = &effects->settings[key % SRV_EFFECT_SETTINGS];
	uint32_t  old  = *last;

	*last = crc32c(key + e->failed, &value, sizeof(value));
	return *last != old;
}

/* The message lists the properties as NAME=VALUE, separated by blanks. */
static bool
has_new_property(struct srv_effects *effects, const Admin__Event *e)
{
	bool found = false;

	if (strlen(e->message) > WHOLE_MESSAGE_MAX) {
		memset(effects->settings, 0, sizeof(effects->settings));
		return true;
	}
	for (const char *word = e->message; *word != '\0'; word += strspn(word, " ")) {
		size_t len      = strcspn(word, " ");
		size_t name_len = strcspn(word, "= ");

		if (is_new_setting(effects, e, word, name_len, crc32c(0, word, len)) ||
		    name_len == len)
			found = true;
		word += len;
	}
	return found;
}

static bool
is_new(struct srv_effects *effects, const struct srv_outcome *o)
{
	const Admin__Event *e    = o->event;
	uint32_t           *last = last_of(effects, e);
	uint32_t            old  = *last;

	if (str_eq(e->id, "pool_set_prop"))
		return has_new_property(effects, e);
	/* The response to a change of an ACL is the resulting ACL, unless its time was up. */
	if (strstr(e->id, "_acl") != NULL)
		return is_new_setting(effects, e, "", 0,
				      o->resp != NULL ? srv_effect_checksum(o->resp)
						      : o->request_crc);
	*last = crc32c(o->request_crc + e->failed, e->id, strlen(e->id));
	return *last != old;
}

bool
srv_effect_judge(struct srv_effects *effects, const struct srv_outcome *o)
{
	const ProtobufCMessageDescriptor *type = o->resp != NULL ? o->resp->descriptor : NULL;

	if (rpc_policy_has(o->policy, RPC_POLICY_EFFECT_IN_DB)) {
		/* A refused creation adds a record and removes it again. */
		if (!o->db_changed || (o->status != NULL && !is_outcome_unknown(o->status) &&
				       str_eq(o->event->id, "pool_create")))
			return false;
		*last_of(effects, o->event) = 0;
		return true;
	}
	if (o->status != NULL && !is_outcome_unknown(o->status))
		return false;
	/* A refusal. A failed exit may have started ranks. */
	if (type == &admin__decision__descriptor && str_eq(o->event->id, "reservation_set") &&
	    ((const Admin__Decision *)o->resp)->granted == NULL)
		return false;
	if (type == &mgmt__pool_evict_resp__descriptor)
		return ((const Mgmt__PoolEvictResp *)o->resp)->count > 0;
	if (type == &mgmt__system_cleanup_resp__descriptor)
		return has_evicted((const Mgmt__SystemCleanupResp *)o->resp);
	return is_new(effects, o) ||
	       (!o->event->failed && rpc_policy_has(o->policy, RPC_POLICY_ALWAYS_ACTS));
}

bool
srv_effect_continues(struct srv_effects *effects, const Admin__Event *e,
		     const ProtobufCMessage *resp, uint64_t now_ms)
{
	const char *parts[] = {e->caller, e->serial, e->message, e->error};
	uint32_t    sum     = 0;

	/* The answer decides, because a request for a backup that is unknown starts a new one. */
	if (resp != NULL && resp->descriptor == &admin__backup_read_resp__descriptor)
		return ((const Admin__BackupReadResp *)resp)->offset > 0;
	if (!str_eq(e->id, "support_collect_log"))
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		sum = crc32c(sum, parts[i], strlen(parts[i]) + 1);
	if (sum == effects->collection && now_ms < effects->collection_ms + COLLECTION_MS)
		return true;
	effects->collection    = sum;
	effects->collection_ms = now_ms;
	return false;
}
