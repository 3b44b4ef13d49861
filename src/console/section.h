/*
 * One section of the page, such as the ranks: the latest data from its source, and when to read
 * again. Only a page's poll starts a read, so a console without a page sends no requests. All pages
 * share the result. Each read has its own thread, so a slow source delays no other section.
 *
 * All functions run on the loop's thread.
 */
#pragma once

#include "cli/json.h"
#include "loop/loop.h"

/* After this time without a poll, the source closes its connections. */
#define CONSOLE_IDLE_MS 30000

/* The input and the result of one read. */
struct console_read {
	/* What a page asked for, possibly empty. NULL for a periodic read. Not trusted. */
	const char     *request;
	struct cli_json json;      /* the source writes one value */
	bool            unchanged; /* instead of a value: the previous data is still current */
	struct strbuf   error;     /* why the read failed; the previous data then stays */
	struct strbuf   notice;    /* why the data may be out of date */
	/* Pause until the next read; 0 reads only on request. Preset to the previous value. */
	uint64_t interval_ms;
};

/* The two functions never run at the same time. */
struct console_source {
	const char *name;
	uint64_t    interval_ms; /* until a read changes it */
	/* Runs on a thread of its own and may block. */
	void (*read)(void *state, struct console_read *read);
	/* Releases connections; the next read opens them again. */
	void (*disconnect)(void *state);
	void *state;
};

struct console_section;

/* Copies *source. Returns 0 or a negative errno. */
int console_section_new(struct loop *l, const struct console_source *source,
			struct console_section **ret);
/* No read may be running (loop_drain()). */
struct console_section *console_section_free(struct console_section *s);

/* Starts a read if one is due. */
void console_section_poll(struct console_section *s, uint64_t now_ms);
/* Makes a read due at the next poll. Replaces a request that still waits. Returns 0 or -ENOMEM. */
int console_section_request(struct console_section *s, const char *request);

const char *console_section_name(const struct console_section *s);
/* The JSON of the last successful read, or NULL. Valid until the loop runs again. */
const char *console_section_data(const struct console_section *s);
/* Writes an object with the version, age, error and notice of the data. */
void console_section_write_status(const struct console_section *s, uint64_t now_ms,
				  struct cli_json *j);
