/*
 * Events are stored for programs, and by servers of several releases. They are put into words only
 * here, so that an old history reads like a new one.
 */
#include "event_text.h"

#include <inttypes.h>
#include <string.h>

#include "common/diagnostic.h"
#include "common/field.h"
#include "common/foreign_phrases.h"
#include "common/host_names.h"
#include "event_arguments.h"

/* Parts of the messages of RAS and system events. */
static const struct {
	const char *stored, *shown;
} phrases[] = {
    {FOREIGN_SWIM_DEAD, "the rank does not answer on the fabric"},
    {FOREIGN_SWIM_ALIVE, "the rank answers on the fabric again"},
    {" (rank 4294967295)", ""},
    {" adminexcluded", " excluded by an administrator"},
    {" awaitformat", " waiting for a format"},
    {" checkerstarted", " started for the checker"},
    {" is errored", " has failed"},
    {" are errored", " have failed"},
    {"power_on: ", "start of the system: "},
    {"rolling_restart: ", "rolling restart: "},
    {". svc_reps=", ": ranks "},
    {" svc_reps=", ", service ranks "},
    {" hwid=", ", device "},
    {" jobid=", ", job "},
    {" container=", ", container "},
    {" objid=", ", object "},
    {" ctlop=", ", operation "},
};

static void
add_phrased(struct strbuf *out, const char *message)
{
	while (*message != '\0') {
		size_t i = 0;

		while (i < ARRAY_SIZE(phrases) && !str_starts(message, phrases[i].stored))
			i++;
		if (i == ARRAY_SIZE(phrases)) {
			strbuf_add_char(out, *message++);
			continue;
		}
		strbuf_add(out, phrases[i].shown);
		message += strlen(phrases[i].stored);
	}
}

static void
add_message(struct strbuf *out, const struct daosctl_event *e)
{
	_cleanup_(strbuf_fini) struct strbuf words = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf plain = STRBUF_INIT;

	diag_add_plain(&plain, e->error);
	if (str_eq(e->kind, "admin"))
		dmg_add_event_arguments(&words, e->id, e->message);
	else
		add_phrased(&words, e->message);
	if (plain.len > 0 && words.len > 0)
		strbuf_add(&plain, "; the request: ");
	if (str_eq(e->kind, "admin")) /* what an administrator has typed stays as it is */
		strbuf_add(&plain, strbuf_str(&words));
	else
		diag_add_plain(&plain, strbuf_str(&words));
	host_names_add_text(out, strbuf_str(&plain));
	out->error = out->error ?: words.error ?: plain.error;
}

static bool
starts_with_any(const char *id, const char *const *prefixes)
{
	while (*prefixes != NULL && !str_starts(id, *prefixes))
		prefixes++;
	return *prefixes != NULL;
}

/* What the event's host has to do with it; NULL if it was only the leader at that time. */
static const char *
host_relation(const struct daosctl_event *e)
{
	static const char *const on_hosts[]  = {"storage_", "firmware_",      "server_",
						"support_", "replica_choose", NULL};
	static const char *const by_leader[] = {"system_",      "reservation_",   "replica_",
						"fabric_split", "leader_elected", NULL};

	if (str_eq(e->kind, "admin"))
		return starts_with_any(e->id, on_hosts) ? "on" : NULL;
	if (str_starts(e->id, "swim_"))
		return "seen by";
	return starts_with_any(e->id, by_leader) ? NULL : "on";
}

static void
begin_part(struct strbuf *out, const char *word)
{
	strbuf_addf(out, "%s%s ", out->len > 0 ? ", " : "", word);
}

static void
add_host(struct strbuf *out, const char *relation, const struct daosctl_event *e)
{
	_cleanup_(freep) char *named =
	    host_names_text(str_empty(e->address) ? e->host : e->address);

	if (named == NULL)
		out->error = -ENOMEM;
	if (str_empty(named))
		return;
	begin_part(out, relation);
	/* The leader's events about a rank have only the address of its host. */
	if (!str_empty(e->host) && str_eq(named, e->address) && !str_eq(named, e->host))
		strbuf_addf(out, "%s at ", e->host);
	strbuf_add(out, named);
}

static void
add_subject(struct strbuf *out, const struct daosctl_event *e)
{
	const char *pool     = str_empty(e->pool_label) ? e->pool_uuid : e->pool_label;
	const char *relation = host_relation(e);

	if (!str_empty(pool)) {
		begin_part(out, "pool");
		field_add_value(out, pool); /* a refused request may have any label */
	}
	if (!str_empty(e->ranks)) {
		begin_part(out, strpbrk(e->ranks, ",-") != NULL ? "ranks" : "rank");
		strbuf_add(out, e->ranks);
	}
	if (relation != NULL)
		add_host(out, relation, e);
	if (e->count > 1)
		strbuf_addf(out, "%s%" PRIu64 " times", out->len > 0 ? ", " : "", e->count);
}

static void
add_caller(struct strbuf *out, const struct daosctl_event *e, struct daosctl_event_author author)
{
	if (!str_empty(author.name) && !str_eq(author.name, e->role)) {
		strbuf_add(out, "by ");
		field_add_value(out, author.name);
		strbuf_addf(out, " (%s)", e->role);
	} else if (!str_empty(e->role) && !str_eq(e->role, "insecure")) {
		strbuf_addf(out, "by %s", e->role);
	}
	if (!str_empty(e->caller))
		strbuf_addf(out, "%sfrom %s", out->len > 0 ? " " : "", e->caller);
}

void
dmg_learn_event_hosts(const struct daosctl_events *events)
{
	for (size_t i = 0; i < events->n; i++)
		host_names_reported(events->v[i].address, events->v[i].host);
}

int
dmg_describe_event(const struct daosctl_events *events, size_t index, struct dmg_event_text *ret)
{
	const struct daosctl_event *e = &events->v[index];

	*ret = (struct dmg_event_text){0};
	add_subject(&ret->subject, e);
	add_message(&ret->message, e);
	add_caller(&ret->caller, e, daosctl_events_author(events, index));
	return ret->subject.error ?: ret->message.error ?: ret->caller.error;
}

void
dmg_event_text_fini(struct dmg_event_text *text)
{
	strbuf_fini(&text->subject);
	strbuf_fini(&text->message);
	strbuf_fini(&text->caller);
}
