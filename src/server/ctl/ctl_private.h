/* State of the ctl module. */
#pragma once

#include "harness/harness.h"
#include "server/ctl/ctl.h"
#include "server/ctl/link_watch.h"
#include "server/host/host.h"
#include "server/operation/operation.h"
#include "server/request/call.h"
#include "storage/storage.h"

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
	srv_fatal_cb             on_fatal;
	loop_fn                  on_format;
	void                    *arg;

	struct srv_boot        boot;
	struct srv_ctl_waiter *waiters; /* the oldest first */
	struct har_watch      *engine_watch;
	struct srv_links       links; /* of the drives, as last seen */
	struct {
		loop_fn        job;
		struct srv_op *op;
	} probe; /* while boot.has_probe */
};

/* ---- startup.c ---- */
int  srv_startup_init(struct srv_ctl *s, bool auto_format);
void srv_startup_fini(struct srv_ctl *s);
/* Sends an event to the state machine, and carries out its action. */
void srv_startup_send(struct srv_ctl *s, enum srv_boot_event event);
/* Sends SRV_BOOT_AUTO_FORMAT_FAILED, which may stop the server with this error. */
void                  srv_startup_fail(struct srv_ctl *s, int err, const struct fault *f);
enum srv_boot_verdict srv_startup_admit(const struct srv_ctl *s, enum srv_boot_request request);
/* Ends a wait of srv_ctl_await() without resuming its operation. */
void srv_startup_cancel_wait(struct srv_ctl *s, struct srv_ctl_waiter *w);

#define SRV_TEXT_ERASING  "the system is being erased"
#define SRV_TEXT_STOPPING "nothing was changed: the server is stopping"

/* Formats what needs it, without a caller, and reports its end to the state machine. */
void srv_auto_format(struct srv_ctl *s);

/* Answers a HostStatus that asks for the space. */
void srv_host_status_with_space(struct srv_ctl *s, struct rpc_call *call);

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
void srv_stop_ranks_plan(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_storage_format(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_nvme_add_device(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_nvme_rebind(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_storage_scan(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_host_status(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_storage_format_plan(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
