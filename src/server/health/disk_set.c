/* Paths are probed one by one, because finding their file systems could block. */
#include "server/health/disk_set.h"

#include <libgen.h>
#include <string.h>

#include "common/fs.h"
#include "common/fs_probe.h"
#include "common/state_dir.h"
#include "common/str.h"
#include "harness/harness.h"
#include "server/health/disk_probe.h"
#include "server/host/host.h"
#include "storage/storage.h"

#define FOR_DATABASE    (1U << HAR_INSTANCES_MAX)
#define FOR_ALL_ENGINES (FOR_DATABASE - 1)

struct disk {
	const char *name;  /* as an administrator knows the path */
	char       *path;  /* the probe's, or its directory */
	unsigned    users; /* who cannot work without it: a bit for each engine, and FOR_DATABASE */
	bool        is_remounted; /* by a format, which an open file would hinder */
	bool        is_storage, is_only_for_backups;
	struct srv_disk_probe probe;
};

struct srv_disk_set {
	VEC(struct disk) disks; /* the most important first, because long reports are cut */
	int error;              /* while they are listed */
};

static int
probe_written(const void *dir)
{
	return fs_probe_flush(dir);
}

static int
probe_log(const void *file)
{
	_cleanup_(freep) char *copy = strdup(file);
	int                    r    = copy != NULL ? fs_probe_flush(dirname(copy)) : 0;

	return r == -EROFS && !fs_probe_is_read_only(file) ? 0 : r;
}

/* storage_watch.c reports a read-only one, with the ranks that need it. */
static int
probe_needed(const void *dir)
{
	return fs_probe_flush(dir) == -EIO ? -EIO : 0;
}

/* storage_watch.c reports storage that has shut down. */
static int
probe_storage(const void *dir)
{
	return fs_probe_flush(dir) < 0 && fs_check_failed(dir) == 0 ? -EIO : 0;
}

static int
probe_read(const void *path)
{
	return fs_probe_read(path);
}

/* ---- the paths ---- */

/* fn gets `probed`. A path that is listed twice keeps its first name and probe. */
static void
add_probe(struct srv_disk_set *d, struct disk disk, io_task_fn fn, const char *path,
	  const char *probed)
{
	vec_foreach (&d->disks, known) {
		if (str_eq(known->path, path)) {
			known->users |= disk.users;
			known->is_storage |= disk.is_storage;
			known->is_only_for_backups &= disk.is_only_for_backups;
			return;
		}
	}
	disk.path  = strdup(path);
	disk.probe = (struct srv_disk_probe){.fn = fn, .path = strdup(probed)};
	if (disk.path == NULL || disk.probe.path == NULL || vec_push(&d->disks, disk) < 0) {
		free(disk.path);
		free(disk.probe.path);
		d->error = -ENOMEM;
	}
}

static void
add(struct srv_disk_set *d, struct disk disk, io_task_fn fn, const char *path)
{
	if (!str_empty(path))
		add_probe(d, disk, fn, path, path);
}

/* Storage is probed by its directory, and a log by its file. */
static void
add_parent(struct srv_disk_set *d, struct disk disk, const char *file)
{
	_cleanup_(freep) char *copy = NULL;

	if (str_empty(file))
		return;
	copy = strdup(file);
	if (copy == NULL)
		d->error = -ENOMEM;
	else if (disk.is_storage)
		add(d, disk, probe_needed, dirname(copy));
	else
		add_probe(d, disk, probe_log, dirname(copy), file);
}

static void
add_engine(struct srv_disk_set *d, const struct cfg_engine *engine, unsigned index)
{
	for (size_t i = 0; i < engine->n_storage; i++) {
		const struct cfg_tier *t = &engine->storage[i];

		add(d,
		    (struct disk){.name         = "scm_mount",
				  .users        = 1U << index,
				  .is_remounted = t->class != CFG_CLASS_DIR,
				  .is_storage   = true},
		    probe_storage, t->scm_mount);
		for (size_t k = 0; t->class == CFG_CLASS_FILE && k < t->bdev_list.n; k++)
			add_parent(d,
				   (struct disk){.name       = "bdev_list",
						 .users      = 1U << index,
						 .is_storage = true},
				   t->bdev_list.v[k]);
	}
}

static void
add_all(struct srv_disk_set *d, const struct srv_host *host, const struct stor_host *storage,
	const char *const *engine_logs)
{
	const struct cfg_server    *cfg        = host->cfg;
	const struct cfg_transport *tls        = &cfg->transport_config;
	_cleanup_(freep) char      *state      = state_dir_dup("");
	bool                        is_replica = host->net.is_replica;

	for (unsigned i = 0; i < cfg->n_engines; i++)
		add_engine(d, &cfg->engines[i], i);
	if (is_replica)
		add(d,
		    (struct disk){.name         = "the database",
				  .users        = FOR_DATABASE,
				  .is_remounted = true,
				  .is_storage   = true},
		    probe_storage, stor_raft_dir(storage));
	add(d,
	    (struct disk){.name         = "control_metadata",
			  .users        = FOR_ALL_ENGINES,
			  .is_remounted = !str_empty(cfg->control_metadata.device),
			  .is_storage   = true},
	    probe_needed, cfg->control_metadata.path);
	add(d, (struct disk){.name = "socket_dir"}, probe_written, cfg->socket_dir);
	add_parent(d, (struct disk){.name = "control_log_file"}, cfg->control_log_file);
	add_parent(d, (struct disk){.name = "helper_log_file"}, cfg->helper_log_file);
	for (size_t i = 0; i < cfg->n_engines; i++)
		add_parent(d, (struct disk){.name = "log_file", .users = 1U << i},
			   engine_logs != NULL ? engine_logs[i] : cfg->engines[i].log_file);
	add(d, (struct disk){.name = "the state directory"}, probe_written, state);
	if (is_replica && !cfg->disable_ms_backup)
		add(d, (struct disk){.name = "ms_backup_dir", .is_only_for_backups = true},
		    probe_written, cfg->ms_backup_dir);
	if (!tls->allow_insecure) {
		add(d, (struct disk){.name = "cert"}, probe_read, tls->cert);
		add(d, (struct disk){.name = "client_cert_dir"}, probe_read, tls->client_cert_dir);
	}
}

/* ---- the report ---- */

static void
describe(const struct srv_disk_set *d, int error, const char *what, struct strbuf *text)
{
	size_t start = text->len;

	vec_foreach (&d->disks, disk) {
		if (disk->probe.error != error)
			continue;
		if (text->len == start)
			strbuf_addf(text, "%sthe file system %s under ", start > 0 ? "; " : "",
				    what);
		else
			strbuf_add(text, ", ");
		strbuf_addf(text, "%s (%s)", disk->name, disk->path);
	}
}

void
srv_disk_set_describe(const struct srv_disk_set *d, struct strbuf *text)
{
	describe(d, -ETIMEDOUT, "hangs", text);
	describe(d, -EIO, "returns I/O errors", text);
	describe(d, -EROFS, "is read-only", text);
}

bool
srv_disk_set_tick(struct srv_disk_set *d, enum srv_disk_scope scope)
{
	bool has_changed = false;

	vec_foreach (&d->disks, disk) {
		int before = disk->probe.error;

		srv_disk_probe_tick(&disk->probe,
				    scope == SRV_DISKS_ALL ||
					(scope == SRV_DISKS_BESIDE_FORMAT && !disk->is_remounted));
		has_changed |= disk->probe.error != before;
	}
	return has_changed;
}

enum srv_disk_weight
srv_disk_set_hang_weight(const struct srv_disk_set *d)
{
	enum srv_disk_weight weight = SRV_DISK_HOLDS_NOTHING;

	vec_foreach (&d->disks, disk) {
		if (disk->probe.error != -ETIMEDOUT || disk->is_only_for_backups)
			continue;
		if (disk->is_storage)
			return SRV_DISK_HOLDS_STORAGE;
		weight = SRV_DISK_HOLDS_ACCESSES;
	}
	return weight;
}

int
srv_disk_set_database_error(const struct srv_disk_set *d)
{
	vec_foreach (&d->disks, disk)
		if ((disk->users & FOR_DATABASE) != 0)
			return disk->probe.error;
	return 0;
}

bool
srv_disk_set_database_is_slow(const struct srv_disk_set *d)
{
	vec_foreach (&d->disks, disk)
		if ((disk->users & FOR_DATABASE) != 0 && disk->probe.running_s > 0)
			return true;
	return false;
}

bool
srv_disk_set_blocks_engine(const struct srv_disk_set *d, unsigned index)
{
	vec_foreach (&d->disks, disk)
		if ((disk->users & (1U << index)) != 0 && disk->probe.error == -ETIMEDOUT)
			return true;
	return false;
}

const char *
srv_disk_set_slow_path(const struct srv_disk_set *d)
{
	vec_foreach (&d->disks, disk)
		if (disk->probe.running_s > 0)
			return disk->path;
	return NULL;
}

int
srv_disk_set_new(const struct srv_host *host, const struct stor_host *storage,
		 const char *const *engine_logs, struct srv_disk_set **ret)
{
	struct srv_disk_set *d = calloc(1, sizeof(*d));

	if (d == NULL)
		return -ENOMEM;
	add_all(d, host, storage, engine_logs);
	if (d->error < 0) {
		(void)srv_disk_set_free(d);
		return -ENOMEM;
	}
	*ret = d;
	return 0;
}

struct srv_disk_set *
srv_disk_set_free(struct srv_disk_set *d)
{
	if (d == NULL)
		return NULL;
	vec_foreach (&d->disks, disk) {
		srv_disk_probe_fini(&disk->probe);
		free(disk->path);
	}
	vec_fini(&d->disks);
	free(d);
	return NULL;
}
