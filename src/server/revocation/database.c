/*
 * The system database has one attribute for each entry. Each write also changes a stamp, so that
 * other changes of the database cost a replica one comparison.
 */
#include <inttypes.h>
#include <stdio.h>

#include "security/trust.h"
#include "server/eventlog/eventlog.h"
#include "server/revocation/revocation_private.h"

#define STAMP_KEY SYS_ATTR_MGMT "revoked_stamp"
#define KEY_SIZE  80
#define BATCH_MAX 1000 /* attributes that fit one command of the raft log */

struct batch {
	const struct sec_revocations *list;
	VEC(struct sys_attr) attrs; /* it owns their texts */
	bool revokes;
	int  error;
};

static void
add_line(const char *key, const char *value, void *arg)
{
	strbuf_addf(arg, "%s\n", value);
}

void
srv_stored_list_read(struct srv_revocation *s)
{
	_cleanup_(strbuf_fini) struct strbuf text  = STRBUF_INIT;
	const struct sys_db                 *db    = srv_db_get(s->deps.database);
	const char                          *stamp = db != NULL ? sys_db_attr(db, STAMP_KEY) : NULL;

	if (stamp == NULL || s->stored.busy || str_eq(stamp, s->stored.stamp))
		return;
	sys_db_attrs(db, SRV_ATTR_REVOKED, add_line, &text);
	if (strbuf_error(&text) < 0)
		return;
	(void)snprintf(s->stored.stamp, sizeof(s->stored.stamp), "%s", stamp);
	srv_revocation_merge_text(s, text.s, text.len, "the system database");
}

/* ---- the leader ---- */

static void
batch_fini(struct batch *b)
{
	vec_foreach (&b->attrs, a) {
		free((char *)a->key);
		free((char *)a->value);
	}
	vec_fini(&b->attrs);
}

static void
batch_add(struct batch *b, const char *key, const char *value)
{
	struct sys_attr *a;

	if (vec_push(&b->attrs, (struct sys_attr){0}) < 0) {
		b->error = -ENOMEM;
		return;
	}
	a  = &b->attrs.v[b->attrs.n - 1];
	*a = (struct sys_attr){strdup(key), strdup(value)};
	if (a->key == NULL || a->value == NULL)
		b->error = -ENOMEM;
}

static void
add_missing(struct batch *b, const struct sys_db *db)
{
	_cleanup_(strbuf_fini) struct strbuf line = STRBUF_INIT;
	char                                 key[KEY_SIZE];

	for (size_t i = 0; i < b->list->entries.n && b->attrs.n < BATCH_MAX; i++) {
		const struct sec_revocation *e      = &b->list->entries.v[i];
		bool                         by_key = !str_empty(e->key_id);

		(void)snprintf(key, sizeof(key), SRV_ATTR_REVOKED "%s.%s",
			       by_key ? "key" : "serial", by_key ? e->key_id : e->serial);
		strbuf_reset(&line);
		sec_revocation_format(e, &line);
		if (strbuf_error(&line) < 0)
			b->error = -ENOMEM;
		else if (!str_eq(sys_db_attr(db, key), line.s)) {
			batch_add(b, key, line.s);
			b->revokes |= !e->undone;
		}
	}
}

/* An export is safe once none of them is trusted any more. */
static void
add_trusted_cas(struct batch *b, struct sec_tls *tls)
{
	_cleanup_(sec_trust_fini) struct sec_trust trust = {0};
	char                                       key[KEY_SIZE];

	if (sec_trust_init(&trust, tls) == -ENOMEM)
		b->error = -ENOMEM;
	vec_foreach (&trust.list, t) {
		if (t->use != SEC_TRUST_CA)
			continue;
		(void)snprintf(key, sizeof(key), SRV_ATTR_REVOKED_CA "%s", t->info.key_id);
		batch_add(b, key, "1");
	}
}

/* Only a full list drops entries: undone ones, of which the database may have an earlier state. */
static void
add_dropped(const char *key, const char *value, void *arg)
{
	struct batch         *b = arg;
	struct sec_revocation e;

	if (b->attrs.n < BATCH_MAX && sec_revocation_parse(value, strlen(value), &e) == 0 &&
	    sec_revocations_find(b->list, e.serial, e.key_id) == NULL)
		batch_add(b, key, "");
}

/* Another attempt follows the next change of the database or of the list. */
static void
written(int err, const struct fault *f, void *arg)
{
	struct srv_revocation *s = arg;

	s->stored.busy = false;
	if (err < 0)
		srv_requests_fail_changes(s, err, f);
	else
		srv_revocation_wake(s);
}

static void
note_complete(struct srv_revocation *s)
{
	if (s->stored.n_written > 0 && !s->stored.commanded)
		srv_eventlog_note(s->deps.eventlog, "revocations_merged", SRV_SEV_WARNING,
				  "the system database took %zu entries that it lacked from the "
				  "hosts' lists of revoked certificates",
				  s->stored.n_written);
	s->stored.dirty     = false;
	s->stored.commanded = false;
	s->stored.n_written = 0;
}

void
srv_stored_list_advance(struct srv_revocation *s)
{
	_cleanup_(batch_fini) struct batch b  = {.list = &s->list};
	struct sys_db                     *db = srv_db_get(s->deps.database);
	int                                r;

	if (!s->stored.dirty || s->stored.busy || srv_db_if_leading(s->deps.database) == NULL)
		return;
	add_missing(&b, db);
	if (s->list.entries.n == SEC_REVOCATIONS_MAX)
		sys_db_attrs(db, SRV_ATTR_REVOKED, add_dropped, &b);
	if (b.attrs.n == 0 && b.error == 0) {
		note_complete(s);
		return;
	}
	s->stored.n_written += b.attrs.n;
	if (b.revokes && s->deps.tls != NULL)
		add_trusted_cas(&b, s->deps.tls);
	(void)snprintf(s->stored.stamp, sizeof(s->stored.stamp), "%" PRIx64,
		       s->digest + sys_db_data_version(db));
	batch_add(&b, STAMP_KEY, s->stored.stamp);
	r              = b.error ?: sys_db_set_attrs(db, b.attrs.v, b.attrs.n, written, s);
	s->stored.busy = r == 0;
	if (r < 0)
		srv_requests_fail_changes(s, r, NULL);
}
