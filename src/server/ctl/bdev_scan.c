/*
 * The device tables of the engines turned inside out: SMD devices hang on their controllers. What is reported of a
 * device depends on the request; capacity and what of it is usable is computed over all devices of the host.
 */
#include "server/ctl/bdev_scan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/str.h"
#include "server/ctl/ctl_private.h"
#include "server/ctl/smd.h"

struct device {
	unsigned        engine;
	Ctl__SmdDevice *smd; /* in the engine's answer */
	Ctl__SmdDevice  out;
	bool            scannable;
	char            key[24]; /* of its controller */
};

struct controller {
	Ctl__NvmeController out;
	const char         *key;
	unsigned            engine;
};

struct srv_bdev_scan {
	struct srv_ctl          *s;
	struct srv_bdev_scan_req req;
	struct srv_smd          *smd;
	struct device           *devices;
	size_t                   n_devices;
	struct controller       *controllers;
	size_t                   n_controllers;
	Ctl__SmdDevice         **smd_list; /* of all controllers, one after the other */
	Ctl__NvmeController    **list;
	Ctl__ResponseState       state;
	char                     error[1200];
};

int
srv_bdev_scan_start(struct srv_ctl *s, const struct srv_bdev_scan_req *req, srv_bdev_scan_cb cb,
		    void *arg, struct srv_bdev_scan **ret)
{
	struct srv_bdev_scan *scan = calloc(1, sizeof(*scan));
	struct srv_smd_req    smd  = {.devices     = true,
				      .health      = req->health || req->meta,
				      .link        = req->link,
				      .routine     = req->routine,
				      .deadline_ms = req->deadline_ms};
	int                   r;

	if (scan == NULL)
		return -ENOMEM;
	*scan = (struct srv_bdev_scan){.s = s, .req = *req};
	for (unsigned k = 0; k < har_harness_count(s->harness); k++) {
		smd.engines[k] =
		    stor_has_bdevs(s->storage, k) &&
		    har_instance_state(har_harness_get(s->harness, k)) == HAR_STATE_READY;
		if (req->meta)
			stor_meta_request(s->storage, k, req->scm_usable_bytes[k], req->mem_ratio,
					  &smd.meta_size[k], &smd.rdb_size[k]);
	}
	r = srv_smd_start(s, &smd, cb, arg, &scan->smd);
	if (r < 0)
		free(scan);
	else
		*ret = scan;
	return r;
}

/* ---- devices ---- */

static void
add_device(struct srv_bdev_scan *scan, unsigned engine, size_t place, Ctl__SmdDevice *smd)
{
	struct device    *d     = &scan->devices[scan->n_devices++];
	Ctl__NvmeDevState state = smd->ctrlr->dev_state;

	d->engine    = engine;
	d->smd       = smd;
	d->scannable = state == CTL__NVME_DEV_STATE__NORMAL || state == CTL__NVME_DEV_STATE__NEW ||
		       state == CTL__NVME_DEV_STATE__EVICTED;
	/* A device that is none of PCI is a controller of its own. */
	if (str_empty(smd->ctrlr->pci_addr))
		(void)snprintf(d->key, sizeof(d->key), "FFFF:00:%zX.F", place);
	else
		(void)snprintf(d->key, sizeof(d->key), "%s", smd->ctrlr->pci_addr);
	ctl__smd_device__init(&d->out);
	if (scan->req.meta) {
		d->out       = *smd;
		d->out.ctrlr = NULL;
	}
	d->out.role_bits          = smd->role_bits;
	d->out.ctrlr_namespace_id = smd->ctrlr_namespace_id;
	d->out.rank               = har_instance_rank(har_harness_get(scan->s->harness, engine));
}

static int
compute_space(struct srv_bdev_scan *scan)
{
	size_t                                n   = scan->n_devices;
	_cleanup_(freep) struct stor_smd_dev *all = calloc(n + 1, sizeof(*all));

	if (all == NULL)
		return -ENOMEM;
	for (size_t k = 0; k < n; k++) {
		struct device            *d      = &scan->devices[k];
		const Ctl__BioHealthResp *health = d->smd->ctrlr->health_stats;

		all[k] = (struct stor_smd_dev){
		    .role_bits = d->smd->role_bits,
		    .normal    = d->smd->ctrlr->dev_state == CTL__NVME_DEV_STATE__NORMAL,
		    .rank      = d->out.rank,
		    .n_targets = srv_smd_count_targets(d->smd),
		};
		stor_meta_request(scan->s->storage, d->engine,
				  scan->req.scm_usable_bytes[d->engine], scan->req.mem_ratio,
				  &all[k].meta_size, &all[k].rdb_size);
		if (health == NULL)
			continue;
		all[k].cluster_size  = health->cluster_size;
		all[k].avail_bytes   = health->avail_bytes;
		all[k].meta_wal_size = health->meta_wal_size;
		all[k].rdb_wal_size  = health->rdb_wal_size;
	}
	if (stor_usable_bdevs(all, n) < 0)
		return -ENOMEM;
	for (size_t k = 0; k < n; k++) {
		Ctl__SmdDevice           *out    = &scan->devices[k].out;
		const Ctl__BioHealthResp *health = scan->devices[k].smd->ctrlr->health_stats;

		out->total_bytes   = health ? health->total_bytes : 0;
		out->avail_bytes   = all[k].avail_bytes;
		out->usable_bytes  = all[k].usable_bytes;
		out->cluster_size  = all[k].cluster_size;
		out->meta_size     = all[k].meta_size;
		out->rdb_size      = all[k].rdb_size;
		out->meta_wal_size = all[k].meta_wal_size;
		out->rdb_wal_size  = all[k].rdb_wal_size;
	}
	return 0;
}

/* ---- controllers ---- */

static int
by_key(const void *a, const void *b)
{
	const struct controller *x = a, *y = b;

	return x->engine != y->engine ? (x->engine > y->engine) - (x->engine < y->engine)
				      : strcmp(x->key, y->key);
}

static bool
is_known(const struct srv_bdev_scan *scan, const struct device *d)
{
	for (size_t k = 0; k < scan->n_controllers; k++)
		if (scan->controllers[k].engine == d->engine &&
		    str_eq(scan->controllers[k].key, d->key))
			return true;
	return false;
}

static void
add_controller(struct srv_bdev_scan *scan, struct device *d)
{
	struct controller *c = &scan->controllers[scan->n_controllers++];

	c->key         = d->key;
	c->engine      = d->engine;
	c->out         = *d->smd->ctrlr;
	c->out.pci_cfg = (char *)protobuf_c_empty_string;
	if (!scan->req.health)
		c->out.health_stats = NULL;
	if (scan->req.basic)
		c->out.model = c->out.serial = c->out.fw_rev = (char *)protobuf_c_empty_string;
}

/* Gives each controller its devices. */
static void
link_devices(struct srv_bdev_scan *scan)
{
	size_t used = 0;

	for (size_t i = 0; i < scan->n_controllers; i++) {
		struct controller *c = &scan->controllers[i];

		c->out.n_smd_devices = 0;
		c->out.smd_devices   = scan->smd_list + used;
		for (size_t k = 0; !scan->req.basic && k < scan->n_devices; k++) {
			struct device *d = &scan->devices[k];

			if (d->scannable && d->engine == c->engine && str_eq(d->key, c->key))
				c->out.smd_devices[c->out.n_smd_devices++] = &d->out;
		}
		used += c->out.n_smd_devices;
		scan->list[i] = &c->out;
	}
}

/* ---- the answer ---- */

/* Counts engines asked and failed, and tells how many devices the others have. */
static size_t
take_stock(struct srv_bdev_scan *scan, unsigned *ret_asked, struct fault *first,
	   int32_t *ret_status)
{
	size_t n = 0;

	*ret_asked = 0;
	for (unsigned k = 0; k < har_harness_count(scan->s->harness); k++) {
		struct srv_smd_engine *e = srv_smd_engine(scan->smd, k);

		*ret_asked += e->asked;
		if (e->f.set && !first->set) {
			*first      = e->f;
			*ret_status = e->status;
			fault_wrap(first, "engine %u", k);
		}
		n += e->asked && !e->f.set ? e->devices->n_devices : 0;
	}
	return n;
}

int
srv_bdev_scan_fill(struct srv_bdev_scan *scan, Ctl__ScanNvmeResp *resp, struct fault *f,
		   int32_t *ret_status)
{
	struct fault first  = FAULT_INIT;
	int32_t      status = 0;
	unsigned     asked;
	size_t       n = take_stock(scan, &asked, &first, &status);
	int          r = 0;

	if (first.set && asked == 1 && !scan->req.several) {
		*f          = first;
		*ret_status = status;
		return -EIO;
	}
	scan->devices     = calloc(n + 1, sizeof(*scan->devices));
	scan->controllers = calloc(n + 1, sizeof(*scan->controllers));
	scan->smd_list    = calloc(n + 1, sizeof(*scan->smd_list));
	scan->list        = calloc(n + 1, sizeof(*scan->list));
	if (scan->devices == NULL || scan->controllers == NULL || scan->smd_list == NULL ||
	    scan->list == NULL)
		return -ENOMEM;
	for (unsigned k = 0; k < har_harness_count(scan->s->harness); k++) {
		struct srv_smd_engine *e = srv_smd_engine(scan->smd, k);

		for (size_t i = 0; e->asked && !e->f.set && i < e->devices->n_devices; i++)
			add_device(scan, k, i, e->devices->devices[i]);
	}
	if (scan->req.meta)
		r = compute_space(scan);
	if (r < 0)
		return r;
	/* A drive that was pulled, or that nothing is known of, is left out. */
	for (size_t k = 0; k < scan->n_devices; k++)
		if (scan->devices[k].scannable && !is_known(scan, &scan->devices[k]))
			add_controller(scan, &scan->devices[k]);
	qsort(scan->controllers, scan->n_controllers, sizeof(*scan->controllers), by_key);
	link_devices(scan);
	ctl__response_state__init(&scan->state);
	if (first.set) {
		scan->state.status = CTL__RESPONSE_STATUS__CTL_ERR_NVME;
		scan->state.error  = fault_format(&first, scan->error, sizeof(scan->error));
	}
	resp->n_ctrlrs = scan->n_controllers;
	resp->ctrlrs   = scan->list;
	resp->state    = &scan->state;
	return 0;
}

struct srv_bdev_scan *
srv_bdev_scan_free(struct srv_bdev_scan *scan)
{
	if (scan == NULL)
		return NULL;
	(void)srv_smd_free(scan->smd);
	free(scan->devices);
	free(scan->controllers);
	free(scan->smd_list);
	free(scan->list);
	free(scan);
	return NULL;
}
