/*
 * Removes the system's identity from the superblocks of a stopped server. All of them are read before
 * the first is changed. Nothing else in them changes, and the system database is left alone.
 */
#include "forget.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "harness/superblock.h"
#include "ms_storage.h"
#include "server/host/preflight.h"
#include "storage/storage.h"
#include "system/generation.h"

#define EXPLANATION                                                                                \
	"This host will join the system that mgmt_svc_replicas leads to, whichever that is, and "  \
	"take "                                                                                    \
	"its identity.\nThe engines keep their ranks and their data. That system can then stop "   \
	"and "                                                                                     \
	"erase them.\n"

const struct cli_option ds_forget_options[] = {
    DS_OPTION_CONFIG,
    {.short_name = 'f',
     .long_name  = "force",
     .type       = CLI_BOOL,
     .offset     = offsetof(struct ds_forget_args, force),
     .help       = "Do not ask"},
    CLI_OPTIONS_END,
};

/* Returns how many of them record an identity. */
static int
read_superblocks(const struct stor_host *storage, struct har_superblock *ret, struct fault *f)
{
	char text[SYS_IDENTITY_TEXT_SIZE];
	int  found = 0, recorded = 0;

	for (unsigned i = 0; i < stor_host_n_engines(storage); i++) {
		const char *path = stor_superblock_path(storage, i);
		int         r    = har_superblock_read(path, &ret[i], f);

		if (r == -ENOENT) {
			printf("Engine %u has no superblock at %s\n", i, path);
			continue;
		}
		if (r < 0)
			return r;
		found++;
		if (ret[i].system_id == 0)
			continue;
		recorded++;
		printf("Engine %u belongs to system %s\n", i,
		       sys_identity_text(ret[i].system_id, text));
	}
	if (found > 0)
		return recorded;
	(void)fault_plain(f, -ENOENT, "this host's storage is not formatted or not mounted");
	fault_resolve(f, "if this host had ranks, mount its storage and repeat the command");
	return -ENOENT;
}

/* Root may run the command for a server that runs as another user. */
static int
rewrite(const char *path, const struct har_superblock *sb, struct fault *f)
{
	struct stat before;
	int         r;

	if (stat(path, &before) != 0)
		return fault_plain(f, -errno, "cannot look at %s: %s", path, strerror(errno));
	r = har_superblock_write(path, sb, f);
	if (r == 0 && geteuid() == 0 && chown(path, before.st_uid, before.st_gid) != 0)
		return fault_plain(f, -errno, "cannot give %s back to its owner: %s", path,
				   strerror(errno));
	return r;
}

static int
forget(const struct cfg_server *cfg, const struct stor_host *storage, bool force,
       struct cli_error *e)
{
	struct har_superblock superblocks[STOR_MAX_ENGINES] = {0};
	struct fault          f                             = FAULT_INIT;
	int                   r = read_superblocks(storage, superblocks, &f);

	if (r < 0)
		return ds_error_from_fault(e, r, &f);
	if (r == 0) {
		printf("No superblock records a system identity; nothing was changed\n");
		return 0;
	}
	if (!force) {
		(void)fputs(EXPLANATION, stdout);
		if (cli_confirm("Are you sure you want to continue?", e) != 0) {
			cli_error_wrap(e, "nothing was changed (answer yes, or use --force)");
			return -ECANCELED;
		}
	}
	r = srv_check_idle(cfg->socket_dir, &f); /* again: the answer may have taken long */
	for (unsigned i = 0; r == 0 && i < stor_host_n_engines(storage); i++) {
		if (superblocks[i].system_id == 0)
			continue;
		superblocks[i].system_id = 0;
		superblocks[i].database  = (struct db_ref){0};

		r = rewrite(stor_superblock_path(storage, i), &superblocks[i], &f);
	}
	if (r < 0)
		return ds_error_from_fault(e, r, &f);
	printf("The identity was removed. Start daos_server; its engines get the identity of the "
	       "system that they join.\n");
	return 0;
}

static int
open_storage(struct cfg_server *cfg, struct stor_host **ret, struct cli_error *e)
{
	struct cfg_problems problems = {.file = strdup(cfg->path)};
	struct fault        f        = FAULT_INIT;
	int                 r        = cfg_server_validate(cfg, &problems);

	ds_tell_problems(&problems, r, e);
	cfg_problems_fini(&problems);
	if (r < 0)
		return r;
	r = srv_check_idle(cfg->socket_dir, &f);
	if (r == 0)
		r = ds_open_storage(cfg, ret, &f);
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}

int
ds_forget(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_forget_args *a       = args;
	struct cfg_server           *cfg     = NULL;
	struct stor_host            *storage = NULL;
	int                          r       = ds_load_config(&a->config, &cfg, e);

	if (r == 0)
		r = open_storage(cfg, &storage, e);
	if (r == 0)
		r = forget(cfg, storage, a->force, e);
	(void)stor_host_free(storage); /* always NULL */
	(void)cfg_server_free(cfg);    /* always NULL */
	return r;
}
