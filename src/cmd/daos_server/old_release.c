/*
 * Neither the superblock nor the system database names the release that wrote it. But two files that a
 * server of 2.6 writes have keys that later servers replace at their first start.
 */
#include "old_release.h"

#include <string.h>

#include "common/fs.h"
#include "common/str.h"
#include "harness/launch.h"
#include "replica/replica.h"

enum ds_engine_age
ds_engine_age(const struct engine_program *program)
{
	if (!program->is_upstream || str_empty(program->version))
		return program->has_old_events ? DS_ENGINE_2_6 : DS_ENGINE_CURRENT;
	if (strverscmp(program->version, "2.6") < 0)
		return DS_ENGINE_BEFORE_2_6;
	return strverscmp(program->version, "2.8") < 0 ? DS_ENGINE_2_6 : DS_ENGINE_CURRENT;
}

static bool
file_has(const char *path, const char *key)
{
	_cleanup_(freep) char *text = NULL;

	return path != NULL && fs_read_file(path, (size_t)CFG_MAX_BYTES, &text, NULL) == 0 &&
	       strstr(text, key) != NULL;
}

/* The first file lasts only until a reboot. The second one exists only for engines with drives. */
static bool
last_server_was_2_6(const struct cfg_server *cfg)
{
	_cleanup_(freep) char *active = fs_join(cfg->socket_dir, CFG_ACTIVE_NAME);

	if (file_has(active, "\naccess_points:"))
		return true;
	for (size_t i = 0; !cfg->control_metadata.allow_spdk_conf_override && i < cfg->n_engines;
	     i++)
		if (file_has(cfg->engines[i].nvme_conf, "\"retry_count\""))
			return true;
	return false;
}

static enum ds_engine_age
oldest_engine(const struct cfg_server *cfg)
{
	_cleanup_(freep) char *self   = realpath("/proc/self/exe", NULL);
	enum ds_engine_age     oldest = DS_ENGINE_CURRENT;

	for (size_t i = 0; i < cfg->n_engines; i++) {
		_cleanup_(freep) char *path = NULL;
		struct engine_program  program;

		if (har_launch_find_binary(cfg, &cfg->engines[i], self, getenv("PATH"), &path,
					   NULL) < 0)
			continue;
		program = engine_program_read(path);
		oldest  = MAX(oldest, ds_engine_age(&program));
	}
	return oldest;
}

bool
ds_host_has_2_6(const struct cfg_server *cfg)
{
	_cleanup_(freep) char *database = NULL;
	enum ds_engine_age     age      = oldest_engine(cfg);

	if (cfg_server_database_dir(cfg, &database) < 0 || rep_dir_is_initialized(database))
		return false; /* this server has run here */
	return age == DS_ENGINE_2_6 || (age == DS_ENGINE_CURRENT && last_server_was_2_6(cfg));
}
