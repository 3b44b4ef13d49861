/* State of the ctl module. */
#pragma once

#include "harness/harness.h"
#include "server/ctl/ctl.h"
#include "server/ctl/link_watch.h"
#include "server/host/host.h"
#include "server/operation/operation.h"
#include "server/request/call.h"
#include "storage/storage.h"

/* What the first start of the engines waits for. */
enum srv_startup {
	SRV_STARTUP_IDLE,
	SRV_STARTUP_PREPARING, /* the helper is at the drives, so a format waits too */
	SRV_STARTUP_FORMATTING,
};

struct srv_ctl {
	/* Borrowed. */
	struct loop             *loop;
	const struct cfg_server *cfg;
	const struct srv_host   *host;
	struct stor_host        *storage;
	struct ctl_client       *client;
	struct srv_events       *events;
	struct srv_engines      *engines;
	struct har_harness      *harness;
	struct srv_db           *database;
	struct srv_runner       *runner;
	bool                     auto_format;
	srv_fatal_cb             on_fatal;
	loop_fn                  on_format;
	void                    *arg;

	enum srv_startup   startup;
	struct srv_format *format;           /* the running one, or NULL */
	VEC(struct srv_inquiry *) inquiries; /* of release.c */
	struct srv_links links;              /* of the drives, as last seen */
};

/* Formats what needs it, without a caller (--auto-format); then starts the engines. */
void srv_auto_format(struct srv_ctl *s);
/* Whether the running format is that one. */
bool srv_auto_format_is_running(const struct srv_ctl *s);
/* The first start of the engines: now, or when the format that is under way has ended. */
void srv_start_after_format(struct srv_ctl *s);
/* Continues a format that has waited for the preparation of the drives. */
void srv_format_continue(struct srv_ctl *s);
/* Continues a first start that has waited for a format. */
void srv_startup_continue(struct srv_ctl *s);

/* ---- handlers ---- */
void srv_collect_log(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_firmware_query(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_firmware_update(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_network_scan(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_prep_shutdown_ranks(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_reset_format_ranks(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_set_engine_log_masks(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_smd_manage(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_smd_query(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_start_ranks(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_stop_ranks(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_storage_format(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_nvme_add_device(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_nvme_rebind(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_storage_scan(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_host_status(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_storage_format_plan(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
