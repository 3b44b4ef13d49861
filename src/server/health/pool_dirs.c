/*
 * Lists the pools of this host's engines. Both engines keep a directory named by the pool's UUID
 * below the SCM mount. No dRPC gives that list: SmdPools knows only pools with NVMe space.
 * The same job examines the storage of the ranks and of the system database.
 */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/fs.h"
#include "common/str.h"
#include "harness/embedded.h"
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

static int
compare_uuids(const void *a, const void *b)
{
	return memcmp(a, b, UUID_BYTES);
}

bool
srv_uuids_have(const ProtobufCBinaryData *uuids, const uint8_t *uuid)
{
	return uuids->len >= UUID_BYTES && bsearch(uuid, uuids->data, uuids->len / UUID_BYTES,
						   UUID_BYTES, compare_uuids) != NULL;
}

/* Any other error leaves it open whether the replica is there. */
static bool
lacks_replica(int mount_fd, const uint8_t *pool)
{
	char        path[UUID_TEXT_LEN + sizeof("/rdb-pool")];
	struct uuid uuid;

	uuid_from_bytes(pool, &uuid);
	(void)snprintf(path, sizeof(path), "%s/rdb-pool", uuid.s);
	return faccessat(mount_fd, path, F_OK, 0) < 0 && errno == ENOENT;
}

/* Both engines make the directory NEWBORNS when they start. */
static void
list_serviceless(const char *mount, bool is_embedded, Health__EnginePools *engine)
{
	_cleanup_(closep) int fd   = open(mount, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	ProtobufCBinaryData  *list = &engine->serviceless_uuids;

	if (fd < 0 || faccessat(fd, "NEWBORNS", F_OK, 0) < 0)
		return;
	engine->in_use = true;
	list->data     = is_embedded ? NULL : malloc(engine->uuids.len + 1);
	for (size_t at = 0; list->data != NULL && at < engine->uuids.len; at += UUID_BYTES) {
		if (!lacks_replica(fd, engine->uuids.data + at))
			continue;
		memcpy(list->data + list->len, engine->uuids.data + at, UUID_BYTES);
		list->len += UUID_BYTES;
	}
}

static int
check_database(const struct srv_pool_dirs *dirs)
{
	if (dirs->storage.is_database_replaced ||
	    (access(dirs->raft_dir, F_OK) != 0 && errno == ENOENT))
		return SRV_STORAGE_REPLACED;
	return fs_check_failed(dirs->raft_dir);
}

static void
list_mounts(void *arg)
{
	struct srv_pool_dirs *dirs = arg;

	srv_state_find_in_memory(dirs->owner->deps.host->cfg, &dirs->memory);
	srv_storage_watch_check(dirs->owner->storage_watch, &dirs->storage);
	if (dirs->raft_dir != NULL)
		dirs->raft_failure = check_database(dirs);
	for (size_t i = 0; i < HAR_INSTANCES_MAX; i++) {
		if (dirs->other_raft_dirs[i] != NULL && !fs_exists(dirs->other_raft_dirs[i]))
			free(TAKE_PTR(dirs->other_raft_dirs[i]));
		dirs->is_embedded[i] = har_embedded_is_marked(dirs->marks[i]);
		if (dirs->mounts[i] == NULL)
			continue;
		if (!list_mount(dirs->mounts[i], &dirs->engines[i].uuids))
			continue;
		list_serviceless(dirs->mounts[i], dirs->is_embedded[i], &dirs->engines[i]);
		dirs->list[dirs->n++] = &dirs->engines[i];
	}
}

static void
on_listed(void *arg)
{
	struct srv_pool_dirs *dirs = arg;

	dirs->owner->pool_dirs = NULL;
	dirs->owner->memory    = dirs->memory;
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

		dirs->marks[i]                = har_embedded_mark_path(engine);
		dirs->storage.engines[i].rank = har_instance_rank(engine);
		if (i > 0 && scm != NULL && srv_db_is_replica(s->deps.database) &&
		    srv_health_db(s) == NULL)
			dirs->other_raft_dirs[i] = fs_join(scm->scm_mount, "control_raft");
		/* With metadata on SSD, an engine recreates the directories while it starts. */
		if (scm == NULL || har_instance_state(engine) != HAR_STATE_READY)
			continue;
		dirs->storage.engines[i].pid  = har_instance_pid(engine);
		dirs->storage.engines[i].uuid = *har_instance_uuid(engine);
		health__engine_pools__init(&dirs->engines[i]);
		dirs->engines[i].rank = har_instance_rank(engine);
		dirs->mounts[i]       = strdup(scm->scm_mount);
		srv_failed_pools_list(s, i, &dirs->engines[i]);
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
		free(dirs->marks[i]);
		free(dirs->other_raft_dirs[i]);
		free(dirs->engines[i].uuids.data);
		free(dirs->engines[i].serviceless_uuids.data);
		free(dirs->engines[i].failed_uuids.data);
		free(dirs->engines[i].failed_errors);
	}
	free(dirs->raft_dir);
	free(dirs);
}
