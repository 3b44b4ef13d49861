/* Completes the texts of hosts. They stay as they are in JSON, where equal ones are folded. */
#include "format_plan.h"

#include <daos_control/pool.h>
#include <string.h>

#include "common/escape.h"
#include "common/uuid.h"

#define OWN_HOST " -l HOST"
#define POOL     "pool "

char *
dmg_with_own_host(const char *text, const char *hosts)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	for (const char *at; strpbrk(hosts, ",[") == NULL && (at = strstr(text, OWN_HOST)) != NULL;
	     text = at + strlen(OWN_HOST)) {
		strbuf_add_len(&out, text, (size_t)(at - text));
		strbuf_addf(&out, " -l %s", hosts);
	}
	strbuf_add_len(&out, text, strlen(text));
	return strbuf_take(&out);
}

/* The next UUID that follows the word "pool", or NULL. */
static const char *
find_pool(const char *text)
{
	for (const char *at = text; (at = strstr(at, POOL)) != NULL;) {
		at += strlen(POOL);
		if (strspn(at, "-0123456789abcdef") == UUID_TEXT_LEN)
			return at;
	}
	return NULL;
}

static const char *
label_of(const struct daosctl_pool_list *pools, const char *uuid)
{
	for (size_t i = 0; i < pools->n; i++)
		if (str_starts(uuid, pools->v[i].uuid))
			return pools->v[i].label;
	return NULL;
}

static void
add_with_labels(struct strbuf *out, const char *text, const struct daosctl_pool_list *pools)
{
	for (const char *uuid; (uuid = find_pool(text)) != NULL; text = uuid + UUID_TEXT_LEN) {
		const char *label = label_of(pools, uuid);

		strbuf_add_len(out, text, (size_t)(uuid - text));
		if (str_empty(label))
			strbuf_add_len(out, uuid, UUID_TEXT_LEN);
		else
			escape_addf(out, "%s (%.*s)", label, UUID_TEXT_LEN, uuid);
	}
	strbuf_add_len(out, text, strlen(text));
}

void
dmg_add_format_plan(struct cli_call *call, const struct daosctl_plan_resp *plan, struct strbuf *out)
{
	_cleanup_(strbuf_fini) struct strbuf text  = STRBUF_INIT;
	struct daosctl_pool_list             pools = {0};
	struct daosctl_error                 error;

	for (size_t i = 0; i < plan->n_hosts; i++) {
		_cleanup_(strbuf_fini) struct strbuf part  = STRBUF_INIT;
		_cleanup_(freep) char               *named = NULL;

		show_plan(&(struct daosctl_plan_resp){.hosts = &plan->hosts[i], .n_hosts = 1},
			  &part);
		named = dmg_with_own_host(strbuf_str(&part), plan->hosts[i].hosts);
		if (named == NULL || strbuf_error(&part) != 0)
			out->error = -ENOMEM;
		else
			strbuf_add_len(&text, named, strlen(named));
	}
	if (find_pool(strbuf_str(&text)) != NULL) {
		daosctl_set_timeout(dmg_control(call), DMG_NOTICE_QUERY_MS);
		/* Without a management service, the UUIDs have to do. */
		if (daosctl_pool_list(dmg_control(call), false, &pools, &error) != 0)
			pools = (struct daosctl_pool_list){0};
	}
	add_with_labels(out, strbuf_str(&text), &pools);
	out->error = out->error ?: text.error;
	daosctl_pool_list_fini(&pools);
}
