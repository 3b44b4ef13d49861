/* The names that DAOS creates in scm_mount and beside a superblock. A format removes no others. */
#pragma once

#include "common/str.h"
#include "storage_private.h"

enum stor_name_kind {
	STOR_NAME_DATABASE = 1U << 0, /* the system database, its copies and its records */
	STOR_NAME_CONTROL  = 1U << 1, /* the server's files about one engine */
	STOR_NAME_POOL     = 1U << 2,
	STOR_NAME_ENGINE   = 1U << 3, /* the engine's other files */
	STOR_NAME_FOREIGN  = 1U << 4,
};

#define STOR_NAME_DATA (STOR_NAME_POOL | STOR_NAME_ENGINE)
#define STOR_NAME_DAOS (STOR_NAME_DATABASE | STOR_NAME_CONTROL | STOR_NAME_DATA)
#define STOR_NAME_ANY  (STOR_NAME_DAOS | STOR_NAME_FOREIGN)

/*
 * All block. `kinds` has bits of enum stor_name_kind. A missing directory is empty. The format's marker
 * and lost+found are of no kind.
 */
int stor_names_list(const char *dir, unsigned kinds, struct stor_names *names);
/* A directory that cannot be read may have any. */
bool stor_names_exist(const char *dir, unsigned kinds);
/* In the order of the kinds, so that no database outlives the superblock of an interrupted format. */
int stor_names_remove(const struct stor_host *h, const char *dir, unsigned kinds, struct fault *f);
