/*
 * Storage format: first whether the system runs, then the request to all hosts.
 */
#include "control/storage/format.h"

#include <daos_control/health.h>
#include <daos_control/system.h>

#include "common/advice.h"
#include "common/release.h"
#include "control/control_private.h"
#include "control/monitor.h"
#include "control/one_system.h"
#include "control/server_version.h"
#include "ctl/ctl.pb-c.h"
#include "health/health.pb-c.h"
#include "mgmt/mgmt.pb-c.h"
#include "mgmt/system.pb-c.h"
#include "replicas/replicas.pb-c.h"

#define RESULT_GOOD   "CTL_SUCCESS"
#define STOP_COMMAND  CMD_HARM(STOP_RANKS, "dmg system stop")
#define ERASE_COMMAND CMD_HARM(ERASE_SYSTEM, "dmg system erase")
#define WAITS_FOR_REPLICAS                                                                         \
	"the format has not ended; large drives take about 15 s (for each tier with upstream's "   \
	"helper), and if a device is not blank, its host waits until the replicas run"
#define WAITS_FOR_POOLS                                                                            \
	"the format has not ended; the host waits up to two minutes until the pools have dropped " \
	"the rank, and large drives take about 15 s"

/* Without a quorum, a stop and an erase cannot work. */
static void
advise_quorum(bool reformat, struct fault *f)
{
	fault_advise(
	    f, ADVICE(START_SERVER, .hosts = "?"),
	    "the system is formatted, but its management service has no quorum. " MARK_FIX
	    "On each replica that is down, start the server: " CMD("systemctl start daos_server"));
	if (reformat)
		fault_advise(
		    f, ADVICE(INSPECT),
		    "To start over with a blank system, which loses all pools, see " CMD_NAME(
			"dmg system health --verbose"));
}

/* The step `first` has the text "subject why". Only who gave --force is told how to destroy. */
static int
refuse_running(struct daosctl *c, bool reformat, const char *subject, struct advice_step first,
	       const char *why, struct daosctl_error *e)
{
	struct ctl_diagnosis diagnosis;
	struct fault         f = FAULT_INIT;
	int                  r = fault_set(&f, FAULT_CLIENT_FORMAT_RUNNING_SYSTEM,
					   "storage format invoked on a running system");

	if (ctl_daos26_refuse_change(c, e) < 0)
		return -EREMOTEIO;
	ctl_diagnose_service(c, NULL, CTL_NEED_LEADER, &diagnosis);
	if (diagnosis.outlook == CTL_OUTLOOK_NO_QUORUM) {
		advise_quorum(reformat, &f);
		ctl_error_from_fault(e, &f);
		return r;
	}
	fault_advise(&f, first, "%.64s %s", subject, why);
	if (reformat && first.action == ADVICE_FORMAT_HOSTS)
		fault_advise(&f, ADVICE(FORCE_FORMAT_HOSTS, .hosts = "?"),
			     "To wipe one host with its pool data, run " CMD_HARM(
				 FORCE_FORMAT_HOSTS, "dmg storage format --force -l HOST"));
	if (reformat)
		fault_advise(&f, ADVICE(ERASE_SYSTEM),
			     "For a blank system, which loses all pools, run " STOP_COMMAND
			     " and " ERASE_COMMAND ", then retry the format operation");
	else
		fault_advise(&f, ADVICE(INSPECT),
			     "To start again without the data, see \"Erase a system\" in "
			     "docs/operations.md");
	ctl_error_from_fault(e, &f);
	return r;
}

/* Whether the outcome of a SystemQuery allows a format. */
static bool
shows_no_system(const struct rpc_status *s)
{
	enum ctl_weight weight = ctl_status_weight(s);

	/* A name that does not resolve, a network without a route and a dropped connection say
	 * nothing about the system, which may well be running. */
	if (weight <= CTL_WEIGHT_SLOW)
		return ctl_status_is_retryable_connection(s) &&
		       s->fault.code != FAULT_CLIENT_CONNECTION_CLOSED;
	return weight < CTL_WEIGHT_REFUSED;
}

struct system_probe {
	bool running;
	bool elsewhere; /* the hosts that were asked first are no replicas, and named others */
};

/* Asks whether a system runs: these hosts, or without any, those of the context. */
static int
probe_system(struct daosctl *c, const char *const *hosts, size_t n, struct system_probe *probe,
	     struct daosctl_error *e)
{
	Mgmt__SystemQueryReq m       = MGMT__SYSTEM_QUERY_REQ__INIT;
	struct rpc_status    outcome = RPC_STATUS_INIT;
	int                  r;

	m.state_mask = DAOSCTL_STATE_ALL;
	r            = ctl_ms_sync(c,
				   &(struct ctl_sync_opts){
				       .method     = "SystemQuery",
				       .req        = &m.base,
				       .hosts      = hosts,
				       .n_hosts    = n,
				       .retry      = CTL_RETRY_NOT_UNAVAILABLE,
				       .ret_status = &outcome,
                        },
				   e);
	if (r == 0) {
		probe->running = true;
	} else if (outcome.code != RPC_OK && n == 0 && outcome.n_replicas > 0) {
		probe->elsewhere = outcome.detail == RPC_DETAIL_NOT_REPLICA;
		r = probe_system(c, (const char *const *)outcome.replicas, outcome.n_replicas,
				 probe, e);
	} else if (shows_no_system(&outcome)) {
		r = 0;
	}
	rpc_status_fini(&outcome);
	return r;
}

/* The check of explicitly named hosts, which are all asked at once. */
struct host_check {
	struct daosctl  *c;
	bool             reformat, replace;
	bool             is_upstream; /* the only host of a forced format runs upstream's server */
	const char      *replica;     /* the first named host that serves a running system */
	struct ctl_fold *fold;
	const char     **passed; /* NULL: the hosts were not checked one by one */
	size_t           n_passed;
	int              r;
	struct daosctl_error *e;
};

static void
take_check(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	   void *arg)
{
	struct host_check *check    = arg;
	bool               answered = ctl_status_weight(status) > CTL_WEIGHT_SLOW;
	bool               bad_address =
	    ctl_status_is_connection(status) && !ctl_status_is_retryable_connection(status);

	if (check->r != 0 || check->replica != NULL)
		return;
	if (status->code == RPC_OK) {
		check->replica = ctl_arena_text(ctl_fold_memory(check->fold), host);
	} else if (!shows_no_system(status) && (answered || bad_address || check->reformat)) {
		check->r = -EREMOTEIO;
		ctl_error_from_ms(check->e, status, &(struct ctl_sync_opts){0});
	} else if (answered) {
		check->passed[check->n_passed++] =
		    ctl_arena_text(ctl_fold_memory(check->fold), host);
	} else { /* it is left out, and does not hold up the others a second time */
		ctl_fold_status(check->fold, host, status);
	}
}

/* A running replica may have an engine that is new, or whose join was refused after its format. */
static void
allow_rankless_engine(const char *host, const struct rpc_status *status,
		      const ProtobufCMessage *resp, void *arg)
{
	const Health__HostStatusResp *m     = (const Health__HostStatusResp *)resp;
	struct host_check            *check = arg;

	for (size_t i = 0; m != NULL && i < m->n_engines; i++) {
		bool waits = m->engines[i]->state == HEALTH__ENGINE__STATE__UNFORMATTED ||
			     m->engines[i]->state == HEALTH__ENGINE__STATE__FAILED;

		if (m->engines[i]->rank != DAOSCTL_RANK_NIL || (!check->replace && !waits))
			continue;
		check->passed[check->n_passed++] =
		    ctl_arena_text(ctl_fold_memory(check->fold), host);
		check->replica = NULL;
		return;
	}
}

static int
refuse_replica(const struct host_check *check)
{
	struct advice_step step = ADVICE(FORMAT_HOSTS, .hosts = "?");
	const char        *why =
	    "is a running replica, and none of its engines awaits a format. " MARK_FIX "To add a "
	    "host, name that one instead";

	if (daosctl_host_count(check->c) > 1) {
		why = "is a running replica, which must be named alone. " MARK_FIX
		      "To add hosts, name only the new ones";
	} else if (check->is_upstream) {
		step = ADVICE(INSPECT);
		why  = "is a running replica, and upstream's server does not save the database "
		       "first. " MARK_FIX "To wipe it alone, first move to this project's server "
		       "(docs/migration.md)";
	} else if (check->reformat) {
		step = ADVICE(INSPECT);
		why  = "is a running replica, and has not confirmed that it saves the database "
		       "first. " MARK_FIX "If its release is older than " RELEASE_PREVIOUS
		      ", " RELEASE_UPGRADE_STOPPED;
	} else if (check->replace) {
		step = ADVICE(REPLACE_RANKS, .hosts = "?");
		why  = "is a running replica whose engines all have their ranks. " MARK_FIX
		      "With --replace, name a "
		      "host with an engine that has lost its rank";
	}
	return refuse_running(check->c, check->reformat, check->replica, step, why, check->e);
}

static int
check_named_hosts(struct daosctl *c, struct host_check *check)
{
	Mgmt__SystemQueryReq m = MGMT__SYSTEM_QUERY_REQ__INIT;
	int                  r = daosctl_load_hosts(c, check->e);

	if (r != 0)
		return r;
	check->passed = ctl_arena_alloc(ctl_fold_memory(check->fold), daosctl_host_count(c),
					sizeof(*check->passed));
	if (check->passed == NULL)
		return ctl_error_set(check->e, -ENOMEM, "out of memory");
	m.sys        = ctl_readonly(ctl_client_sys(c->client));
	m.state_mask = DAOSCTL_STATE_ALL;
	r = ctl_hosts_sync(c, "SystemQuery", &mgmt__mgmt_svc__descriptor, &m.base, NULL, 0,
			   take_check, check, check->e);
	if (r == 0 && check->replica != NULL && !check->reformat && daosctl_host_count(c) == 1) {
		Health__HostStatusReq req = HEALTH__HOST_STATUS_REQ__INIT;

		(void)ctl_hosts_sync(c, "HostStatus", &health__health_svc__descriptor, &req.base,
				     NULL, 0, allow_rankless_engine, check,
				     NULL); /* the refusal stays */
	}
	if (r == 0 && check->replica != NULL)
		return refuse_replica(check);
	return r != 0 ? r : check->r;
}

struct survival {
	bool survives, is_upstream;
};

/* Servers up to release 0.4 do not save the database, so another replica must have it. */
static void
take_survival(const char *host, const struct rpc_status *status, const ProtobufCMessage *resp,
	      void *arg)
{
	const Replicas__ReplicaStatusResp *m = (const Replicas__ReplicaStatusResp *)resp;

	*(struct survival *)arg = (struct survival){
	    .survives    = status->code == RPC_OK && (m->has_no_followers || m->n_group > 1),
	    .is_upstream = status->code == RPC_UNIMPLEMENTED};
}

/* Whether the database survives a forced format of the only host of the context. */
static bool
database_survives(struct daosctl *c, struct host_check *check)
{
	Replicas__ReplicaStatusReq req      = REPLICAS__REPLICA_STATUS_REQ__INIT;
	struct survival            survival = {0};

	req.sys     = ctl_readonly(ctl_client_sys(c->client));
	req.routine = true;
	(void)ctl_hosts_sync(c, "ReplicaStatus", &replicas__replica_svc__descriptor, &req.base,
			     NULL, 0, take_survival, &survival,
			     NULL); /* the next check reports a failure */
	check->is_upstream = survival.is_upstream;
	return survival.survives;
}

/*
 * Refuses to format a running system, or two systems by force; each host decides all else. Hosts that are
 * no replicas may be added to a running system. A forced format would destroy its ranks, so it needs hosts
 * that were named explicitly, and a replica must be named alone.
 */
static int
check_format(struct daosctl *c, bool named, struct host_check *check)
{
	struct system_probe  probe = {0};
	struct rpc_system_id id;
	int                  r = check->reformat ? ctl_check_one_system(c, &id, check->e) : 0;

	if (c->format_has_engine)
		return r; /* its host asks the leader */
	if (r == 0 && !named)
		r = probe_system(c, NULL, 0, &probe, check->e);
	c->format_adds_hosts = probe.running;
	if (probe.running && (check->reformat || !probe.elsewhere))
		return refuse_running(c, check->reformat, "the configured host list",
				      ADVICE(FORMAT_HOSTS, .hosts = "?"),
				      "is of a system that is formatted already. " MARK_FIX
				      "To add hosts, "
				      "name only those: " CMD("dmg storage format -l HOST"),
				      check->e);
	if (r != 0 || (!named && !probe.running))
		return r;
	if (check->reformat && daosctl_host_count(c) == 1 &&
	    (c->discards_database || database_survives(c, check)))
		return 0;
	return check_named_hosts(c, check);
}

void
daosctl_set_discard_database(struct daosctl *c, bool discard)
{
	c->discards_database = discard;
}

void
ctl_format_want_new_ranks(struct daosctl *c, bool is_wanted)
{
	c->wants_new_ranks = is_wanted;
}

int
ctl_format_check(struct daosctl *c, const struct daosctl_storage_format_req *req,
		 struct daosctl_error *e)
{
	struct host_check check = {
	    .c = c, .reformat = req->reformat, .replace = req->replace, .e = e};
	int r = ctl_fold_new(&check.fold);

	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	r = check_format(c, req->check_hosts, &check);
	(void)ctl_fold_free(check.fold);
	return r;
}

int
ctl_format_await_earlier(struct daosctl *c, const struct daosctl_storage_format_req *req,
			 struct daosctl_error *e)
{
	size_t                                        n     = daosctl_host_count(c);
	_cleanup_(freep) struct daosctl_host_storage *hosts = calloc(n + 1, sizeof(*hosts));

	if (hosts == NULL)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	/* The number of engines counts only for upstream's server, which does not report it. */
	for (size_t i = 0; i < n; i++)
		hosts[i] = (struct daosctl_host_storage){.hosts   = ctl_client_host(c->client, i),
							 .n_hosts = 1,
							 .storage.n_scm_mounts = 1};
	return daosctl_storage_format_wait(
	    c, req, &(struct daosctl_storage_resp){.hosts = hosts, .n_hosts = n}, e);
}

/* ---- results ---- */

static void
add_failure(struct ctl_fold *fold, const char *host, const Ctl__ResponseState *state)
{
	const ProtobufCEnumValue *v =
	    protobuf_c_enum_descriptor_get_value(&ctl__response_status__descriptor, state->status);
	_cleanup_(freep) char *text = NULL;

	if (!str_empty(state->error)) {
		ctl_fold_error(fold, host, state->error, state->error);
		return;
	}
	text = str_format("%s: %s", v ? v->name : "unknown status",
			  str_empty(state->info) ? "unknown error" : state->info);
	ctl_fold_error(fold, host, text ? text : "unknown error", text ? text : "unknown error");
}

static bool
has_failed(const Ctl__ResponseState *state)
{
	return state != NULL && state->status != CTL__RESPONSE_STATUS__CTL_SUCCESS;
}

static const char *
result_text(struct ctl_arena *a, const Ctl__ResponseState *state)
{
	return state == NULL || str_empty(state->info) ? RESULT_GOOD
						       : ctl_arena_text(a, state->info);
}

/* The error text of a successful result is a warning. */
static void
report_warning(const struct daosctl *c, const char *host, const Ctl__ResponseState *state)
{
	_cleanup_(freep) char *text = NULL;

	if (c->pool_warning == NULL || state == NULL || str_empty(state->error))
		return;
	text = str_format("%s: %s", host, state->error);
	c->pool_warning(text != NULL ? text : state->error, c->pool_warning_arg);
}

static void
take_format(const char *host, const struct rpc_status *status, const ProtobufCMessage *message,
	    void *arg)
{
	const Ctl__StorageFormatResp *m     = (const Ctl__StorageFormatResp *)message;
	const struct host_check      *check = arg;
	struct ctl_fold              *fold  = check->fold;
	struct ctl_arena             *a     = ctl_fold_memory(fold);
	struct daosctl_storage        s     = {0};
	struct daosctl_nvme_device   *nvme;
	struct daosctl_smd_device    *smd;
	struct daosctl_scm_mount     *scm;

	if (status->code != RPC_OK) {
		ctl_fold_status(fold, host, status);
		return;
	}
	nvme = ctl_arena_alloc(a, m->n_crets, sizeof(*nvme));
	smd  = ctl_arena_alloc(a, m->n_crets, sizeof(*smd));
	scm  = ctl_arena_alloc(a, m->n_mrets, sizeof(*scm));
	for (size_t i = 0; nvme != NULL && smd != NULL && i < m->n_crets; i++) {
		const Ctl__NvmeControllerResult *x = m->crets[i];

		if (has_failed(x->state)) {
			add_failure(fold, host, x->state);
			continue;
		}
		if (str_empty(x->pci_addr)) /* nothing was formatted */
			continue;
		smd[i] = (struct daosctl_smd_device){.uuid = "", .roles = x->role_bits};
		nvme[s.n_nvme_devices++] = (struct daosctl_nvme_device){
		    .info          = result_text(a, x->state),
		    .model         = "",
		    .serial        = "",
		    .pci_addr      = ctl_arena_text(a, x->pci_addr),
		    .fw_rev        = "",
		    .vendor_id     = "",
		    .pci_type      = "",
		    .smd_devices   = &smd[i],
		    .n_smd_devices = 1,
		    .dev_state     = "UNKNOWN",
		    .led_state     = "NA",
		};
	}
	for (size_t i = 0; scm != NULL && i < m->n_mrets; i++) {
		const Ctl__ScmMountResult *x = m->mrets[i];

		if (has_failed(x->state)) {
			add_failure(fold, host, x->state);
			continue;
		}
		report_warning(check->c, host, x->state);
		scm[s.n_scm_mounts++] =
		    (struct daosctl_scm_mount){.path      = ctl_arena_text(a, x->mntpoint),
					       .scm_class = "",
					       .info      = result_text(a, x->state)};
	}
	s.nvme_devices = nvme;
	s.scm_mounts   = scm;
	ctl_fold_storage(fold, host, &s);
}

int
daosctl_storage_format(struct daosctl *c, const struct daosctl_storage_format_req *req,
		       struct daosctl_storage_resp *ret, struct daosctl_error *e)
{
	Ctl__StorageFormatReq m     = CTL__STORAGE_FORMAT_REQ__INIT;
	struct ctl_fold      *fold  = NULL;
	struct host_check     check = {.reformat = req->reformat, .replace = req->replace, .e = e};
	int                   r;

	m.reformat = req->reformat;
	m.replace  = req->replace;
	m.new_rank = c->wants_new_ranks;
	if (c->format_has_engine) {
		m.selection_case = CTL__STORAGE_FORMAT_REQ__SELECTION_ENGINE_IDX;
		m.engine_idx     = c->format_engine;
	}
	r          = ctl_fold_new(&fold);
	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	check.c       = c;
	check.fold    = fold;
	r             = check_format(c, req->check_hosts, &check);
	c->slow_cause = req->reformat || req->replace ? NULL : WAITS_FOR_REPLICAS;
	if (c->format_has_engine)
		c->slow_cause = WAITS_FOR_POOLS;
	if (r == 0 && (check.passed == NULL || check.n_passed > 0))
		r = ctl_hosts_sync(c, "StorageFormat", &ctl__ctl_svc__descriptor, &m.base,
				   check.passed, check.n_passed, take_format, &check, e);
	c->slow_cause = NULL;
	if (r == 0) {
		r = ctl_fold_finish(fold, ret);
		if (r != 0)
			(void)ctl_error_set(e, r, "unable to read the answers to StorageFormat");
	}
	if (r == 0 && ret->n_hosts > 0)
		ctl_format_warn_of_targets(c, check.passed, check.n_passed);
	(void)ctl_fold_free(fold);
	return r;
}
