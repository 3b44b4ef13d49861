/* One entry for each kind of answer, and a timer that frees them all. */
#include "server/mgmt/reply_cache.h"

#include <string.h>

#include "common/crc.h"
#include "system/system.h"

#define UNUSED_MS 10000

struct entry {
	struct rpc_encoded      *reply;
	struct srv_reply_version version;
};

struct srv_reply_cache {
	struct entry       entries[_SRV_REPLY_KIND_MAX];
	struct loop_timer *unused;
};

struct srv_reply_version
srv_reply_version(const struct sys_db *db, char *const *replicas, size_t n_replicas)
{
	struct srv_reply_version v = {.generation   = sys_db_generation(db)->id,
				      .data_version = sys_db_data_version(db)};

	for (size_t i = 0; i < n_replicas; i++)
		v.replicas_crc = crc32c(v.replicas_crc, replicas[i], strlen(replicas[i]) + 1);
	return v;
}

static void
clear(struct loop_timer *t, void *arg)
{
	struct srv_reply_cache *c = arg;

	for (size_t i = 0; i < ARRAY_SIZE(c->entries); i++)
		c->entries[i].reply = rpc_encoded_unref(c->entries[i].reply);
}

int
srv_reply_cache_new(struct loop *loop, struct srv_reply_cache **ret)
{
	struct srv_reply_cache *c = calloc(1, sizeof(*c));
	int r = c == NULL ? -ENOMEM : loop_timer_new(loop, clear, c, &c->unused);

	if (r < 0) {
		free(c);
		return r;
	}
	*ret = c;
	return 0;
}

struct srv_reply_cache *
srv_reply_cache_free(struct srv_reply_cache *c)
{
	if (c == NULL)
		return NULL;
	clear(c->unused, c);
	(void)loop_timer_free(c->unused); /* always NULL */
	free(c);
	return NULL;
}

bool
srv_reply_from_cache(struct srv_reply_cache *c, enum srv_reply_kind kind,
		     const struct srv_reply_version *version, struct rpc_call *call)
{
	const struct entry *e = &c->entries[kind];

	if (e->reply == NULL || e->version.generation != version->generation ||
	    e->version.data_version != version->data_version ||
	    e->version.replicas_crc != version->replicas_crc)
		return false;
	loop_timer_start(c->unused, UNUSED_MS, 0);
	rpc_call_reply_encoded(call, e->reply);
	return true;
}

int
srv_reply_and_cache(struct srv_reply_cache *c, enum srv_reply_kind kind,
		    const struct srv_reply_version *version, struct rpc_call *call,
		    const ProtobufCMessage *resp)
{
	struct entry *e = &c->entries[kind];

	(void)rpc_encoded_unref(e->reply); /* always NULL */
	*e = (struct entry){.reply = rpc_encoded_new(resp), .version = *version};
	return srv_reply_from_cache(c, kind, version, call) ? 0 : -ENOMEM;
}
