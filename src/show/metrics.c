/*
 * Metrics of a host.
 */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "common/escape.h"
#include "show/show_private.h"

static const char *
type_name(enum daosctl_metric_type type)
{
	static const char *const names[] = {"Generic", "Counter", "Gauge", "Summary", "Histogram"};

	return names[type];
}

/* ---- text ---- */

/* `(rank=0, target=1)` */
static void
add_labels(struct strbuf *out, const struct daosctl_metric *m)
{
	if (m->n_labels == 0) {
		strbuf_add(out, "N/A");
		return;
	}
	for (size_t i = 0; i < m->n_labels; i++)
		escape_addf(out, "%s%s=%s", i == 0 ? "(" : ", ", m->labels[i].name,
			    m->labels[i].value);
	strbuf_add_char(out, ')');
}

/* The shortest digits that read back as v: `2`, `0.25`, `1.234567e+06`, `+Inf`. */
static void
add_number(struct strbuf *out, double v)
{
	char text[40];
	int  precision = 0;

	if (!isfinite(v)) {
		strbuf_add(out, isnan(v) ? "NaN" : v > 0 ? "+Inf" : "-Inf");
		return;
	}
	do {
		(void)snprintf(text, sizeof(text), "%.*e", precision, v);
	} while (strtod(text, NULL) != v && precision++ < 17);
	if (fabs(v) < 1e-4 && v != 0)
		strbuf_add(out, text);
	else if (fabs(v) >= 1e6)
		strbuf_add(out, text);
	else
		strbuf_addf(out, "%.*g", MAX(precision + 1, 6), v);
}

static void
put_row(struct cli_table *t, const char *labels, const char *name, double v, bool whole)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	if (whole)
		strbuf_addf(&text, "%.0f", v);
	else
		add_number(&text, v);
	cli_table_row(t);
	cli_table_cell(t, 0, "%s", name);
	cli_table_cell(t, 1, "%s", labels);
	cli_table_cell(t, 2, "%s", strbuf_str(&text));
}

static void
put_samples(struct cli_table *t, const char *labels, const struct daosctl_metric *m, bool buckets)
{
	_cleanup_(strbuf_fini) struct strbuf name = STRBUF_INIT;

	put_row(t, labels, "Sample Count", (double)m->count, true);
	put_row(t, labels, "Sample Sum", m->sum, false);
	for (size_t i = 0; i < m->n_parts; i++) {
		strbuf_reset(&name);
		if (buckets) {
			strbuf_addf(&name, "Bucket(%zu) Upper Bound", i);
			put_row(t, labels, strbuf_str(&name), m->parts[i].bound, false);
			strbuf_reset(&name);
			strbuf_addf(&name, "Bucket(%zu) Cumulative Count", i);
		} else {
			strbuf_add(&name, "Quantile(");
			add_number(&name, m->parts[i].bound);
			strbuf_add_char(&name, ')');
		}
		put_row(t, labels, strbuf_str(&name), m->parts[i].value, buckets);
	}
}

static void
add_set(const struct daosctl_metric_set *s, struct strbuf *out)
{
	static const char *const                     titles[] = {"Metric", "Labels", "Value"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));

	for (size_t i = 0; t != NULL && i < s->n_metrics; i++) {
		_cleanup_(strbuf_fini) struct strbuf labels = STRBUF_INIT;

		add_labels(&labels, &s->metrics[i]);
		if (s->type >= DAOSCTL_METRIC_SUMMARY)
			put_samples(t, strbuf_str(&labels), &s->metrics[i],
				    s->type == DAOSCTL_METRIC_HISTOGRAM);
		else
			put_row(t, strbuf_str(&labels), type_name(s->type), s->metrics[i].value,
				false);
	}
	escape_addf(out, "- Metric Set: %s (Type: %s)\n  %s\n", s->name, type_name(s->type),
		    s->description);
	show_table(t, 4, out);
	strbuf_add_char(out, '\n');
}

void
show_metrics(const struct daosctl_metrics *m, struct strbuf *out)
{
	for (size_t i = 0; i < m->n; i++)
		add_set(&m->v[i], out);
}

void
show_metric_names(const struct daosctl_metrics *m, struct strbuf *out)
{
	static const char *const titles[]              = {"Metric Set", "Type", "Description"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));

	for (size_t i = 0; t != NULL && i < m->n; i++) {
		cli_table_row(t);
		cli_table_cell(t, 0, "%s", m->v[i].name);
		cli_table_cell(t, 1, "%s", type_name(m->v[i].type));
		cli_table_cell(t, 2, "%s", m->v[i].description);
	}
	if (m->n > 0)
		show_table(t, 0, out);
}

/* ---- JSON ---- */

/* A key or value that stands for a number as text. */
static void
set_number_text(struct cli_json *j, double key, double value)
{
	_cleanup_(strbuf_fini) struct strbuf k = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf v = STRBUF_INIT;

	add_number(&k, key);
	add_number(&v, value);
	cli_json_set_string(j, strbuf_str(&k), strbuf_str(&v));
}

static void
write_bucket(struct cli_json *j, const struct daosctl_metric_part *p)
{
	cli_json_object(j);
	cli_json_set_string(j, "label", "");
	cli_json_set_u64(j, "cumulative_count", p->value > 0 ? (uint64_t)p->value : 0);
	cli_json_key(j, "upper_bound");
	if (isfinite(p->bound))
		cli_json_double(j, p->bound);
	else
		cli_json_string(j, isnan(p->bound) ? "NaN" : p->bound > 0 ? "+Inf" : "-Inf");
	cli_json_object_end(j);
}

static void
write_samples(struct cli_json *j, const struct daosctl_metric *m, bool buckets)
{
	cli_json_set_u64(j, "sample_count", m->count);
	cli_json_key(j, "sample_sum");
	cli_json_double(j, m->sum);
	cli_json_key(j, buckets ? "buckets" : "quantiles");
	if (buckets && m->n_parts == 0) {
		cli_json_null(j);
	} else if (buckets) {
		cli_json_array(j);
		for (size_t i = 0; i < m->n_parts; i++)
			write_bucket(j, &m->parts[i]);
		cli_json_array_end(j);
	} else {
		cli_json_object(j);
		for (size_t i = 0; i < m->n_parts; i++)
			set_number_text(j, m->parts[i].bound, m->parts[i].value);
		cli_json_object_end(j);
	}
}

static void
write_metric(struct cli_json *j, const struct daosctl_metric *m, enum daosctl_metric_type type)
{
	cli_json_object(j);
	cli_json_key(j, "labels");
	cli_json_object(j);
	for (size_t i = 0; i < m->n_labels; i++)
		cli_json_set_string(j, m->labels[i].name, m->labels[i].value);
	cli_json_object_end(j);
	if (type >= DAOSCTL_METRIC_SUMMARY) {
		write_samples(j, m, type == DAOSCTL_METRIC_HISTOGRAM);
	} else {
		cli_json_key(j, "value");
		cli_json_double(j, m->value);
	}
	cli_json_object_end(j);
}

static void
write_sets(struct cli_json *j, const char *key, const struct daosctl_metrics *m, bool values)
{
	cli_json_object(j);
	cli_json_key(j, key);
	cli_json_array(j);
	for (size_t i = 0; i < m->n; i++) {
		const struct daosctl_metric_set *s    = &m->v[i];
		_cleanup_(freep) char           *type = strdup(type_name(s->type));

		if (type != NULL)
			type[0] = (char)(type[0] | 0x20); /* in lower case */
		cli_json_object(j);
		cli_json_set_string(j, "type", type);
		cli_json_set_string(j, "name", s->name);
		cli_json_set_string(j, "description", s->description);
		cli_json_key(j, "metrics");
		if (!values || s->n_metrics == 0) {
			cli_json_null(j);
		} else {
			cli_json_array(j);
			for (size_t k = 0; k < s->n_metrics; k++)
				write_metric(j, &s->metrics[k], s->type);
			cli_json_array_end(j);
		}
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	cli_json_object_end(j);
}

void
show_metrics_json(struct cli_json *j, const void *data)
{
	write_sets(j, "metric_sets", data, true);
}

void
show_metric_names_json(struct cli_json *j, const void *data)
{
	write_sets(j, "available_metric_sets", data, false);
}
