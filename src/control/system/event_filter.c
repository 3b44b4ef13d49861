/* Checks the conditions of a request for events, and applies them to one event. */
#include "control/system/event_filter.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/event_ids.h"
#include "common/foreign_phrases.h"
#include "common/rank_text.h"
#include "control/control_private.h"
#include "control/system/unmatched.h"
#include "rpc/policy.h"

#define ITEM_MAX 128

static const char *const severities[] = {"error", "warning", "notice"};

const char *
ctl_event_severity(uint32_t severity)
{
	return severities[severity == 1 || severity == 2 ? severity - 1 : 2];
}

/* Copies the next item of a comma-separated list; false after the last. */
static bool
next_item(const char **list, char item[ITEM_MAX])
{
	size_t len;

	*list += strspn(*list, ", ");
	len = strcspn(*list, ", ");
	(void)snprintf(item, ITEM_MAX, "%.*s", (int)MIN(len, ITEM_MAX), *list);
	*list += len;
	return len > 0;
}

static bool
list_matches(const char *patterns, const char *value)
{
	char pattern[ITEM_MAX];

	if (str_empty(patterns))
		return true;
	while (next_item(&patterns, pattern))
		if (fnmatch(pattern, value, FNM_CASEFOLD) == 0)
			return true;
	return false;
}

/* The ids of a maintenance have the code's word for it. The manual's word selects them too. */
static bool
name_matches(const char *patterns, const char *id)
{
	static const char stored[] = "reservation_";
	char              alias[ITEM_MAX];

	if (list_matches(patterns, id))
		return true;
	if (!str_starts(id, stored))
		return false;
	(void)snprintf(alias, sizeof(alias), "maintenance_%s", id + strlen(stored));
	return list_matches(patterns, alias);
}

/* Earlier releases record a deletion as system_set_attr, so either id selects it. */
static bool
id_matches(const char *patterns, const Admin__Event *e)
{
	bool deletes =
	    str_eq(e->id, "system_del_attr") ||
	    (str_eq(e->id, "system_set_attr") && str_starts(e->message, FOREIGN_ATTR_DELETE) &&
	     strstr(e->message, FOREIGN_ATTR_SET) == NULL);

	if (!deletes)
		return name_matches(patterns, e->id);
	return list_matches(patterns, "system_del_attr") ||
	       list_matches(patterns, "system_set_attr");
}

static bool
matches_known_id(const char *pattern)
{
	for (size_t i = 0; i < EVENT_RAS_COUNT; i++)
		if (list_matches(pattern, event_ras_ids[i]))
			return true;
	for (size_t i = 0; event_server_ids[i] != NULL; i++)
		if (name_matches(pattern, event_server_ids[i]))
			return true;
	for (size_t i = 0; i < rpc_policy_count; i++) {
		const struct rpc_audit *audit = &rpc_policies[i].audit;

		if ((audit->id != NULL && name_matches(pattern, audit->id)) ||
		    (audit->flag_id != NULL && list_matches(pattern, audit->flag_id)))
			return true;
	}
	return false;
}

void
ctl_event_unknown_ids(const char *patterns, struct strbuf *out)
{
	char pattern[ITEM_MAX];

	while (patterns != NULL && next_item(&patterns, pattern))
		if (!matches_known_id(pattern))
			strbuf_addf(out, "%s%s", out->len > 0 ? "," : "", pattern);
}

static int
add_host(const char *host, void *arg)
{
	struct ctl_event_filter *f = arg;

	return vec_push_take(&f->hosts, strdup(host));
}

static int
parse_sets(struct ctl_event_filter *f, struct daosctl_error *e)
{
	struct hostset *hosts = NULL;
	struct fault    fault = FAULT_INIT;
	int             r     = 0;

	if (!str_empty(f->req->ranks))
		r = rank_set_parse(&f->ranks, f->req->ranks, &fault);
	if (r == 0 && !str_empty(f->req->hosts))
		r = hostset_parse(f->req->hosts, &hosts, &fault)
			?: hostset_each(hosts, add_host, f);
	(void)hostset_free(hosts);
	if (r < 0)
		return ctl_error_set(e, fault.set ? -EINVAL : r, "%s",
				     fault.set ? fault.description : strerror(-r));
	return 0;
}

int
ctl_event_filter_init(struct ctl_event_filter *f, const struct daosctl_events_req *req,
		      struct daosctl_error *e)
{
	const char *kinds = req->kinds != NULL ? req->kinds : "";
	char        kind[ITEM_MAX];

	*f = (struct ctl_event_filter){.req = req};
	for (uint32_t i = 0; i < ARRAY_SIZE(severities); i++)
		if (str_empty(req->severity) || str_eq_nocase(req->severity, severities[i]))
			f->severity = i + 1;
	if (f->severity == 0)
		return ctl_error_set(e, -EINVAL,
				     "unknown severity \"%s\": use error, warning or notice",
				     req->severity);
	while (next_item(&kinds, kind))
		if (!str_eq_nocase(kind, "ras") && !str_eq_nocase(kind, "admin") &&
		    !str_eq_nocase(kind, "system"))
			return ctl_error_set(e, -EINVAL,
					     "unknown kind \"%s\": use ras, admin or system", kind);
	if (req->until_ms != 0 && req->until_ms < req->since_ms)
		return ctl_error_set(e, -EINVAL, "the time range ends before it starts");
	return parse_sets(f, e);
}

void
ctl_event_filter_fini(struct ctl_event_filter *f)
{
	vec_free_all(&f->hosts);
	rank_set_fini(&f->ranks);
	rank_set_fini(&f->host_ranks);
}

/* Whether name is `start`, or that with a port or a domain. */
static bool
extends(const char *name, const char *start)
{
	size_t n = strlen(start);

	return strncasecmp(name, start, n) == 0 &&
	       (name[n] == '\0' || name[n] == ':' ||
		(name[n] == '.' && !isdigit((unsigned char)start[0])));
}

static int
is_wanted_host(const char *name, void *arg)
{
	const struct ctl_event_filter *f = arg;

	vec_foreach (&f->hosts, host)
		if (extends(name, *host) || extends(*host, name))
			return 1;
	return 0;
}

/* names is one host, or the host set of a summary. */
static bool
has_wanted_host(const struct ctl_event_filter *f, const char *names)
{
	struct hostset *set = NULL;
	bool            found;

	if (strpbrk(names, ",[") == NULL || hostset_parse(names, &set, NULL) < 0)
		return !str_empty(names) && is_wanted_host(names, (void *)f);
	found = hostset_each(set, is_wanted_host, (void *)f) > 0;
	(void)hostset_free(set);
	return found;
}

bool
ctl_event_filter_match(const struct ctl_event_filter *f, const Admin__Event *e)
{
	const struct daosctl_events_req *req = f->req;

	if (e->time_ms < req->since_ms || (req->until_ms != 0 && e->time_ms > req->until_ms) ||
	    MIN(e->severity, ARRAY_SIZE(severities)) > f->severity ||
	    !list_matches(req->kinds, e->kind) || !id_matches(req->ids, e))
		return false;
	if (!str_empty(req->pool) && !str_eq_nocase(req->pool, e->pool_uuid) &&
	    !str_eq(req->pool, e->pool_label))
		return false;
	if (!rank_set_empty(&f->ranks) && !rank_text_overlaps(e->ranks, &f->ranks))
		return false;
	return f->hosts.n == 0 || has_wanted_host(f, e->host) || has_wanted_host(f, e->address) ||
	       rank_text_overlaps(e->ranks, &f->host_ranks);
}
