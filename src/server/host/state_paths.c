/* The keys say which paths must persist, and only the file systems say whether they do. */
#include "server/host/state_paths.h"

#include <stdio.h>
#include <string.h>

#include "common/fs_memory.h"
#include "common/str.h"

static void
each_of_metadata(const struct cfg_server *cfg, srv_state_path_fn fn, void *arg)
{
	bool                  has_device = !str_empty(cfg->control_metadata.device);
	struct srv_state_path p          = {.engines = ~0U, .has_database = true};

	if (str_empty(cfg->control_metadata.path))
		return;
	p.name = p.key = "control_metadata.path";
	p.path         = cfg->control_metadata.path;
	p.kind         = has_device ? SRV_STATE_MOUNT_POINT : SRV_STATE_DIRECTORY;
	p.must_persist = true;
	fn(&p, arg);
	if (!has_device)
		return;
	p.name = p.key = "control_metadata.device";
	p.path         = cfg->control_metadata.device;
	p.kind         = SRV_STATE_DEVICE;
	fn(&p, arg);
}

static bool
keeps_pools(const struct cfg_engine *engine)
{
	const struct cfg_tier *scm = cfg_engine_scm(engine);

	return cfg_engine_md_on_ssd(engine) || (scm != NULL && scm->class != CFG_CLASS_RAM);
}

static void
each_of_tier(const struct cfg_server *cfg, size_t engine, size_t tier, srv_state_path_fn fn,
	     void *arg)
{
	const struct cfg_tier *t = &cfg->engines[engine].storage[tier];
	char                   key[96];
	struct srv_state_path  p = {.key = key, .engines = 1U << engine};

	p.name = str_empty(t->scm_mount) ? "bdev_list" : "scm_mount";
	(void)snprintf(key, sizeof(key), "engines[%zu].storage[%zu].%s", engine, tier, p.name);
	if (!str_empty(t->scm_mount)) {
		p.path = t->scm_mount;
		p.kind = t->class == CFG_CLASS_DIR ? SRV_STATE_DIRECTORY : SRV_STATE_MOUNT_POINT;
		p.has_database = engine == 0 && str_empty(cfg->control_metadata.path);
		p.must_persist = t->class != CFG_CLASS_RAM;
		fn(&p, arg);
		return;
	}
	if (t->class != CFG_CLASS_FILE && t->class != CFG_CLASS_KDEV)
		return;
	p.kind         = t->class == CFG_CLASS_FILE ? SRV_STATE_FILE : SRV_STATE_DEVICE;
	p.must_persist = keeps_pools(&cfg->engines[engine]);
	for (size_t i = 0; i < t->bdev_list.n; i++) {
		p.path = t->bdev_list.v[i];
		fn(&p, arg);
	}
}

void
srv_state_paths_each(const struct cfg_server *cfg, srv_state_path_fn fn, void *arg)
{
	each_of_metadata(cfg, fn, arg);
	for (size_t i = 0; i < cfg->n_engines; i++)
		for (size_t k = 0; k < cfg->engines[i].n_storage; k++)
			each_of_tier(cfg, i, k, fn, arg);
}

/* ---- in memory ---- */

enum fs_backing
srv_state_path_backing(const struct srv_state_path *p)
{
	if (!p->must_persist || p->kind == SRV_STATE_MOUNT_POINT)
		return FS_BACKING_DISK;
	if (p->kind == SRV_STATE_DEVICE)
		return fs_device_is_in_memory(p->path) ? FS_BACKING_MEMORY : FS_BACKING_DISK;
	return fs_backing_of(p->path);
}

static void
add_if_in_memory(const struct srv_state_path *p, void *arg)
{
	struct srv_state_in_memory *m            = arg;
	size_t                      len          = strlen(m->paths);
	enum fs_backing             backing      = srv_state_path_backing(p);
	bool                        is_uncertain = backing == FS_BACKING_UNKNOWN;

	if (backing == FS_BACKING_DISK) {
		m->host_persists |= p->must_persist;
		return;
	}
	(void)snprintf(m->paths + len, sizeof(m->paths) - len, "%s%s (%s%s)", len > 0 ? ", " : "",
		       p->name, p->path, is_uncertain ? ", " FS_BACKING_UNKNOWN_TEXT : "");
	m->is_uncertain = is_uncertain && (len == 0 || m->is_uncertain);
	m->engines |= p->engines;
	m->has_database |= p->has_database;
}

static bool
has_nvme(const struct cfg_server *cfg)
{
	for (size_t i = 0; i < cfg->n_engines; i++)
		for (size_t k = 0; k < cfg->engines[i].n_storage; k++)
			if (cfg->engines[i].storage[k].class == CFG_CLASS_NVME)
				return true;
	return false;
}

void
srv_state_find_in_memory(const struct cfg_server *cfg, struct srv_state_in_memory *ret)
{
	*ret = (struct srv_state_in_memory){
	    .host_persists = !str_empty(cfg->control_metadata.path) || has_nvme(cfg)};
	srv_state_paths_each(cfg, add_if_in_memory, ret);
}

char *
srv_state_memory_notice(const struct cfg_server *cfg)
{
	struct srv_state_in_memory m;

	srv_state_find_in_memory(cfg, &m);
	if (str_empty(m.paths))
		return NULL;
	if (m.is_uncertain)
		return str_format("a reboot may erase the host's pools, because the server cannot "
				  "tell whether this storage persists: %s. Put it on a disk",
				  m.paths);
	return str_format(
	    "a reboot erases the host's pools, because this storage is in memory: %s. "
	    "Put it on a disk",
	    m.paths);
}
