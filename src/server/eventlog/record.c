/* Bounds the texts of an event. A text that is cut ends in "...". */
#include "server/eventlog/record.h"

#include <string.h>
#include <sys/random.h>

#include "common/escape.h"
#include "common/marks.h"
#include "common/rank_text.h"
#include "rpc/message.h"

#define TEXT_MAX       512
#define POSITION_BYTES 44 /* the four numbers that the leader sets */
#define MORE           "..."

static const struct {
	size_t offset;
	size_t max;
} texts[] = {
    {offsetof(Admin__Event, kind), 16},          {offsetof(Admin__Event, id), 48},
    {offsetof(Admin__Event, message), TEXT_MAX}, {offsetof(Admin__Event, host), 256},
    {offsetof(Admin__Event, address), 256},      {offsetof(Admin__Event, ranks), TEXT_MAX},
    {offsetof(Admin__Event, pool_uuid), 36},     {offsetof(Admin__Event, pool_label), 127},
    {offsetof(Admin__Event, caller), 46},        {offsetof(Admin__Event, role), 16},
    {offsetof(Admin__Event, error), TEXT_MAX},   {offsetof(Admin__Event, name), 64},
    {offsetof(Admin__Event, serial), 40},
};

static char **
text_field(Admin__Event *e, size_t i)
{
	return (char **)((char *)e + texts[i].offset);
}

/* Copies whole characters up to max bytes. Bytes that are not UTF-8 become '?'; marks go. */
static void
copy_valid(const char *from, char *to, size_t max)
{
	_cleanup_(strbuf_fini) struct strbuf plain = STRBUF_INIT;
	size_t                               left, n = 0;

	if (marks_find(from) != NULL) {
		marks_add_stripped(&plain, from);
		from = strbuf_str(&plain);
	}
	left = strnlen(from, max + 4);
	while (n < left && n < max) {
		size_t len = 1;

		while (len <= 4 && len <= left - n && !escape_fits_json(from + n, len))
			len++;
		if (len > 4 || len > left - n) {
			to[n++] = '?';
			continue;
		}
		memcpy(to + n, from + n, len);
		n += len;
	}
	to[n] = '\0';
}

static void
cut(char *text, size_t max, bool is_ranks)
{
	const char *mark = is_ranks ? RANK_TEXT_MORE : MORE;
	size_t      n    = max - strlen(mark);

	if (strlen(text) <= max)
		return;
	while (n > 0 && (is_ranks ? text[n] != ',' : ((unsigned char)text[n] & 0xC0) == 0x80))
		n--;
	memcpy(text + n, mark, strlen(mark) + 1);
}

Admin__Event *
srv_record_new(const Admin__Event *from)
{
	char         copies[ARRAY_SIZE(texts)][TEXT_MAX + 8];
	Admin__Event e = *from;

	e.base = (ProtobufCMessage)PROTOBUF_C_MESSAGE_INIT(&admin__event__descriptor);
	e.seq = e.ordinal = e.generation_ns = e.term = 0;

	e.count = MAX(e.count, 1);
	if (e.severity != SRV_SEV_ERROR && e.severity != SRV_SEV_WARNING)
		e.severity = SRV_SEV_NOTICE;
	if (e.uid == 0 && getrandom(&e.uid, sizeof(e.uid), 0) != sizeof(e.uid))
		return NULL;
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		char **field = text_field(&e, i);

		copy_valid(srv_record_text(*field), copies[i], texts[i].max + 1);
		*field = copies[i];
		cut(*field, texts[i].max, field == &e.ranks);
	}
	while (admin__event__get_packed_size(&e) > SRV_RECORD_MAX_BYTES - POSITION_BYTES) {
		char *flexible[] = {e.message, e.error, e.ranks, e.host, e.address};
		char *longest    = e.message;

		for (size_t i = 0; i < ARRAY_SIZE(flexible); i++)
			if (strlen(flexible[i]) > strlen(longest))
				longest = flexible[i];
		cut(longest, strlen(longest) * 7 / 8, longest == e.ranks);
	}
	return rpc_message_copy(&e.base);
}

Admin__Event *
srv_record_free(Admin__Event *e)
{
	if (e != NULL)
		admin__event__free_unpacked(e, NULL);
	return NULL;
}

static void
add_detail(struct strbuf *b, const char *name, const char *value)
{
	if (!str_empty(value))
		strbuf_addf(b, " %s=%.*s", name, TEXT_MAX, value);
}

Admin__Event *
srv_record_from_ras(const struct srv_event *ras, const char *address)
{
	_cleanup_(strbuf_fini) struct strbuf message = STRBUF_INIT;
	Admin__Event                         e       = ADMIN__EVENT__INIT;
	char                                 rank[RANK_TEXT_MAX];

	strbuf_addf(&message, "%.*s", TEXT_MAX + 1, srv_record_text(ras->msg));
	if (!str_empty(ras->str_info))
		strbuf_addf(&message, ": %.*s", TEXT_MAX, ras->str_info);
	if (!str_empty(ras->engine_error) && !strstr(strbuf_str(&message), ras->engine_error))
		strbuf_addf(&message, ": %.*s", TEXT_MAX, ras->engine_error);
	for (size_t i = 0; i < MIN(ras->n_svc_reps, TEXT_MAX); i++)
		strbuf_addf(&message, "%s%u", i == 0 ? " svc_reps=" : ",", ras->svc_reps[i]);
	add_detail(&message, "hwid", ras->hw_id);
	add_detail(&message, "jobid", ras->job_id);
	add_detail(&message, "container", ras->cont_uuid);
	add_detail(&message, "objid", ras->obj_id);
	add_detail(&message, "ctlop", ras->ctl_op);

	e.kind      = srv_record_text(SRV_KIND_RAS);
	e.id        = srv_record_text(srv_event_name(ras->id));
	e.severity  = ras->severity;
	e.message   = srv_record_text(strbuf_str(&message));
	e.host      = srv_record_text(ras->hostname);
	e.address   = srv_record_text(address);
	e.pool_uuid = srv_record_text(ras->pool_uuid);
	if (ras->rank != DAOS_RANK_NIL)
		e.ranks = rank_format(ras->rank, rank);
	return srv_record_new(&e);
}

Admin__EventBatch *
srv_batch_new(void)
{
	Admin__EventBatch *b = malloc(sizeof(*b));

	if (b == NULL)
		return NULL;
	admin__event_batch__init(b);
	b->events = (Admin__Event **)calloc(SRV_BATCH_MAX, sizeof(*b->events));
	return b->events != NULL ? b : srv_batch_free(b);
}

Admin__EventBatch *
srv_batch_free(Admin__EventBatch *b)
{
	if (b != NULL)
		admin__event_batch__free_unpacked(b, NULL);
	return NULL;
}
