/*
 * Requests about block devices that engines use: lists, changes of state, LEDs, drives that come and go.
 */
#include <string.h>

#include "common/der.h"
#include "common/pci.h"
#include "common/uuid.h"
#include "control/control_private.h"
#include "control/pool/pool_notes.h"
#include "control/system/unmatched.h"
#include "ctl/ctl.pb-c.h"

static int
check_uuid(const char *text, const char *what, struct daosctl_error *e)
{
	struct uuid u;

	return uuid_from_text(text ? text : "", &u) == 0
		   ? 0
		   : ctl_error_set(e, -EINVAL, "%s: \"%s\" is no UUID", what, text ? text : "");
}

int
ctl_hosts_fold(struct daosctl *c, const char *method, const ProtobufCMessage *m,
	       ctl_take_host_fn take, void *arg, struct ctl_fold *fold,
	       struct daosctl_storage_resp *ret, struct daosctl_error *e)
{
	int r = ctl_hosts_sync(c, method, &ctl__ctl_svc__descriptor, m, NULL, 0, take, arg, e);

	if (r != 0)
		return r;
	r = ctl_fold_finish(fold, ret);
	return r == 0 ? 0 : ctl_error_set(e, r, "unable to read the answers to %s", method);
}

/* ---- query ---- */

struct query {
	struct ctl_fold *fold;
	bool             evicted_only;
	bool             any_rank;
};

static void
take_device(struct ctl_arena *a, uint32_t rank, const Ctl__SmdDevice *m,
	    struct daosctl_smd_device *ret)
{
	struct daosctl_nvme_device *ctrlr = m->ctrlr ? ctl_arena_alloc(a, 1, sizeof(*ctrlr)) : NULL;

	ctl_take_smd_device(a, m, ret);
	ret->rank = rank;
	if (ctrlr != NULL)
		ctl_take_nvme_device(a, m->ctrlr, ctrlr);
	ret->ctrlr = ctrlr;
}

static int
by_uuid(const void *a, const void *b)
{
	const struct daosctl_smd_pool *x = a, *y = b;
	int                            d = strcmp(x->uuid, y->uuid);

	return d != 0 ? d : (x->rank > y->rank) - (x->rank < y->rank);
}

static void
take_pool(struct ctl_arena *a, uint32_t rank, const Ctl__SmdQueryResp__Pool *m,
	  struct daosctl_smd_pool *ret)
{
	int32_t  *targets = ctl_arena_alloc(a, m->n_tgt_ids, sizeof(*targets));
	uint64_t *blobs   = ctl_arena_alloc(a, m->n_blobs, sizeof(*blobs));

	if (targets != NULL)
		memcpy(targets, m->tgt_ids, m->n_tgt_ids * sizeof(*targets));
	if (blobs != NULL)
		memcpy(blobs, m->blobs, m->n_blobs * sizeof(*blobs));
	*ret = (struct daosctl_smd_pool){
	    .uuid      = ctl_arena_text(a, m->uuid),
	    .rank      = rank,
	    .targets   = targets,
	    .n_targets = targets ? m->n_tgt_ids : 0,
	    .blobs     = blobs,
	    .n_blobs   = blobs ? m->n_blobs : 0,
	};
}

static void
take_query(const char *host, const struct rpc_status *status, const ProtobufCMessage *message,
	   void *arg)
{
	const Ctl__SmdQueryResp   *m = (const Ctl__SmdQueryResp *)message;
	struct query              *q = arg;
	struct ctl_arena          *a = ctl_fold_memory(q->fold);
	struct daosctl_smd_info   *info;
	struct daosctl_smd_device *devices;
	struct daosctl_smd_pool   *pools;
	size_t                     n_devices = 0, n_pools = 0;

	if (status->code != RPC_OK) {
		ctl_fold_status(q->fold, host, status);
		return;
	}
	q->any_rank = q->any_rank || m->n_ranks > 0;
	for (size_t i = 0; i < m->n_ranks; i++) {
		n_devices += m->ranks[i]->n_devices;
		n_pools += m->ranks[i]->n_pools;
	}
	info    = ctl_arena_alloc(a, 1, sizeof(*info));
	devices = ctl_arena_alloc(a, n_devices, sizeof(*devices));
	pools   = ctl_arena_alloc(a, n_pools, sizeof(*pools));
	if (ctl_arena_error(a) != 0 || info == NULL)
		return; /* the end of the request tells */
	*info = (struct daosctl_smd_info){.devices = devices, .pools = pools, .is_query = true};
	for (size_t i = 0; i < m->n_ranks; i++) {
		const Ctl__SmdQueryResp__RankResp *r = m->ranks[i];

		for (size_t k = 0; k < r->n_devices; k++)
			if (!q->evicted_only ||
			    (r->devices[k]->ctrlr != NULL &&
			     r->devices[k]->ctrlr->dev_state == CTL__NVME_DEV_STATE__EVICTED))
				take_device(a, r->rank, r->devices[k], &devices[info->n_devices++]);
		for (size_t k = 0; k < r->n_pools; k++)
			take_pool(a, r->rank, r->pools[k], &pools[info->n_pools++]);
	}
	if (info->n_pools > 1)
		qsort(pools, info->n_pools, sizeof(*pools), by_uuid);
	ctl_fold_storage(q->fold, host, &(struct daosctl_storage){.smd = info});
}

int
ctl_smd_query(struct daosctl *c, const struct daosctl_smd_query_req *req,
	      struct daosctl_storage_resp *ret, bool *ret_any_rank, struct daosctl_error *e)
{
	Ctl__SmdQueryReq m = CTL__SMD_QUERY_REQ__INIT;
	struct query     q = {.evicted_only = req->evicted_only};
	int              r = str_empty(req->uuid) ? 0 : check_uuid(req->uuid, "invalid UUID", e);

	if (r != 0)
		return r;
	r = ctl_fold_new(&q.fold);
	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	m.omit_devices       = !req->devices;
	m.omit_pools         = !req->pools;
	m.include_bio_health = req->health;
	m.uuid               = ctl_readonly(req->uuid);
	m.rank               = req->rank;
	r = ctl_hosts_fold(c, "SmdQuery", &m.base, take_query, &q, q.fold, ret, e);
	if (r == 0)
		*ret_any_rank = q.any_rank;
	(void)ctl_fold_free(q.fold);
	return r;
}

int
daosctl_smd_query(struct daosctl *c, const struct daosctl_smd_query_req *req,
		  struct daosctl_storage_resp *ret, struct daosctl_error *e)
{
	bool any_rank;

	return ctl_smd_query(c, req, ret, &any_rank, e);
}

/* ---- manage ---- */

/* `rank 0: 0000:81:00.0 DER_NOSYS(-1010): …` of every device that failed. */
static void
add_failure(struct strbuf *out, uint32_t rank, const Ctl__SmdManageResp__Result *res)
{
	char        text[256];
	const char *id = "";

	if (res->device != NULL)
		id = !str_empty(res->device->uuid) || res->device->ctrlr == NULL
			 ? res->device->uuid
			 : res->device->ctrlr->pci_addr;
	strbuf_addf(out, "%srank %u: %s%s%s", out->len > 0 ? ", " : "", rank, id,
		    res->device != NULL ? " " : "", der_format(res->status, text, sizeof(text)));
}

struct manage {
	const struct daosctl *c;
	struct ctl_fold      *fold;
};

static void
take_manage(const char *host, const struct rpc_status *status, const ProtobufCMessage *message,
	    void *arg)
{
	const Ctl__SmdManageResp            *m      = (const Ctl__SmdManageResp *)message;
	const struct manage                 *x      = arg;
	struct ctl_fold                     *fold   = x->fold;
	struct ctl_arena                    *a      = ctl_fold_memory(fold);
	_cleanup_(strbuf_fini) struct strbuf errors = STRBUF_INIT;
	struct daosctl_smd_device           *devices;
	struct daosctl_smd_info             *info;
	size_t                               n = 0, used = 0;

	if (status->code != RPC_OK) {
		ctl_fold_status(fold, host, status);
		return;
	}
	ctl_report_pool_warnings(x->c, message);
	for (size_t i = 0; i < m->n_ranks; i++)
		n += m->ranks[i]->n_results;
	info    = ctl_arena_alloc(a, 1, sizeof(*info));
	devices = ctl_arena_alloc(a, n, sizeof(*devices));
	if (ctl_arena_error(a) != 0 || info == NULL)
		return; /* as above */
	for (size_t i = 0; i < m->n_ranks; i++)
		for (size_t k = 0; k < m->ranks[i]->n_results; k++) {
			const Ctl__SmdManageResp__Result *res = m->ranks[i]->results[k];

			if (res->status != 0)
				add_failure(&errors, m->ranks[i]->rank, res);
			if (res->device != NULL)
				take_device(a, m->ranks[i]->rank, res->device, &devices[used++]);
		}
	if (errors.len > 0)
		ctl_fold_error(fold, host, strbuf_str(&errors), strbuf_str(&errors));
	*info = (struct daosctl_smd_info){.devices = devices, .n_devices = used};
	ctl_fold_storage(fold, host, &(struct daosctl_storage){.smd = used > 0 ? info : NULL});
}

/* What only goes to one host must name one. */
static int
check_single(struct daosctl *c, const char *what, struct daosctl_error *e)
{
	return daosctl_host_count(c) <= 1
		   ? 0
		   : ctl_error_set(e, -EINVAL, "cannot perform %s operation on > 1 host", what);
}

int
daosctl_smd_manage(struct daosctl *c, const struct daosctl_smd_manage_req *req,
		   struct daosctl_storage_resp *ret, struct daosctl_error *e)
{
	Ctl__SmdManageReq  m       = CTL__SMD_MANAGE_REQ__INIT;
	Ctl__SetFaultyReq  faulty  = CTL__SET_FAULTY_REQ__INIT;
	Ctl__DevReplaceReq replace = CTL__DEV_REPLACE_REQ__INIT;
	Ctl__LedManageReq  led     = CTL__LED_MANAGE_REQ__INIT;
	struct ctl_fold   *fold    = NULL;
	int                r       = 0;

	switch (req->op) {
	case DAOSCTL_SMD_SET_FAULTY:
		r           = check_uuid(req->ids, "bad device UUID to set-faulty", e);
		faulty.uuid = ctl_readonly(req->ids);
		m.op_case   = CTL__SMD_MANAGE_REQ__OP_FAULTY;
		m.faulty    = &faulty;
		break;
	case DAOSCTL_SMD_REPLACE:
		r = check_uuid(req->ids, "bad old device UUID for replacement", e);
		if (r == 0)
			r = check_uuid(req->new_uuid, "bad new device UUID for replacement", e);
		replace.old_dev_uuid = ctl_readonly(req->ids);
		replace.new_dev_uuid = ctl_readonly(req->new_uuid);
		m.op_case            = CTL__SMD_MANAGE_REQ__OP_REPLACE;
		m.replace            = &replace;
		break;
	default:
		led.ids        = ctl_readonly(req->ids);
		led.led_action = req->op == DAOSCTL_SMD_LED_CHECK   ? CTL__LED_ACTION__GET
				 : req->op == DAOSCTL_SMD_LED_BLINK ? CTL__LED_ACTION__SET
								    : CTL__LED_ACTION__RESET;
		if (req->op == DAOSCTL_SMD_LED_BLINK) {
			led.led_state         = CTL__LED_STATE__QUICK_BLINK;
			led.led_duration_mins = req->minutes;
		}
		m.op_case = CTL__SMD_MANAGE_REQ__OP_LED;
		m.led     = &led;
	}
	if (r == 0 && m.op_case != CTL__SMD_MANAGE_REQ__OP_LED)
		r = check_single(c, req->op == DAOSCTL_SMD_REPLACE ? "dev-replace" : "set-faulty",
				 e);
	if (r != 0)
		return r;
	r = ctl_fold_new(&fold);
	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	r = ctl_hosts_fold(c, "SmdManage", &m.base, take_manage, &(struct manage){c, fold}, fold,
			   ret, e);
	(void)ctl_fold_free(fold);
	return r;
}

/* ---- drives that come ---- */

static void
take_state(struct ctl_fold *fold, const char *host, const struct rpc_status *status,
	   const Ctl__ResponseState *state)
{
	if (status->code != RPC_OK)
		ctl_fold_status(fold, host, status);
	else if (ctl_part_is_good(fold, host, state))
		ctl_fold_storage(fold, host, &(struct daosctl_storage){0});
}

static void
take_rebind(const char *host, const struct rpc_status *status, const ProtobufCMessage *m, void *arg)
{
	take_state(arg, host, status, m ? ((const Ctl__NvmeRebindResp *)m)->state : NULL);
}

static void
take_add(const char *host, const struct rpc_status *status, const ProtobufCMessage *m, void *arg)
{
	take_state(arg, host, status, m ? ((const Ctl__NvmeAddDeviceResp *)m)->state : NULL);
}

static int
drive_request(struct daosctl *c, const char *method, const char *pci_addr,
	      const ProtobufCMessage *m, ctl_take_host_fn take, struct daosctl_storage_resp *ret,
	      struct daosctl_error *e)
{
	struct ctl_fold *fold = NULL;
	struct pci_addr  addr;
	struct fault     f = FAULT_INIT;
	int              r = pci_addr_parse(pci_addr, &addr, &f);

	if (r != 0) {
		fault_wrap(&f, "invalid PCI address in request");
		ctl_error_from_fault(e, &f);
		return r;
	}
	r = ctl_fold_new(&fold);
	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	r = ctl_hosts_fold(c, method, m, take, fold, fold, ret, e);
	(void)ctl_fold_free(fold);
	return r;
}

int
daosctl_nvme_rebind(struct daosctl *c, const char *pci_addr, struct daosctl_storage_resp *ret,
		    struct daosctl_error *e)
{
	Ctl__NvmeRebindReq m = CTL__NVME_REBIND_REQ__INIT;

	m.pci_addr = ctl_readonly(pci_addr);
	return drive_request(c, "StorageNvmeRebind", pci_addr, &m.base, take_rebind, ret, e);
}

int
daosctl_nvme_add(struct daosctl *c, const struct daosctl_nvme_add_req *req,
		 struct daosctl_storage_resp *ret, struct daosctl_error *e)
{
	Ctl__NvmeAddDeviceReq m = CTL__NVME_ADD_DEVICE_REQ__INIT;

	m.pci_addr           = ctl_readonly(req->pci_addr);
	m.engine_index       = req->engine;
	m.storage_tier_index = req->tier;
	return drive_request(c, "StorageNvmeAddDevice", req->pci_addr, &m.base, take_add, ret, e);
}
