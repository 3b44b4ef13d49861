/*
 * The web server behind `dmg console`: the page, sign-in, and the data of its sections. It listens
 * on 127.0.0.1 only. All functions run on the loop's thread.
 */
#pragma once

#include "console/section.h"

struct console;

struct console_opts {
	uint16_t    port;   /* 0: a free one */
	const char *system; /* names the system on the page; borrowed until console_free() */
	/* Whose certificate reads the data; borrowed too. NULL or empty: none. */
	const char                  *role, *person;
	const struct console_source *sources;
	size_t                       n_sources;
	/* Called when a link was exchanged for a session. */
	void (*on_sign_in)(void *arg);
	void *arg;
};

/* Returns 0, or a negative errno and a fault, such as -EADDRINUSE. */
int console_new(struct loop *l, const struct console_opts *opts, struct console **ret,
		struct fault *f);
/* Stops serving and waits for running reads. Call it outside loop_run(). */
struct console *console_free(struct console *c);

/* Appends a URL with a new one-time token. An earlier link that is still unused becomes invalid. */
int console_new_link(struct console *c, struct strbuf *ret_url);
