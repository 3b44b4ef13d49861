/* The data of the console's sections, read through the control API. */
#pragma once

#include <stdatomic.h>
#include <time.h>

#include "console/section.h"
#include "dmg.h"

#define DMG_CONSOLE_SECTIONS 7

struct dmg_console_sources;

/* The state of one source. Each has its own control context, because they run at the same time. */
struct dmg_console_reader {
	struct dmg_console_sources *all;
	int (*read)(struct dmg_console_reader *reader, struct console_read *read,
		    struct daosctl_error *e);
	struct daosctl *control; /* NULL while disconnected */
	time_t          connected_at;
	char           *cursor; /* of events: the end of what was last read */
};

struct dmg_console_sources {
	struct console_source     v[DMG_CONSOLE_SECTIONS];
	struct dmg_console_reader readers[DMG_CONSOLE_SECTIONS];
	struct daosctl_options    options;
	atomic_size_t             n_ranks; /* sets the pace of all sources */
};

/* Fills s->v. *s and the strings of *options must stay valid while the sources are used. */
void dmg_console_sources_init(struct dmg_console_sources *s, const struct daosctl_options *options);
