/* Creates and connects the modules of the server. Only server.c sees this list. */
#pragma once

#include "server/admission/admission.h"
#include "server/backup/backup.h"
#include "server/checker/checker.h"
#include "server/ctl/ctl.h"
#include "server/daemon/server.h"
#include "server/db/db.h"
#include "server/discovery/discovery.h"
#include "server/engines/engines.h"
#include "server/eventlog/eventlog.h"
#include "server/events/events.h"
#include "server/exporter/export.h"
#include "server/group/group.h"
#include "server/health/health.h"
#include "server/host/host.h"
#include "server/availability/availability.h"
#include "server/mgmt/mgmt.h"
#include "server/operation/operation.h"
#include "server/poolhistory/poolhistory.h"
#include "server/poolquery/poolquery.h"
#include "server/poolrecords/poolrecords.h"
#include "server/pools/pools.h"
#include "server/request/names.h"
#include "server/revocation/revocation.h"

/* What the daemon has opened for the modules. All borrowed. */
struct srv_modules_opts {
	struct srv_host       *host;
	const struct srv_opts *server;
	struct stor_host      *storage;
	struct ctl_client     *client;
	struct sec_tls        *tls;
	struct rpc_io         *io;
	srv_fatal_cb           on_fatal;
	loop_fn                on_format;
	loop_fn                on_erased;
	void                  *arg;
};

struct srv_modules {
	struct srv_names      *names;
	struct srv_events     *events;
	struct srv_engines    *engines;
	struct srv_db         *database;
	struct srv_runner      runner;
	struct srv_discovery  *discovery;
	struct srv_eventlog   *eventlog;
	struct srv_revocation *revocation;
	struct srv_group      *group;
	struct srv_admission  *admission;
	struct srv_pools      *pools;
	struct srv_ctl        *ctl;
	struct srv_mgmt       *mgmt;
	struct srv_checker    *checker;
	struct srv_backup     *backup;
	struct srv_health     *health;
	struct srv_export     *exporter;

	struct srv_poolquery    *poolquery;
	struct srv_poolrecords  *poolrecords;
	struct srv_poolhistory  *poolhistory;
	struct srv_availability *availability;
};

/* m must be zeroed. Call srv_modules_detach() and srv_modules_fini() also when this fails. */
int srv_modules_init(struct srv_modules *m, const struct srv_modules_opts *o, struct fault *f);
int srv_modules_register(struct srv_modules *m, struct rpc_server *rpc, struct drpc_server *drpc);
/* Releases what the modules hold of the loop and the network. */
void srv_modules_detach(struct srv_modules *m);
/* Call it after loop_free(), which still runs callbacks that read the modules' state. */
void srv_modules_fini(struct srv_modules *m);
