/*
 * The store as the control plane sees it: devices and pools (SmdDevs, SmdPools), the health of a
 * device (BioHealth), and taking one out of use (SetFaulty). Files and kernel devices tell nothing
 * about themselves; what is known of their health are the errors this engine met.
 */
#include <string.h>

#include "common/der.h"
#include "common/str.h"
#include "ctl/smd.pb-c.h"
#include "engine/elog.h"
#include "engine/engine_private.h"

static void
store_reports(const char *text, void *arg)
{
	eng_log(vos, ERROR, "%s", text);
}

static void
log_shard(const struct store_shard_info *i, void *arg)
{
	++*(unsigned *)arg;
	if (i->damage != NULL)
		eng_log(vos, ERROR, "pool %s, target %u: %s", i->pool.s, i->target, i->damage);
}

int
eng_storage_open(struct engine *e, struct fault *f)
{
	struct store_device *devices = calloc(MAX(e->devices.list.n, 1UL), sizeof(*devices));
	struct store_opts    opts    = {.dir           = e->opts.storage,
					.targets       = e->opts.targets,
					.cluster_bytes = e->env.cluster_bytes,
					.devices       = devices,
					.max_io_errors = e->devices.max_io_errors,
					.report        = store_reports};
	unsigned             shards  = 0;
	int                  r;

	if (devices == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	vec_foreach (&e->devices.list, d)
		if (eng_device_holds_data(d))
			devices[opts.n_devices++] = (struct store_device){
			    .uuid       = d->uuid,
			    .path       = d->fd_path,
			    .size_bytes = d->size_bytes,
			    .labelled   = true};
	r = store_open(e->loop, &opts, &e->store, f);
	free(devices);
	if (r < 0)
		return r;
	store_shards(e->store, log_shard, &shards);
	eng_log(vos, INFO, "%u shards of pools in %s", shards, e->opts.storage);
	return 0;
}

/* ---- devices ---- */

static enum _Ctl__NvmeDevState
device_state(const struct engine *e, const struct eng_device *d)
{
	struct store_device_info i;

	return store_device_info(e->store, &d->uuid, &i) == 0 && i.faulty
		   ? CTL__NVME_DEV_STATE__EVICTED
		   : CTL__NVME_DEV_STATE__NORMAL;
}

/* Files and kernel devices have no controller to tell about. */
static void
fill_drive(struct eng_device *d, Ctl__NvmeController *c, Ctl__NvmeController__Namespace *ns,
	   Ctl__NvmeController__Namespace **ns_list)
{
	if (d->drive.pci_addr[0] == '\0')
		return;
	*ns             = (Ctl__NvmeController__Namespace)CTL__NVME_CONTROLLER__NAMESPACE__INIT;
	ns->id          = d->namespace_id;
	ns->size        = d->size_bytes;
	*ns_list        = ns;
	c->n_namespaces = 1;
	c->namespaces   = ns_list;
	c->pci_addr     = d->drive.pci_addr;
	c->model        = d->drive.model;
	c->serial       = d->drive.serial;
	c->fw_rev       = d->drive.firmware;
	c->vendor_id    = d->drive.vendor_id;
	c->socket_id    = (int32_t)d->drive.numa_node;
	c->pci_dev_type = (char *)(uintptr_t) "pci";
}

struct device_users {
	Ctl__SmdDevice *device;
	unsigned        targets;
};

static void
add_user(const struct store_shard_info *i, void *arg)
{
	const struct device_users *u = arg;
	Ctl__SmdDevice            *d = u->device;

	if (!str_eq(i->device.s, d->uuid) || i->target >= u->targets)
		return;
	for (size_t k = 0; k < d->n_tgt_ids; k++)
		if (d->tgt_ids[k] == (int32_t)i->target)
			return;
	d->tgt_ids[d->n_tgt_ids++] = (int32_t)i->target;
}

/* Returns whether to list it: a replaced device disappears with the last pool that used it. */
static bool
fill_missing(struct engine *e, struct eng_missing_device *m, Ctl__SmdDevice *d,
	     Ctl__NvmeController *c, int32_t *targets)
{
	ctl__nvme_controller__init(c);
	ctl__smd_device__init(d);
	c->dev_state = CTL__NVME_DEV_STATE__UNPLUGGED;
	d->uuid      = m->uuid.s;
	d->role_bits = m->roles;
	d->ctrlr     = c;
	d->tgt_ids   = targets;
	store_shards(e->store, add_user, &(struct device_users){d, e->opts.targets});
	return m->configured || d->n_tgt_ids > 0;
}

void
eng_handle_smd_devs(struct drpc_call *call, void *arg)
{
	struct engine       *e       = arg;
	size_t               n       = e->devices.list.n + e->devices.missing.n;
	Ctl__SmdDevResp      resp    = CTL__SMD_DEV_RESP__INIT;
	Ctl__SmdDevice      *devices = calloc(MAX(n, 1UL), sizeof(*devices));
	Ctl__NvmeController *ctrlrs  = calloc(MAX(n, 1UL), sizeof(*ctrlrs));
	Ctl__SmdDevice     **list    = calloc(MAX(n, 1UL), sizeof(*list));
	int32_t             *targets = calloc(MAX(n, 1UL) * e->opts.targets, sizeof(*targets));
	Ctl__NvmeController__Namespace  *ns      = calloc(MAX(n, 1UL), sizeof(*ns));
	Ctl__NvmeController__Namespace **ns_list = calloc(MAX(n, 1UL), sizeof(*ns_list));

	if (devices == NULL || ctrlrs == NULL || list == NULL || targets == NULL || ns == NULL ||
	    ns_list == NULL) {
		resp.status = -DER_NOMEM;
		n           = 0;
	}
	n = MIN(n, e->devices.list.n);
	for (size_t i = 0; i < n; i++) {
		struct eng_device *d    = &e->devices.list.v[i];
		int32_t           *mine = targets + i * e->opts.targets;

		ctrlrs[i]            = (Ctl__NvmeController)CTL__NVME_CONTROLLER__INIT;
		ctrlrs[i].dev_state  = device_state(e, d);
		devices[i]           = (Ctl__SmdDevice)CTL__SMD_DEVICE__INIT;
		devices[i].uuid      = (char *)d->uuid.s;
		devices[i].n_tgt_ids = eng_devices_targets(&e->devices, i, e->opts.targets, mine);
		devices[i].tgt_ids   = mine;
		devices[i].role_bits = d->roles;
		devices[i].ctrlr     = &ctrlrs[i];
		devices[i].ctrlr_namespace_id = d->namespace_id;
		fill_drive(d, &ctrlrs[i], &ns[i], &ns_list[i]);
		list[i] = &devices[i];
	}
	vec_foreach (&e->devices.missing, m) {
		if (resp.status != 0 ||
		    !fill_missing(e, m, &devices[n], &ctrlrs[n], targets + n * e->opts.targets))
			continue;
		list[n] = &devices[n];
		n++;
	}
	resp.n_devices = n;
	resp.devices   = list;
	drpc_call_reply(call, &resp.base);
	free(ns_list);
	free(ns);
	free(targets);
	free(list);
	free(ctrlrs);
	free(devices);
}

static const struct eng_device *
find_device(const struct engine *e, const char *uuid)
{
	vec_foreach (&e->devices.list, d)
		if (str_eq_nocase(d->uuid.s, uuid))
			return d;
	return NULL;
}

void
eng_handle_bio_health(struct drpc_call *call, void *arg)
{
	struct engine           *e    = arg;
	Ctl__BioHealthResp       resp = CTL__BIO_HEALTH_RESP__INIT;
	struct store_device_info info = {0};
	const struct eng_device *d;
	Ctl__BioHealthReq       *req;

	req = (Ctl__BioHealthReq *)drpc_call_unpack(call, &ctl__bio_health_req__descriptor);
	if (req == NULL)
		return;
	d = find_device(e, req->dev_uuid);
	ctl__bio_health_req__free_unpacked(req, NULL);
	if (d == NULL) {
		resp.status = -DER_NONEXIST;
	} else {
		if (store_device_info(e->store, &d->uuid, &info) < 0) { /* holds no data: unused */
			info.cluster_bytes = e->env.cluster_bytes;
			info.total_bytes   = d->size_bytes - d->size_bytes % e->env.cluster_bytes;
			info.free_bytes    = info.total_bytes;
		}
		resp.dev_uuid       = (char *)d->uuid.s;
		resp.cluster_size   = info.cluster_bytes;
		resp.total_bytes    = info.total_bytes;
		resp.avail_bytes    = info.free_bytes;
		resp.bio_read_errs  = info.read_errors;
		resp.bio_write_errs = info.write_errors;
		resp.checksum_errs  = info.checksum_errors;
	}
	drpc_call_reply(call, &resp.base);
}

void
eng_handle_set_faulty(struct drpc_call *call, void *arg)
{
	struct engine           *e      = arg;
	Ctl__DevManageResp       resp   = CTL__DEV_MANAGE_RESP__INIT;
	Ctl__SmdDevice           device = CTL__SMD_DEVICE__INIT;
	Ctl__NvmeController      ctrlr  = CTL__NVME_CONTROLLER__INIT;
	const struct eng_device *d;
	Ctl__SetFaultyReq       *req;
	int                      r = -ENOENT;

	req = (Ctl__SetFaultyReq *)drpc_call_unpack(call, &ctl__set_faulty_req__descriptor);
	if (req == NULL)
		return;
	d = find_device(e, req->uuid);
	ctl__set_faulty_req__free_unpacked(req, NULL);
	if (d != NULL)
		r = store_device_set_faulty(e->store, &d->uuid);
	resp.status = der_from_errno(r);
	if (r == 0) {
		eng_log(bio, WARN, "device %s (%s) is out of use: set faulty", d->uuid.s, d->path);
		ctrlr.dev_state = device_state(e, d);
		device.uuid     = (char *)d->uuid.s;
		device.ctrlr    = &ctrlr;
		resp.device     = &device;
	}
	drpc_call_reply(call, &resp.base);
}

/* ---- pools ---- */

/* Pools with the targets that have a part of a device for them. */
struct pools {
	Ctl__SmdPoolResp__Pool *list;
	size_t                  n, cap;
	bool                    no_memory;
	unsigned                targets;
};

static Ctl__SmdPoolResp__Pool *
find_pool(struct pools *p, const char *uuid)
{
	Ctl__SmdPoolResp__Pool *last = p->n > 0 ? &p->list[p->n - 1] : NULL;

	if (last != NULL && str_eq(last->uuid, uuid)) /* shards come ordered by pool */
		return last;
	if (vec_reserve_raw((void **)&p->list, &p->cap, p->n + 1, sizeof(*p->list)) < 0)
		return NULL;
	last          = &p->list[p->n];
	*last         = (Ctl__SmdPoolResp__Pool)CTL__SMD_POOL_RESP__POOL__INIT;
	last->uuid    = strdup(uuid);
	last->tgt_ids = calloc(p->targets, sizeof(*last->tgt_ids));
	last->blobs   = calloc(p->targets, sizeof(*last->blobs));
	p->n++;
	return last->uuid != NULL && last->tgt_ids != NULL && last->blobs != NULL ? last : NULL;
}

static void
add_shard(const struct store_shard_info *i, void *arg)
{
	struct pools           *p = arg;
	Ctl__SmdPoolResp__Pool *pool;

	if (i->data_bytes == 0 || p->no_memory || i->target >= p->targets)
		return;
	pool = find_pool(p, i->pool.s);
	if (pool == NULL) {
		p->no_memory = true;
		return;
	}
	pool->tgt_ids[pool->n_tgt_ids++] = (int32_t)i->target;
	pool->blobs[pool->n_blobs++]     = i->data_id;
}

void
eng_handle_smd_pools(struct drpc_call *call, void *arg)
{
	struct engine           *e    = arg;
	Ctl__SmdPoolResp         resp = CTL__SMD_POOL_RESP__INIT;
	struct pools             p    = {.targets = e->opts.targets};
	Ctl__SmdPoolResp__Pool **list;

	store_shards(e->store, add_shard, &p);
	list = calloc(MAX(p.n, 1UL), sizeof(*list));
	for (size_t i = 0; list != NULL && i < p.n; i++)
		list[i] = &p.list[i];
	if (list == NULL || p.no_memory) {
		resp.status = -DER_NOMEM;
	} else {
		resp.n_pools = p.n;
		resp.pools   = list;
	}
	drpc_call_reply(call, &resp.base);
	for (size_t i = 0; i < p.n; i++) {
		free(p.list[i].uuid);
		free(p.list[i].tgt_ids);
		free(p.list[i].blobs);
	}
	free(p.list);
	free(list);
}
