/*
 * Metrics of a host: fetched, read, and those asked for picked out.
 */
#include <daos_control/telemetry.h>
#include <string.h>

#include "control/control_private.h"
#include "control/host/http.h"
#include "control/host/metrics_text.h"

#define LIMIT_MS 30000

static const struct daosctl_metric_set *
find_set(const struct daosctl_metrics *m, const char *name)
{
	for (size_t i = 0; i < m->n; i++)
		if (str_eq(m->v[i].name, name))
			return &m->v[i];
	return NULL;
}

/* Those of `name,name`, in that order. */
static int
pick(struct ctl_arena *a, const char *names, struct daosctl_metrics *m, struct daosctl_error *e)
{
	_cleanup_(freep) char     *copy = strdup(names);
	size_t                     most = 1, n = 0;
	struct daosctl_metric_set *v;

	for (const char *s = names; *s != '\0'; s++)
		most += *s == ',';
	v = ctl_arena_alloc(a, most, sizeof(*v));
	if (copy == NULL || v == NULL)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	for (char *save = copy, *word; (word = strsep(&save, ",")) != NULL;) {
		const struct daosctl_metric_set *s;

		word = str_trim(word);
		if (word[0] == '\0')
			continue;
		s = find_set(m, word);
		if (s == NULL)
			return ctl_error_set(e, -ENOENT, "metric \"%s\" not found on host", word);
		v[n++] = *s;
	}
	if (n > 0) {
		m->v = v;
		m->n = n;
	}
	return 0;
}

int
daosctl_metrics_get(const char *host, uint16_t port, const char *names, struct daosctl_metrics *ret,
		    struct daosctl_error *e)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *a    = NULL;
	_cleanup_(strbuf_fini) struct strbuf         text = STRBUF_INIT;
	struct fault                                 f    = FAULT_INIT;
	struct daosctl_metrics                       m    = {0};
	int                                          r    = ctl_arena_new(&a);

	if (r == 0)
		r = http_get(host, port, "metrics", LIMIT_MS, METRICS_TEXT_MAX, &text, &f);
	if (r == 0 && text.len > 0)
		r = metrics_read(a, text.s, &m, &f);
	if (r != 0)
		return ctl_error_set(e, r, "%s", f.set ? f.description : strerror(-r));
	if (names != NULL)
		r = pick(a, names, &m, e);
	if (r != 0)
		return r;
	*ret        = m;
	ret->memory = TAKE_PTR(a);
	return 0;
}

void
daosctl_metrics_fini(struct daosctl_metrics *m)
{
	(void)ctl_arena_free(m->memory);
	*m = (struct daosctl_metrics){0};
}
