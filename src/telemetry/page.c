#include "telemetry/page.h"

#include <stdio.h>

#include "common/escape.h"

#define NS_PER_SECOND 1e9

void
tm_page_family(struct tm_page *p, const char *name, const char *type, const char *help)
{
	*p = (struct tm_page){.out = p->out, .name = name, .type = type, .help = help};
}

/* One byte that is not UTF-8 would make Prometheus reject the whole page. */
static void
add_label(struct strbuf *out, bool first, const char *name, const char *value)
{
	_cleanup_(strbuf_fini) struct strbuf safe = STRBUF_INIT;

	escape_add(&safe, value);
	if (strbuf_error(&safe) < 0)
		out->error = strbuf_error(&safe);
	strbuf_addf(out, "%c%s=\"", first ? '{' : ',', name);
	for (const char *c = strbuf_str(&safe); *c != '\0'; c++) {
		if (*c == '\\' || *c == '"')
			strbuf_add_char(out, '\\');
		strbuf_add_char(out, *c);
	}
	strbuf_add_char(out, '"');
}

/* `bound` is the label le, or NULL. */
static void
add_line(struct tm_page *p, const char *suffix, const char *const *labels, const char *bound,
	 double value)
{
	bool first = true;

	if (!p->header_written)
		strbuf_addf(p->out, "# HELP %s %s\n# TYPE %s %s\n", p->name, p->help, p->name,
			    p->type);
	p->header_written = true;
	strbuf_add(p->out, p->name);
	strbuf_add(p->out, suffix);
	for (; labels != NULL && labels[0] != NULL; labels += 2, first = false)
		add_label(p->out, first, labels[0], labels[1]);
	if (bound != NULL)
		add_label(p->out, first, "le", bound);
	strbuf_addf(p->out, "%s %.17g\n", first && bound == NULL ? "" : "}", value);
}

void
tm_page_sample(struct tm_page *p, const char *const *labels, double value)
{
	add_line(p, "", labels, NULL, value);
}

void
tm_page_histogram(struct tm_page *p, const char *const *labels, const struct histogram *h)
{
	uint64_t below = 0;
	char     bound[32];

	for (size_t i = 0; i < HISTOGRAM_BUCKETS; i++) {
		below += h->buckets[i];
		(void)snprintf(bound, sizeof(bound), "%g",
			       (double)histogram_bound_ns(i) / NS_PER_SECOND);
		add_line(p, "_bucket", labels, bound, (double)below);
	}
	add_line(p, "_bucket", labels, "+Inf", (double)h->count);
	add_line(p, "_sum", labels, NULL, (double)h->sum_ns / NS_PER_SECOND);
	add_line(p, "_count", labels, NULL, (double)h->count);
}

void
tm_page_gauge(struct tm_page *p, const char *name, const char *help, double value)
{
	tm_page_family(p, name, "gauge", help);
	tm_page_sample(p, NULL, value);
}

void
tm_page_counter(struct tm_page *p, const char *name, const char *help, double value)
{
	tm_page_family(p, name, "counter", help);
	tm_page_sample(p, NULL, value);
}
