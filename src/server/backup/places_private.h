/* The directories that can take the database before an erase or a format. All functions block. */
#pragma once

#include "config/config.h"

#define SRV_PLACES 4

struct srv_places {
	const struct cfg_server *cfg;
	char                    *dirs[SRV_PLACES]; /* the best first; some may be NULL */
	bool                     hangs[SRV_PLACES];
};

void srv_places_init(struct srv_places *p, const struct cfg_server *cfg);
void srv_places_fini(struct srv_places *p);
/* Why directory i must not be tried, or NULL. */
const char *srv_places_why_unfit(struct srv_places *p, size_t i, bool accepts_memory);
int         srv_places_create(const struct srv_places *p, size_t i);
/* Whether that database may be destroyed only after it was saved. Not if its disk has failed. */
bool srv_places_are_required(const struct srv_places *p, const char *database_dir);
/* Sets the fault for a database that found no place. Returns its errno. */
int srv_places_refuse(const char *why, struct fault *f);

/* It follows links. */
bool srv_path_is_below(const char *path, const char *dir);
/* NULL if the engine has no SCM tier. */
const char *srv_scm_mount(const struct cfg_server *cfg, size_t engine);
