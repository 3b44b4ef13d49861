/*
 * Writes a program's own metrics in the Prometheus text format. Declare a family, then add its
 * samples; a family without samples prints nothing. Errors are those of the strbuf.
 */
#pragma once

#include "common/histogram.h"
#include "common/str.h"

/* Initialize with {.out = &buffer}. */
struct tm_page {
	struct strbuf *out;
	const char    *name, *type, *help; /* of the current family; borrowed */
	bool           header_written;
};

/* Labels are a NULL-terminated list: name, value, name, value. Values may hold any bytes. */
#define TM_LABELS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* type is "gauge", "counter" or "histogram". The help text is one line without a backslash. */
void tm_page_family(struct tm_page *p, const char *name, const char *type, const char *help);
/* labels may be NULL. */
void tm_page_sample(struct tm_page *p, const char *const *labels, double value);
/* Buckets, sum and count, in seconds. */
void tm_page_histogram(struct tm_page *p, const char *const *labels, const struct histogram *h);
/* A whole family with one sample that has no labels. */
void tm_page_gauge(struct tm_page *p, const char *name, const char *help, double value);
void tm_page_counter(struct tm_page *p, const char *name, const char *help, double value);
