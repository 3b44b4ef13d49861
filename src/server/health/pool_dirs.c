/*
 * Lists the pools of this host's engines. Both engines keep a directory named by the pool's UUID
 * below the SCM mount. No dRPC gives that list: SmdPools knows only pools with NVMe space.
 * The same job finds failed file systems, of the mounts and of the system database.
 */
#include <dirent.h>
#include <string.h>

#include "common/fs.h"
#include "common/str.h"
#include "server/health/health_private.h"
#include "storage/storage.h"

#define POOLS_MAX 16384 /* an engine with more is not reported */

static int
by_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static int
is_pool(const struct dirent *entry)
{
	struct uuid uuid;

	return uuid_from_text(entry->d_name, &uuid) == 0 && str_eq(uuid.s, entry->d_name);
}

static bool
list_mount(const char *mount, ProtobufCBinaryData *ret)
{
	struct dirent **entries;
	int             n = scandir(mount, &entries, is_pool, by_name);

	if (n < 0)
		return false;
	ret->len  = (size_t)n * UUID_BYTES;
	ret->data = n <= POOLS_MAX ? malloc(ret->len + 1) : NULL;
	for (size_t i = 0; i < (size_t)n; i++) {
		struct uuid uuid;

		if (ret->data != NULL && uuid_from_text(entries[i]->d_name, &uuid) == 0)
			uuid_to_bytes(&uuid, ret->data + i * UUID_BYTES);
		free(entries[i]);
	}
	free(entries);
	return ret->data != NULL;
}

static void
list_mounts(void *arg)
{
	struct srv_pool_dirs *dirs = arg;

	if (dirs->raft_dir != NULL)
		dirs->raft_failure = fs_check_failed(dirs->raft_dir);
	for (size_t i = 0; i < HAR_INSTANCES_MAX; i++) {
		if (dirs->mounts[i] == NULL)
			continue;
		dirs->failures[i] = fs_check_failed(dirs->mounts[i]);
		if (list_mount(dirs->mounts[i], &dirs->engines[i].uuids))
			dirs->list[dirs->n++] = &dirs->engines[i];
	}
}

static void
on_listed(void *arg)
{
	struct srv_pool_dirs *dirs = arg;

	dirs->owner->pool_dirs = NULL;
	srv_local_take_pool_dirs(dirs->owner, dirs);
}

bool
srv_pool_dirs_list(struct srv_health *s)
{
	struct srv_pool_dirs *dirs = s->pool_dirs == NULL ? calloc(1, sizeof(*dirs)) : NULL;

	if (dirs == NULL)
		return false;
	dirs->owner = s;
	if (srv_health_db(s) != NULL)
		dirs->raft_dir = strdup(stor_raft_dir(s->deps.storage));
	for (unsigned i = 0; i < har_harness_count(s->deps.harness); i++) {
		const struct har_instance *engine = har_harness_get(s->deps.harness, i);
		const struct cfg_tier     *scm    = cfg_engine_scm(&s->deps.host->cfg->engines[i]);

		/* With metadata on SSD, an engine recreates the directories while it starts. */
		if (scm == NULL || har_instance_state(engine) != HAR_STATE_READY)
			continue;
		health__engine_pools__init(&dirs->engines[i]);
		dirs->engines[i].rank = har_instance_rank(engine);
		dirs->mounts[i]       = strdup(scm->scm_mount);
	}
	if (loop_work_submit(s->loop, list_mounts, on_listed, dirs) < 0) {
		srv_pool_dirs_free(dirs);
		return false;
	}
	s->pool_dirs = dirs;
	return true;
}

void
srv_pool_dirs_free(struct srv_pool_dirs *dirs)
{
	if (dirs == NULL)
		return;
	for (size_t i = 0; i < HAR_INSTANCES_MAX; i++) {
		free(dirs->mounts[i]);
		free(dirs->engines[i].uuids.data);
	}
	free(dirs->raft_dir);
	free(dirs);
}
