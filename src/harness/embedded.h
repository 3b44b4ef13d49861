/*
 * What the harness does for the embedded engine only. It recognises that engine by its
 * daos_sys/sys_db, which the engine writes before it reports ready; engine_path may be a wrapper
 * script.
 */
#pragma once

#include "common/fault.h"
#include "drpc/last_start.h"
#include "drpc/rank_key.h"

struct har_instance;

/* Whether the embedded engine wrote the instance's storage. Reads a few bytes of a file. */
bool har_embedded_owns_storage(const struct har_instance *i);
/* The same in two steps, so that a worker can read the file. The path is fresh memory, or NULL. */
char *har_embedded_mark_path(const struct har_instance *i);
bool  har_embedded_is_marked(const char *path);
/* For storage of the embedded engine: -EINVAL when the program about to start is another engine. */
int har_embedded_check_program(unsigned idx, const char *binary, struct fault *f);
/* On a full file system, frees enough of the engine's reserve for a start. */
void har_embedded_make_room(const struct har_instance *i);
/* The key that the engine had last. -ENOENT when it never had one. */
int har_embedded_stored_key(const struct har_instance *i, struct rank_key *ret);
/* The key to pass with the next SetRank. An empty one is left out. */
void har_embedded_set_key(struct har_instance *i, const struct rank_key *key);
/* The rank's previous incarnation in the system database, for the next SetRank. 0 is left out. */
void har_embedded_set_last_start(struct har_instance *i, uint64_t incarnation);
/* The starts that the engine has reported with its ready message, for its join. */
void har_embedded_set_starts(struct har_instance *i, const struct start_history *starts);
/* Those that the embedded engine reported; for another engine, those of starts.h. */
struct start_history har_instance_starts(const struct har_instance *i);
