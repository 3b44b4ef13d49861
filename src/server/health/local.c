/*
 * Examines this host: its engines and their devices, its database and its certificates. Callers that
 * arrive during a probe share it.
 */
#include <stdio.h>
#include <time.h>

#include "build_id.h"
#include "common/der.h"
#include "common/fs.h"
#include "common/str.h"
#include "ctl/smd.pb-c.h"
#include "harness/settings.h"
#include "mgmt/svc.pb-c.h"
#include "rpc/message.h"
#include "security/expiry.h"
#include "security/revocation.h"
#include "server/backup/backup.h"
#include "server/ctl/ctl.h"
#include "server/engines/drives.h"
#include "server/health/health_private.h"
#include "server/host/failures.h"
#include "server/host/crashes.h"
#include "system/stats.h"

#define BOOT_ID_MAX    64
#define PROBE_MS       1000
#define BUSY_MS        10000 /* an engine that is silent for longer counts as hung */
#define LATE_PING_MS   600000
#define CERT_HORIZON_S (2LL * HEALTH_CERT_WARN_DAYS * 24 * 60 * 60)
#define CRASH_WARN_MS  (24ULL * 60 * 60 * 1000)
#define WAITERS_MAX    256
#define PEERS_MAX      32
#define DRIVES_MAX     256
#define BUILD_PREFIX   "build:"

struct engine_query {
	struct srv_health *owner;
	struct har_call   *call;
	unsigned           index;
	uint32_t           rank;
	bool               for_devices;
	char               error[160];
};

struct waiter {
	srv_local_cb cb;
	void        *arg;
};

struct srv_local_probe {
	struct srv_health  *owner;
	struct loop_timer  *timer;
	struct engine_query engines[HAR_INSTANCES_MAX];
	VEC(struct waiter) waiters;
	bool                  awaits_pools;
	struct srv_pool_dirs *pools; /* NULL: not listed */
};

/* The message and what it points to. */
struct host_message {
	Health__HostFacts    facts;
	Health__Database     failed_database;
	char                 database_cause[128];
	Health__DatabaseCopy copy;
	const char          *silent_replicas[PEERS_MAX];
	char                 generation[SYS_GENERATION_TEXT_SIZE];
	Health__Certificate certs[SRV_HEALTH_CERT_KINDS + 1], *cert_list[SRV_HEALTH_CERT_KINDS + 1];
	Health__EngineError errors[HAR_INSTANCES_MAX], *error_list[HAR_INSTANCES_MAX];
	Health__EngineError storage[HAR_INSTANCES_MAX], *storage_list[HAR_INSTANCES_MAX];
	Health__FaultyDevice *device_list[64];
	Health__Drive        *drive_list[DRIVES_MAX];
	Admin__RankTargets    unopened[HAR_INSTANCES_MAX], *unopened_list[HAR_INSTANCES_MAX];
	Health__ServerFailure failures[_SRV_FAILURE_MAX], *failure_list[_SRV_FAILURE_MAX];
	uint32_t              volatile_ranks[HAR_INSTANCES_MAX], md_on_ssd_ranks[HAR_INSTANCES_MAX];
	Health__StateInMemory memory;
	uint32_t              memory_ranks[HAR_INSTANCES_MAX];
	Health__OutdatedEngine outdated[HAR_INSTANCES_MAX], *outdated_list[HAR_INSTANCES_MAX];
	Health__ConfigEdit     config_edit;
	Health__EngineError    launch[HAR_INSTANCES_MAX], *launch_list[HAR_INSTANCES_MAX];
};

static void
report_certificate(Health__Certificate__Kind kind, const char *path, int64_t not_after,
		   const char *error, srv_health_cert_fn fn, void *arg)
{
	Health__Certificate cert = HEALTH__CERTIFICATE__INIT;

	cert.kind      = kind;
	cert.path      = TEXT(path);
	cert.not_after = not_after;
	cert.error     = TEXT(error);
	if (not_after != 0 || !str_empty(error))
		fn(&cert, arg);
}

static void
report_certificates(struct srv_health *s, srv_health_cert_fn fn, void *arg)
{
	const struct cfg_transport    *paths   = &s->deps.host->cfg->transport_config;
	const struct srv_client_certs *clients = &s->client_certs;
	struct sec_expiry              expiry  = {0};
	const char                    *error   = clients->error != NULL ? clients->error : "";
	bool                           failed;

	if (s->deps.tls == NULL)
		return;
	failed = sec_tls_expiry(s->deps.tls, &expiry) < 0;
	report_certificate(HEALTH__CERTIFICATE__KIND__SERVER, paths->cert, expiry.own,
			   failed ? "the certificate was not checked: out of memory" : "", fn, arg);
	report_certificate(HEALTH__CERTIFICATE__KIND__CA, paths->ca_cert, expiry.ca, "", fn, arg);
	report_certificate(HEALTH__CERTIFICATE__KIND__CLIENT, clients->path, clients->not_after, "",
			   fn, arg);
	if (s->scanning && s->local_probe == NULL && clients->signature == 0)
		error = "client_cert_dir was not read in time";
	report_certificate(HEALTH__CERTIFICATE__KIND__CLIENT, paths->client_cert_dir, 0, error, fn,
			   arg);
}

void
srv_health_certificates(struct srv_health *s, srv_health_cert_fn fn, void *arg)
{
	report_certificates(s, fn, arg);
	if (!s->detached)
		srv_client_certs_scan(s); /* for the next call */
}

static void
add_certificate(const Health__Certificate *cert, void *arg)
{
	struct host_message *m = arg;
	size_t               i = m->facts.n_certificates;

	/* The leader keeps and sends this for every host, so distant dates are left out. */
	if (cert->not_after > (int64_t)(m->facts.time_ms / 1000) + CERT_HORIZON_S)
		return;
	m->facts.n_certificates++;
	m->certs[i]     = *cert;
	m->cert_list[i] = &m->certs[i];
}

static void
add_trust(const struct srv_health *s, Health__HostFacts *facts)
{
	struct sec_identity own;

	facts->ca_digest = sec_tls_ca_digest(s->deps.tls, &facts->ca_count);
	facts->certificate_revoked =
	    sec_tls_identity(s->deps.tls, &own) == 0 && sec_denylist_has(&own);
	facts->agents_revoked = srv_client_certs_revoked(&s->client_certs);
}

static void
add_copy(const struct srv_health *s, struct sys_db *db, bool disk_answers, struct host_message *m)
{
	struct rep_info info;

	sys_db_info(db, &info);
	health__database_copy__init(&m->copy);
	m->copy.data_version  = sys_db_data_version(db);
	m->copy.unchanged_ms  = loop_now_ms(s->loop) - s->changed_ms;
	m->copy.generation    = TEXT(sys_generation_text(sys_db_generation(db), m->generation));
	m->copy.applied_index = info.last_applied;
	if (sys_db_checksum(db, &m->copy.checksum) == 0)
		m->copy.checksum_kind = sys_db_checksum_kind();
	m->copy.has_space_figures =
	    disk_answers && sys_db_space(db, &m->copy.free_bytes, &m->copy.reserve_bytes) == 0;
	m->copy.silent_replicas   = (char **)(uintptr_t)m->silent_replicas;
	m->copy.n_silent_replicas = srv_db_silent_replicas(s->deps.database, m->silent_replicas,
							   ARRAY_SIZE(m->silent_replicas));
	m->facts.copy             = &m->copy;
}

static void
on_late_ping(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct srv_engine_silence *silence = arg;

	silence->has_ping = false;
	if (err != -ETIMEDOUT)
		silence->since_ms = 0;
}

/* A ping that outlasts the probe ends the silence, so two slow answers are not one long silence. */
static uint64_t
measure_silence_ms(const struct engine_query *q)
{
	struct srv_health         *s       = q->owner;
	struct srv_engine_silence *silence = &s->silences[q->index];
	Mgmt__PingRankReq          ping    = MGMT__PING_RANK_REQ__INIT;

	ping.rank = q->rank;
	if (silence->since_ms == 0)
		silence->since_ms = loop_now_ms(s->loop);
	if (!silence->has_ping && !s->detached)
		silence->has_ping = har_instance_call(har_harness_get(s->deps.harness, q->index),
						      DRPC_MGMT_PING_RANK, &ping.base, LATE_PING_MS,
						      on_late_ping, silence, NULL) == 0;
	return loop_now_ms(s->loop) - silence->since_ms;
}

static void
add_engine(struct engine_query *q, struct host_message *m)
{
	if (q->call != NULL || !str_empty(q->error)) {
		Health__EngineError *error = &m->errors[m->facts.n_engine_errors];

		health__engine_error__init(error);
		error->rank                               = q->rank;
		error->timed_out                          = q->call != NULL || !q->for_devices;
		error->cause                              = q->error;
		m->error_list[m->facts.n_engine_errors++] = error;
		error->is_recent = q->call != NULL && measure_silence_ms(q) < BUSY_MS;
	}
}

static void
add_faulty_drive(const Health__FaultyDevice *device, void *arg)
{
	struct host_message *m    = arg;
	ProtobufCMessage    *copy = m->facts.n_faulty_devices < ARRAY_SIZE(m->device_list)
					? rpc_message_copy(&device->base)
					: NULL;

	if (copy != NULL)
		m->device_list[m->facts.n_faulty_devices++] = (Health__FaultyDevice *)copy;
}

static void
add_open_drive(const Health__Drive *drive, void *arg)
{
	struct host_message *m = arg;
	ProtobufCMessage    *copy =
            m->facts.n_drives < DRIVES_MAX ? rpc_message_copy(&drive->base) : NULL;

	if (copy != NULL)
		m->drive_list[m->facts.n_drives++] = (Health__Drive *)copy;
}

static void
add_drives(const struct srv_health *s, struct host_message *m)
{
	m->facts.drives           = m->drive_list;
	m->facts.faulty_devices   = m->device_list;
	m->facts.unopened_targets = m->unopened_list;
	for (unsigned i = 0; i < har_harness_count(s->deps.harness); i++) {
		Admin__RankTargets *row = &m->unopened[i];

		srv_drives_each_faulty(s->deps.engines, i, add_faulty_drive, m);
		srv_drives_each_open(s->deps.engines, i, add_open_drive, m);
		admin__rank_targets__init(row);
		row->rank    = har_instance_rank(har_harness_get(s->deps.harness, i));
		row->targets = srv_drives_unopened_targets(s->deps.engines, i);
		if (!str_empty(row->targets))
			m->unopened_list[m->facts.n_unopened_targets++] = row;
	}
}

static void
free_drives(struct host_message *m)
{
	for (size_t i = 0; i < m->facts.n_drives; i++)
		health__drive__free_unpacked(m->drive_list[i], NULL);
	for (size_t i = 0; i < m->facts.n_faulty_devices; i++)
		health__faulty_device__free_unpacked(m->device_list[i], NULL);
	for (size_t i = 0; i < HAR_INSTANCES_MAX; i++)
		free(m->unopened[i].targets);
}

static const char *
storage_cause(int error)
{
	if (error == SRV_STORAGE_REPLACED)
		return "it was unmounted, covered or emptied";
	return error == -ETIMEDOUT ? "it hangs" : strerror(-error);
}

static void
add_storage_errors(const struct srv_health *s, const struct srv_pool_dirs *dirs,
		   struct host_message *m)
{
	m->facts.storage_errors = m->storage_list;
	for (unsigned i = 0; i < har_harness_count(s->deps.harness); i++) {
		const struct srv_engine_storage *e = &dirs->storage.engines[i];

		/* The storage of an engine that has exited meanwhile may be gone by command. */
		if (e->error == 0 || (e->pid != 0 && e->pid != har_instance_pid(har_harness_get(
								   s->deps.harness, i))))
			continue;
		health__engine_error__init(&m->storage[i]);
		m->storage[i].rank                           = e->rank;
		m->storage[i].cause                          = TEXT(storage_cause(e->error));
		m->storage[i].path                           = TEXT(e->path);
		m->storage[i].is_replaced                    = e->error == SRV_STORAGE_REPLACED;
		m->storage_list[m->facts.n_storage_errors++] = &m->storage[i];
	}
}

/* An idle replica keeps running on a failed file system, but it can store no vote and no change. */
static void
add_database_failure(int error, struct host_message *m)
{
	if (error == 0 || m->facts.database->state != HEALTH__DATABASE__STATE__RUNNING)
		return;
	(void)snprintf(m->database_cause, sizeof(m->database_cause),
		       "the file system of control_raft has failed: %s", storage_cause(error));
	m->failed_database       = *m->facts.database;
	m->failed_database.state = HEALTH__DATABASE__STATE__FAILED;
	m->failed_database.cause = m->database_cause;
	m->facts.database        = &m->failed_database;
}

/* The database is under the first engine, so a new order of the engines hides it. */
static void
add_misplaced_database(const struct srv_pool_dirs *dirs, struct host_message *m)
{
	for (size_t i = 0; i < HAR_INSTANCES_MAX; i++)
		if (dirs->other_raft_dirs[i] != NULL)
			m->facts.misplaced_database = dirs->other_raft_dirs[i];
}

static bool
has_ramdisk(const struct cfg_engine *engine)
{
	const struct cfg_tier *scm = cfg_engine_scm(engine);

	return scm != NULL && scm->class == CFG_CLASS_RAM;
}

/* The embedded engine keeps its metadata on the ramdisk in any case. dirs may be NULL. */
static void
add_volatile_storage(const struct srv_health *s, const struct srv_pool_dirs *dirs,
		     struct host_message *m)
{
	const struct cfg_server *cfg = s->deps.host->cfg;

	m->facts.volatile_database = str_empty(cfg->control_metadata.path) && cfg->n_engines > 0 &&
				     has_ramdisk(&cfg->engines[0]);
	m->facts.volatile_ranks  = m->volatile_ranks;
	m->facts.md_on_ssd_ranks = m->md_on_ssd_ranks;
	for (unsigned i = 0; i < har_harness_count(s->deps.harness); i++) {
		uint32_t rank = har_instance_rank(har_harness_get(s->deps.harness, i));

		if (rank == DAOS_RANK_NIL)
			continue;
		if (cfg_engine_md_on_ssd(&cfg->engines[i]) &&
		    (dirs == NULL || !dirs->is_embedded[i]))
			m->md_on_ssd_ranks[m->facts.n_md_on_ssd_ranks++] = rank;
		else if (has_ramdisk(&cfg->engines[i]))
			m->volatile_ranks[m->facts.n_volatile_ranks++] = rank;
	}
}

static void
add_state_in_memory(const struct srv_health *s, struct host_message *m)
{
	if (str_empty(s->memory.paths))
		return;
	health__state_in_memory__init(&m->memory);
	m->memory.paths         = TEXT(s->memory.paths);
	m->memory.has_database  = s->memory.has_database;
	m->memory.host_persists = s->memory.host_persists;
	m->memory.uncertain     = s->memory.is_uncertain;
	m->memory.ranks         = m->memory_ranks;
	for (unsigned i = 0; i < har_harness_count(s->deps.harness); i++) {
		uint32_t rank = har_instance_rank(har_harness_get(s->deps.harness, i));

		if (rank != DAOS_RANK_NIL && (s->memory.engines & (1U << i)) != 0)
			m->memory_ranks[m->memory.n_ranks++] = rank;
	}
	m->facts.memory = &m->memory;
}

static void
add_settings(const struct srv_health *s, struct host_message *m)
{
	m->facts.config_edit      = srv_config_edit_describe(s, &m->config_edit);
	m->facts.outdated_engines = m->outdated_list;
	m->facts.launch_errors    = m->launch_list;
	for (unsigned i = 0; i < har_harness_count(s->deps.harness); i++) {
		const struct har_instance *engine = har_harness_get(s->deps.harness, i);
		Health__OutdatedEngine    *row    = &m->outdated[i];

		health__outdated_engine__init(row);
		row->rank = har_instance_rank(engine);
		row->keys = TEXT(har_instance_outdated_keys(engine));
		if (!str_empty(row->keys))
			m->outdated_list[m->facts.n_outdated_engines++] = row;
		health__engine_error__init(&m->launch[i]);
		m->launch[i].rank  = row->rank;
		m->launch[i].cause = TEXT(s->config_edit.start.engines[i]);
		if (row->rank != DAOS_RANK_NIL && !str_empty(m->launch[i].cause))
			m->launch_list[m->facts.n_launch_errors++] = &m->launch[i];
	}
}

static Health__HostFacts__BackupGap
backup_gap(const struct srv_health *s)
{
	if (srv_backup_lacks_directory(s->deps.backup))
		return HEALTH__HOST_FACTS__BACKUP_GAP__NO_DIRECTORY;
	switch (srv_backup_backing(s->deps.backup)) {
	case FS_BACKING_MEMORY:
		return HEALTH__HOST_FACTS__BACKUP_GAP__IN_MEMORY;
	case FS_BACKING_UNKNOWN:
		return HEALTH__HOST_FACTS__BACKUP_GAP__MAYBE_IN_MEMORY;
	default:
		return HEALTH__HOST_FACTS__BACKUP_GAP__NO_GAP;
	}
}

static const char *
recent_crash(const struct srv_health *s)
{
	const struct srv_crashes *crashes = s->deps.crashes;

	return crashes != NULL && loop_now_ms(s->loop) < crashes->last_ms + CRASH_WARN_MS
		   ? crashes->last
		   : "";
}

static void
add_failures(struct host_message *m)
{
	static const Health__ServerFailure__Kind kinds[_SRV_FAILURE_MAX] = {
	    [SRV_FAILURE_LOG_FILE]      = HEALTH__SERVER_FAILURE__KIND__LOG_FILE,
	    [SRV_FAILURE_CERTIFICATES]  = HEALTH__SERVER_FAILURE__KIND__CERTIFICATES,
	    [SRV_FAILURE_REEXEC]        = HEALTH__SERVER_FAILURE__KIND__REEXEC,
	    [SRV_FAILURE_EVENT_HISTORY] = HEALTH__SERVER_FAILURE__KIND__EVENT_HISTORY,
	    [SRV_FAILURE_TELEMETRY]     = HEALTH__SERVER_FAILURE__KIND__TELEMETRY,
	    [SRV_FAILURE_REPLICA_LIST]  = HEALTH__SERVER_FAILURE__KIND__REPLICA_LIST,
	    [SRV_FAILURE_GROUP_UPDATE]  = HEALTH__SERVER_FAILURE__KIND__GROUP_UPDATE,
	    [SRV_FAILURE_FABRIC_SPLIT]  = HEALTH__SERVER_FAILURE__KIND__FABRIC_SPLIT,
	    [SRV_FAILURE_KEEPALIVE]     = HEALTH__SERVER_FAILURE__KIND__KEEPALIVE,
	    [SRV_FAILURE_DISK]          = HEALTH__SERVER_FAILURE__KIND__DISK,
	    [SRV_FAILURE_POOL_CLEANUP]  = HEALTH__SERVER_FAILURE__KIND__POOL_CLEANUP,
	};

	m->facts.failures = m->failure_list;
	for (enum srv_failure i = 0; i < _SRV_FAILURE_MAX; i++) {
		if (str_empty(srv_failure_text(i)))
			continue;
		health__server_failure__init(&m->failures[i]);
		m->failures[i].kind                    = kinds[i];
		m->failures[i].text                    = TEXT(srv_failure_text(i));
		m->failure_list[m->facts.n_failures++] = &m->failures[i];
	}
}

/* In fresh memory, or NULL. */
static char *
read_boot_id(void)
{
	char *id = NULL;

	if (fs_read_file("/proc/sys/kernel/random/boot_id", BOOT_ID_MAX, &id, NULL) == 0)
		id[strcspn(id, "\n")] = '\0';
	return id;
}

static uint64_t
boot_time(uint64_t now_ms)
{
	struct timespec up;

	if (clock_gettime(CLOCK_BOOTTIME, &up) < 0)
		return 0;
	return (now_ms - (uint64_t)up.tv_nsec / 1000000) / 1000 - (uint64_t)up.tv_sec;
}

static void
answer_waiters(const Health__HostStatusResp *status, void *arg)
{
	static const char       tag[] = BUILD_TAG;
	struct srv_local_probe *probe = arg;
	struct srv_health      *s     = probe->owner;
	struct sys_db          *db    = srv_health_db(s);
	struct host_message     m     = {.facts = HEALTH__HOST_FACTS__INIT};
	_cleanup_(freep) char  *named = srv_host_present_domain(s->deps.host);
	_cleanup_(freep) char  *boot  = read_boot_id();

	m.facts.hostname           = TEXT(s->deps.host->hostname);
	m.facts.named_domain       = TEXT(named ?: "");
	m.facts.control_address    = TEXT(s->deps.host->net.control_addr);
	m.facts.knows_reservations = true;
	m.facts.treats_pools       = true;
	m.facts.plans_steps        = true;
	m.facts.version            = TEXT(DAOS_VERSION);
	m.facts.release            = TEXT(PROJECT_VERSION);
	m.facts.build         = TEXT(str_starts(tag, BUILD_PREFIX) ? strchr(tag, ':') + 1 : "");
	m.facts.database      = status->database;
	m.facts.engines       = status->engines;
	m.facts.n_engines     = status->n_engines;
	m.facts.certificates  = m.cert_list;
	m.facts.engine_errors = m.error_list;
	if (probe->pools != NULL) {
		m.facts.engine_pools   = probe->pools->list;
		m.facts.n_engine_pools = probe->pools->n;
		add_storage_errors(s, probe->pools, &m);
		add_database_failure(probe->pools->raft_failure, &m);
		add_misplaced_database(probe->pools, &m);
	}
	add_database_failure(srv_disk_set_database_error(srv_disks_results(s->disks)), &m);
	m.facts.system_id             = srv_discovery_host_id(s->deps.discovery);
	m.facts.follows               = srv_db_describe(s->deps.database).followed.id;
	m.facts.follows_number        = srv_db_describe(s->deps.database).followed.number;
	m.facts.configured_replicas   = s->deps.host->net.configured.v;
	m.facts.n_configured_replicas = s->deps.host->net.configured.n;
	m.facts.backup_error          = TEXT(srv_backup_error(s->deps.backup));
	add_failures(&m);
	add_volatile_storage(s, probe->pools, &m);
	add_state_in_memory(s, &m);
	add_settings(s, &m);
	m.facts.crash = TEXT(recent_crash(s));
	if (db != NULL) {
		add_copy(s, db, probe->pools != NULL, &m);
		m.facts.backup_gap = backup_gap(s);
	}
	m.facts.time_ms   = loop_wall_ms(s->loop);
	m.facts.boot_id   = TEXT(boot ?: "");
	m.facts.boot_time = boot_time(m.facts.time_ms);
	report_certificates(s, add_certificate, &m);
	add_trust(s, &m.facts);
	for (size_t i = 0; i < HAR_INSTANCES_MAX; i++)
		add_engine(&probe->engines[i], &m);
	add_drives(s, &m);
	vec_foreach (&probe->waiters, waiter)
		waiter->cb(&m.facts, waiter->arg);
	free_drives(&m);
}

void
srv_local_finish(struct srv_health *s)
{
	struct srv_local_probe *probe = TAKE_PTR(s->local_probe);

	if (probe == NULL)
		return;
	srv_ctl_describe_host(s->deps.ctl, answer_waiters, probe);
	for (size_t i = 0; i < HAR_INSTANCES_MAX; i++)
		if (probe->engines[i].call != NULL)
			har_call_cancel(probe->engines[i].call);
	srv_pool_dirs_free(probe->pools);
	loop_timer_free(probe->timer);
	vec_fini(&probe->waiters);
	free(probe);
}

static void
on_probe_timer(struct loop_timer *timer, void *arg)
{
	srv_local_finish(arg);
}

void
srv_local_progress(struct srv_health *s)
{
	if (s->local_probe == NULL || s->scanning || s->reads_config ||
	    s->local_probe->awaits_pools)
		return;
	for (size_t i = 0; i < HAR_INSTANCES_MAX; i++)
		if (s->local_probe->engines[i].call != NULL)
			return;
	loop_timer_start(s->local_probe->timer, 0, 0);
}

/* A listing that arrives after its probe has timed out is discarded. */
void
srv_local_take_pool_dirs(struct srv_health *s, struct srv_pool_dirs *dirs)
{
	if (s->local_probe == NULL || !s->local_probe->awaits_pools) {
		srv_pool_dirs_free(dirs);
		return;
	}
	s->local_probe->pools        = dirs;
	s->local_probe->awaits_pools = false;
	srv_local_progress(s);
}

static void
on_engine_reply(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct engine_query *q = arg;

	q->call = NULL;
	if (err == 0)
		q->owner->silences[q->index].since_ms = 0;
	if (err < 0) {
		(void)snprintf(q->error, sizeof(q->error), "%s", f->description);
	} else if (q->for_devices) {
		Ctl__SmdDevResp *devices = ctl__smd_dev_resp__unpack(NULL, len, body);

		if (devices == NULL || devices->status != 0)
			(void)snprintf(q->error, sizeof(q->error), "%s",
				       devices != NULL ? der_name(devices->status)
						       : "its answer cannot be read");
		if (devices != NULL)
			srv_drives_note(q->owner->deps.engines, q->index, devices);
		ctl__smd_dev_resp__free_unpacked(devices, NULL);
	}
	srv_local_progress(q->owner);
}

/* An engine that need not list its drives is pinged, so that one that hangs is noticed all the same. */
static void
query_engine(struct srv_health *s, size_t index, bool is_routine)
{
	struct har_instance *instance = har_harness_get(s->deps.harness, index);
	struct engine_query *q        = &s->local_probe->engines[index];
	Mgmt__PingRankReq    ping     = MGMT__PING_RANK_REQ__INIT;
	int                  r;

	if (har_instance_state(instance) != HAR_STATE_READY)
		return;
	q->owner = s;
	q->index = (unsigned)index;
	q->rank = ping.rank = har_instance_rank(instance);
	/* Such an engine may answer a ping, but it serves no pool. */
	if (srv_disk_set_blocks_engine(srv_disks_results(s->disks), q->index)) {
		(void)snprintf(q->error, sizeof(q->error), "a file system that it needs hangs");
		return;
	}
	q->for_devices = srv_drives_need_list(s->deps.engines, q->index, is_routine);
	r = har_instance_call(instance, q->for_devices ? DRPC_MGMT_SMD_DEVS : DRPC_MGMT_PING_RANK,
			      q->for_devices ? NULL : &ping.base, 2ULL * PROBE_MS, on_engine_reply,
			      q, &q->call);
	if (r < 0)
		(void)snprintf(q->error, sizeof(q->error), "%s", strerror(-r));
}

static int
start_probe(struct srv_health *s, bool is_routine)
{
	struct srv_local_probe *probe = calloc(1, sizeof(*probe));

	if (probe == NULL || loop_timer_new(s->loop, on_probe_timer, s, &probe->timer) < 0) {
		free(probe);
		return -ENOMEM;
	}
	probe->owner   = s;
	s->local_probe = probe;
	loop_timer_start(probe->timer, PROBE_MS, 0);
	for (size_t i = 0; i < har_harness_count(s->deps.harness); i++)
		query_engine(s, i, is_routine);
	probe->awaits_pools = srv_pool_dirs_list(s);
	srv_client_certs_scan(s);
	srv_config_edit_find(s);
	srv_local_progress(s);
	return 0;
}

/* A caller that needs new lists has joined a routine probe. */
static void
add_lists(struct srv_health *s)
{
	for (unsigned i = 0; i < har_harness_count(s->deps.harness); i++) {
		struct engine_query *q = &s->local_probe->engines[i];

		if (q->for_devices || !str_empty(q->error) ||
		    !srv_drives_need_list(s->deps.engines, i, false))
			continue;
		if (q->call != NULL)
			har_call_cancel(TAKE_PTR(q->call));
		query_engine(s, i, false);
		if (q->call != NULL)
			loop_timer_start(s->local_probe->timer, PROBE_MS, 0);
	}
}

int
srv_local_examine(struct srv_health *s, bool is_routine, srv_local_cb cb, void *arg)
{
	int r = 0;

	if (s->detached)
		return -ESHUTDOWN;
	if (s->local_probe == NULL)
		r = start_probe(s, is_routine);
	else if (!is_routine)
		add_lists(s);
	if (r < 0)
		return r;
	if (s->local_probe->waiters.n == WAITERS_MAX)
		return -EBUSY;
	return vec_push(&s->local_probe->waiters, (struct waiter){cb, arg});
}
