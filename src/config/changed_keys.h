/*
 * Sorts the keys in which two configurations of a server differ by when they take effect. Both must be
 * as loaded, without derived values. The functions append a list such as "port, engines[0].targets",
 * which has no values, and return 0 or -ENOMEM.
 */
#pragma once

#include "common/str.h"
#include "config/config.h"

/*
 * Those that need a restart of the server. `stopped` has a bit for each engine without a process, whose
 * bdev_list may change without one.
 */
int cfg_server_restart_keys(const struct cfg_server *a, const struct cfg_server *b,
			    unsigned stopped, struct strbuf *out);
/* Those that a reexec accepts. */
int cfg_server_reexec_keys(const struct cfg_server *a, const struct cfg_server *b, unsigned stopped,
			   struct strbuf *out);
/* Those that one engine gets at its launch, without "engines[N].". Both must have that engine. */
int cfg_engine_launch_keys(const struct cfg_server *a, const struct cfg_server *b, size_t index,
			   struct strbuf *out);
/* Whether the engine's storage differs, and only in the devices of its bdev_lists: 1, 0 or -ENOMEM. */
int cfg_engine_has_other_drives(const struct cfg_engine *a, const struct cfg_engine *b);

/*
 * The file in socket_dir with the configuration of an engine's launch, in fresh memory; NULL without
 * memory. It exists from a reexec that changes the engine's settings until its next launch.
 */
char *cfg_launched_path(const struct cfg_server *cfg, size_t index);
