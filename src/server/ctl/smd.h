/*
 * What engines know of their block devices: device tables, health, pools with data on them. One request to several
 * engines; the answers are kept as they came until it is freed, so that responses can borrow from them.
 */
#pragma once

#include "ctl/smd.pb-c.h"
#include "harness/harness.h"

struct srv_ctl;
struct srv_op;
struct srv_smd;

struct srv_smd_req {
	bool        engines[HAR_INSTANCES_MAX]; /* which to ask; they should be ready */
	bool        devices, pools;
	bool        routine; /* a recent table of devices is enough */
	bool        health;  /* of each device that can tell (states NORMAL and EVICTED) */
	const char *uuid;    /* health of this device only; borrowed; NULL: of all */
	bool        link;    /* with the figures of the PCIe link */
	uint64_t meta_size[HAR_INSTANCES_MAX]; /* goes with the question for health, per engine */
	uint64_t rdb_size[HAR_INSTANCES_MAX];
	uint64_t deadline_ms; /* for each call to an engine */
};

/* The answer of one engine. */
struct srv_smd_engine {
	bool              asked;
	struct fault      f;       /* set: it failed */
	int32_t           status;  /* the DAOS error it answered then, or 0 */
	Ctl__SmdDevResp  *devices; /* health figures hang on each device's controller */
	Ctl__SmdPoolResp *pools;
};

typedef void (*srv_smd_cb)(void *arg);

/* cb runs later, once; 0 or -ENOMEM. */
int srv_smd_start(struct srv_ctl *s, const struct srv_smd_req *req, srv_smd_cb cb, void *arg,
		  struct srv_smd **ret);
/* After cb. Borrowed; what it points to may be moved out by setting it NULL. */
struct srv_smd_engine *srv_smd_engine(struct srv_smd *q, unsigned idx);
struct srv_smd        *srv_smd_free(struct srv_smd *q);
/* Distinct targets of a device, the system's own stream left out. */
unsigned srv_smd_count_targets(const Ctl__SmdDevice *smd);
/* Fails a step because that engine has failed: with its DAOS error, or else with its fault. */
int srv_smd_fail(const struct srv_smd *q, unsigned idx, struct srv_op *op);

/*
 * The engines a request about block devices goes to: ready ones, only that of `rank` unless it is DAOS_RANK_NIL. Fault
 * 610 before the engines are started, 611 when none is ready.
 */
int srv_smd_ready_engines(struct srv_ctl *s, uint32_t rank, bool engines[HAR_INSTANCES_MAX],
			  struct fault *f);
