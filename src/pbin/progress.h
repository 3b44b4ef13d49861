/*
 * The progress of a request. The helper writes lines with a prefix to its standard error, and its
 * caller logs the latest of them while it waits.
 */
#pragma once

#include "common/str.h"

/* Set if the caller understands such lines. Upstream's server would log them as errors. */
#define PBIN_PROGRESS_ENV "DAOS_HELPER_PROGRESS"
#define PBIN_PROGRESS_MAX 256

/* Call it before any thread starts. */
void pbin_progress_enable(bool enabled);
/* The helper's side, from any thread: what the request is doing now. */
void pbin_progress(const char *fmt, ...) _printf_(1, 2);
/* The caller's side: removes all complete lines of progress, and copies the text of the last. */
void pbin_progress_take(struct strbuf *standard_error, char latest[PBIN_PROGRESS_MAX]);
