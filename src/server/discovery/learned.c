/*
 * Five lines in a fixed order: version, system_id, generation, replicas and configured. The file is
 * a cache, so anything that is not understood is ignored as a whole.
 */
#include "server/discovery/learned.h"

#include <inttypes.h>
#include <string.h>

#include "system/membership.h"

static int
add_replica(struct srv_learned *m, const char *address)
{
	if (m->n_replicas == SRV_LEARNED_REPLICAS_MAX)
		return 0;
	return sys_join_addr(address, "", m->replicas[m->n_replicas++]);
}

int
srv_learned_from_info(const Admin__SystemInfo *info, struct srv_learned *ret)
{
	struct srv_learned m = {.system_id = info->system_id, .generation = info->generation};

	for (size_t i = 0; i < info->n_replicas; i++)
		if (add_replica(&m, info->replicas[i]) < 0)
			return -EINVAL;
	if (m.system_id == 0 || m.n_replicas == 0)
		return -EINVAL;
	*ret = m;
	return 0;
}

static bool
has_replica(const struct srv_learned *m, const char *address)
{
	for (size_t i = 0; i < m->n_replicas; i++)
		if (str_eq(m->replicas[i], address))
			return true;
	return false;
}

/* Leaders list the same replicas in different orders. */
bool
srv_learned_equal(const struct srv_learned *a, const struct srv_learned *b)
{
	if (a->system_id != b->system_id || a->generation != b->generation ||
	    a->n_replicas != b->n_replicas)
		return false;
	for (size_t i = 0; i < a->n_replicas; i++)
		if (!has_replica(b, a->replicas[i]))
			return false;
	return true;
}

static void
format_configured(char *const *configured, size_t n, struct strbuf *b)
{
	strbuf_add(b, "configured: ");
	for (size_t i = 0; i < n; i++)
		strbuf_addf(b, "%s%s", i == 0 ? "" : ",", configured[i]);
	strbuf_add(b, "\n");
}

void
srv_learned_format(const struct srv_learned *m, char *const *configured, size_t n, struct strbuf *b)
{
	strbuf_addf(b, "version: 1\nsystem_id: %016" PRIx64 "\ngeneration: %016" PRIx64 "\n",
		    m->system_id, m->generation);
	strbuf_add(b, "replicas: ");
	for (size_t i = 0; i < m->n_replicas; i++)
		strbuf_addf(b, "%s%s", i == 0 ? "" : ",", m->replicas[i]);
	strbuf_add(b, "\n");
	format_configured(configured, n, b);
}

/* The value of the next line, or "" if that line has another key. */
static char *
take_value(char **rest, const char *key)
{
	static char none[] = "";
	char       *line   = strsep(rest, "\n");

	return line != NULL && str_starts(line, key) ? line + strlen(key) : none;
}

static int
parse(const char *text, char *const *configured, size_t n, struct srv_learned *ret,
      bool *ret_is_stale)
{
	_cleanup_(strbuf_fini) struct strbuf expected = STRBUF_INIT;
	_cleanup_(freep) char               *copy     = strdup(text);
	char                                *rest     = copy;
	struct srv_learned                   m        = {0};

	format_configured(configured, n, &expected);
	if (copy == NULL || strbuf_error(&expected) < 0)
		return -ENOMEM;
	if (!str_eq(take_value(&rest, "version: "), "1") ||
	    str_to_u64(take_value(&rest, "system_id: "), 16, &m.system_id) < 0 ||
	    str_to_u64(take_value(&rest, "generation: "), 16, &m.generation) < 0)
		return -EINVAL;
	for (char *list = take_value(&rest, "replicas: "); list != NULL;)
		if (add_replica(&m, strsep(&list, ",")) < 0)
			return -EINVAL;
	if (m.system_id == 0 || rest == NULL || !str_ends(rest, "\n"))
		return -EINVAL;
	*ret          = m;
	*ret_is_stale = !str_eq(rest, strbuf_str(&expected));
	return 0;
}

int
srv_learned_parse(const char *text, char *const *configured, size_t n, struct srv_learned *ret)
{
	struct srv_learned m;
	bool               is_stale;
	int                r = parse(text, configured, n, &m, &is_stale);

	if (r < 0 || is_stale)
		return r ?: -ESTALE;
	*ret = m;
	return 0;
}

int
srv_learned_parse_stale(const char *text, struct srv_learned *ret)
{
	bool is_stale;

	return parse(text, NULL, 0, ret, &is_stale);
}
