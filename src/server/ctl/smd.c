/*
 * One call for each table of each engine, then one for the health of each device. `pending` counts the calls that are
 * out; the last one to end tells the caller.
 */
#include "server/ctl/smd.h"

#include <stdlib.h>
#include <string.h>

#include "common/der.h"
#include "common/log.h"
#include "common/str.h"
#include "server/ctl/ctl_private.h"
#include "server/engines/drives.h"
#include "server/events/events.h"

#define SYS_TARGET 1024 /* in device tables: the system's own stream, no target */

struct engine_call {
	struct srv_smd *q;
	unsigned        idx;
	Ctl__SmdDevice *device; /* whose health is asked; NULL: a table is */
};

struct srv_smd {
	struct srv_ctl       *s;
	struct srv_smd_req    req;
	srv_smd_cb            cb;
	void                 *arg;
	unsigned              pending;
	struct srv_smd_engine engines[HAR_INSTANCES_MAX];
};

static void
done_one(struct srv_smd *q)
{
	if (--q->pending == 0)
		q->cb(q->arg);
}

/* Keeps the first failure of an engine. what names the step. */
static void
failed(struct srv_smd *q, unsigned idx, const char *what, int err, const struct fault *f)
{
	struct fault *own = &q->engines[idx].f;

	if (own->set)
		return;
	if (f != NULL && f->set)
		*own = *f;
	else
		fault_plain(own, err, "%s",
			    err == -EPROTO ? "the engine's answer cannot be read" : strerror(-err));
	if (what != NULL)
		fault_wrap(own, "%s", what);
}

static void
failed_status(struct srv_smd *q, unsigned idx, const char *what, int32_t status)
{
	struct fault f = FAULT_INIT;
	char         text[256];

	if (!q->engines[idx].f.set)
		q->engines[idx].status = status;
	fault_plain(&f, -EIO, "%s", der_format(status, text, sizeof(text)));
	failed(q, idx, what, -EIO, &f);
}

static int
call(struct srv_smd *q, unsigned idx, enum drpc_mgmt_method method, const ProtobufCMessage *body,
     Ctl__SmdDevice *device, har_reply_cb cb)
{
	struct engine_call *c = calloc(1, sizeof(*c));
	int                 r;

	if (c == NULL)
		return -ENOMEM;
	*c = (struct engine_call){q, idx, device};
	r = har_instance_call(har_harness_get(q->s->harness, idx), method, body, q->req.deadline_ms,
			      cb, c, NULL);
	if (r < 0)
		free(c);
	else
		q->pending++;
	return r;
}

/* ---- health ---- */

static void
link_changed(struct srv_event *e, void *arg)
{
	srv_publish(arg, e);
}

static void
add_link(struct srv_ctl *s, Ctl__NvmeController *ctrlr, Ctl__BioHealthResp *health)
{
	struct hw_pci_link link;

	if (str_empty(ctrlr->pci_cfg) || hw_pci_link_parse(ctrlr->pci_cfg, &link) < 0)
		return; /* not every device is on PCIe */
	health->link_port_id   = link.port;
	health->link_max_speed = link.max_speed;
	health->link_max_width = link.max_width;
	health->link_neg_speed = link.speed;
	health->link_neg_width = link.width;
	srv_links_see(&s->links, ctrlr->pci_addr, &link, link_changed, s->events);
}

static void
health_answered(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct engine_call *c = arg;
	struct srv_smd     *q = c->q;
	Ctl__BioHealthResp *health =
	    err == 0 ? ctl__bio_health_resp__unpack(NULL, len, body) : NULL;

	if (health == NULL) {
		failed(q, c->idx, "retrieve health stats", err < 0 ? err : -EPROTO, f);
	} else if (health->status != 0) {
		failed_status(q, c->idx, "retrieve health stats", health->status);
		ctl__bio_health_resp__free_unpacked(health, NULL);
	} else {
		if (q->req.link)
			add_link(q->s, c->device->ctrlr, health);
		c->device->ctrlr->health_stats = health; /* freed with the table */
	}
	free(c);
	done_one(q);
}

static void
ask_health(struct srv_smd *q, unsigned idx, Ctl__SmdDevice *device)
{
	Ctl__BioHealthReq req   = CTL__BIO_HEALTH_REQ__INIT;
	Ctl__NvmeDevState state = device->ctrlr->dev_state;
	int               r;

	if (state != CTL__NVME_DEV_STATE__NORMAL && state != CTL__NVME_DEV_STATE__EVICTED)
		return;
	if (!str_empty(q->req.uuid) && !str_eq(q->req.uuid, device->uuid))
		return;
	req.dev_uuid  = device->uuid;
	req.meta_size = q->req.meta_size[idx];
	req.rdb_size  = q->req.rdb_size[idx];
	r             = call(q, idx, DRPC_MGMT_BIO_HEALTH, &req.base, device, health_answered);
	if (r < 0)
		failed(q, idx, "retrieve health stats", r, NULL);
}

/* ---- tables ---- */

static void
take_devices(struct srv_smd *q, unsigned idx, Ctl__SmdDevResp *resp)
{
	q->engines[idx].devices = resp;
	if (resp->status != 0)
		failed_status(q, idx, "scan smd: ListSmdDevices failed", resp->status);
	for (size_t i = 0; i < resp->n_devices; i++)
		if (resp->devices[i]->ctrlr == NULL)
			failed(q, idx, "scan smd: a device without controller", -EPROTO, NULL);
	for (size_t i = 0; !q->engines[idx].f.set && q->req.health && i < resp->n_devices; i++)
		ask_health(q, idx, resp->devices[i]);
}

static void
devices_answered(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct engine_call *c    = arg;
	struct srv_smd     *q    = c->q;
	Ctl__SmdDevResp    *resp = err == 0 ? ctl__smd_dev_resp__unpack(NULL, len, body) : NULL;

	if (resp == NULL) {
		failed(q, c->idx, "scan smd", err < 0 ? err : -EPROTO, f);
	} else {
		srv_drives_note(q->s->engines, c->idx, resp);
		take_devices(q, c->idx, resp);
	}
	free(c);
	done_one(q);
}

static int
ask_devices(struct srv_smd *q, unsigned idx)
{
	Ctl__SmdDevResp *recent = q->req.routine ? srv_drives_dup_recent(q->s->engines, idx) : NULL;

	if (recent == NULL)
		return call(q, idx, DRPC_MGMT_SMD_DEVS, NULL, NULL, devices_answered);
	take_devices(q, idx, recent);
	return 0;
}

static void
pools_answered(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct engine_call *c    = arg;
	struct srv_smd     *q    = c->q;
	Ctl__SmdPoolResp   *resp = err == 0 ? ctl__smd_pool_resp__unpack(NULL, len, body) : NULL;

	q->engines[c->idx].pools = resp;
	if (resp == NULL)
		failed(q, c->idx, NULL, err < 0 ? err : -EPROTO, f);
	else if (resp->status != 0)
		failed_status(q, c->idx, "ListPools failed", resp->status);
	free(c);
	done_one(q);
}

static void
begun(void *arg)
{
	done_one(arg);
}

int
srv_smd_start(struct srv_ctl *s, const struct srv_smd_req *req, srv_smd_cb cb, void *arg,
	      struct srv_smd **ret)
{
	struct srv_smd *q = calloc(1, sizeof(*q));
	int             r;

	if (q == NULL)
		return -ENOMEM;
	*q = (struct srv_smd){.s = s, .req = *req, .cb = cb, .arg = arg, .pending = 1};
	/* Holds the end back until all calls are out, and makes one come later when there is none. */
	r = loop_post(s->loop, begun, q);
	if (r < 0) {
		free(q);
		return r;
	}
	for (unsigned i = 0; i < har_harness_count(s->harness); i++) {
		if (!req->engines[i])
			continue;
		q->engines[i].asked = true;
		r                   = req->devices ? ask_devices(q, i) : 0;
		if (r == 0 && req->pools)
			r = call(q, i, DRPC_MGMT_SMD_POOLS, NULL, NULL, pools_answered);
		if (r < 0)
			failed(q, i, NULL, r, NULL);
	}
	*ret = q;
	return 0;
}

struct srv_smd_engine *
srv_smd_engine(struct srv_smd *q, unsigned idx)
{
	return &q->engines[idx];
}

struct srv_smd *
srv_smd_free(struct srv_smd *q)
{
	if (q == NULL)
		return NULL;
	for (size_t i = 0; i < HAR_INSTANCES_MAX; i++) {
		if (q->engines[i].devices != NULL)
			ctl__smd_dev_resp__free_unpacked(q->engines[i].devices, NULL);
		if (q->engines[i].pools != NULL)
			ctl__smd_pool_resp__free_unpacked(q->engines[i].pools, NULL);
	}
	free(q);
	return NULL;
}

unsigned
srv_smd_count_targets(const Ctl__SmdDevice *smd)
{
	unsigned n = 0;

	for (size_t k = 0; k < smd->n_tgt_ids; k++) {
		bool seen = smd->tgt_ids[k] == SYS_TARGET;

		for (size_t m = 0; m < k && !seen; m++)
			seen = smd->tgt_ids[m] == smd->tgt_ids[k];
		n += !seen;
	}
	return n;
}

int
srv_smd_fail(const struct srv_smd *q, unsigned idx, struct srv_op *op)
{
	const struct srv_smd_engine *e = &q->engines[idx];

	if (e->status != 0)
		return srv_op_fail_daos(op, e->status, NULL);
	op->fault = e->f;
	fault_wrap(&op->fault, "rank %u", har_instance_rank(har_harness_get(q->s->harness, idx)));
	return -EIO;
}
