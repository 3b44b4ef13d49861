/* Events as the history holds them: protobuf messages of bounded size. */
#pragma once

#include "admin/events.pb-c.h"
#include "common/util.h"
#include "server/events/event.h"

#define SRV_KIND_RAS    "ras"
#define SRV_KIND_ADMIN  "admin"
#define SRV_KIND_SYSTEM "system"

#define SRV_RECORD_MAX_BYTES 1016 /* packed */
#define SRV_BATCH_MAX        64   /* events in one message */

/* For fields of messages that are only read. */
static inline char *
srv_record_text(const char *text)
{
	return (char *)(text != NULL ? text : "");
}

/*
 * A copy whose texts are valid UTF-8 and short enough for SRV_RECORD_MAX_BYTES, whatever the leader
 * adds. It has a uid and a count, and no position. NULL without memory.
 */
Admin__Event *srv_record_new(const Admin__Event *from);
Admin__Event *srv_record_free(Admin__Event *e);
/* The same from a RAS event. address may be NULL. */
Admin__Event *srv_record_from_ras(const struct srv_event *ras, const char *address);

/* An empty batch with room for SRV_BATCH_MAX events, which it owns. NULL without memory. */
Admin__EventBatch *srv_batch_new(void);
Admin__EventBatch *srv_batch_free(Admin__EventBatch *b);
