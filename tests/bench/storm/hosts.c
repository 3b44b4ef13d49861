/*
 * Mode hosts: the control services of many hosts, each on its own address. They answer the rank
 * operations a leader sends, for the ranks the state file gives the host, as if engines ran there.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "common/ranks.h"
#include "common/str.h"
#include "common/uuid.h"
#include "ctl/ctl.pb-c.h"
#include "health/facts.pb-c.h"
#include "storm.h"

#define STOP_MS 1000
#define POOLS_MAX     64
#define SERVICE_RANKS 5

struct stage;

struct stand_in {
	struct stage      *stage;
	uint32_t           index;
	struct rpc_server *server;
};

/* A call that is answered after --delay-ms. */
struct operation {
	struct stand_in   *host;
	struct rpc_call   *call;
	struct rank_set    ranks;
	const char        *state;
	struct loop_timer *timer;
};

struct stage {
	struct storm       *s;
	struct stand_in    *hosts;
	uint32_t            stopping; /* servers still closing */
	uint64_t            calls, ranks;
	struct loop_signal *term, *intr;
	struct loop_timer  *end;
	Health__HostFacts  *model; /* of a real server; NULL: it gave none */
};

/* ---- operations ---- */

static void
operation_end(struct operation *op)
{
	const struct storm  *s     = op->host->stage->s;
	uint32_t             per   = s->opts.engines;
	uint32_t             first = op->host->index * per;
	Ctl__RanksResp       resp  = CTL__RANKS_RESP__INIT;
	Shared__RankResult  *rows  = calloc(per, sizeof(*rows));
	Shared__RankResult **list  = calloc(per, sizeof(*list));

	if (rows != NULL && list != NULL) {
		for (uint32_t i = first; i < first + per; i++) {
			uint32_t            rank = s->check.engines[i].rank;
			Shared__RankResult *row  = &rows[i - first];

			if (rank == DAOS_RANK_NIL || !rank_set_has(&op->ranks, rank))
				continue;
			shared__rank_result__init(row);
			row->rank              = rank;
			row->state             = (char *)(uintptr_t)op->state;
			list[resp.n_results++] = row;
		}
		resp.results = list;
		op->host->stage->ranks += resp.n_results;
	}
	op->host->stage->calls++;
	rpc_call_reply(op->call, &resp.base);
	(void)loop_timer_free(op->timer); /* always NULL */
	rank_set_fini(&op->ranks);
	free(rows);
	free(list);
	free(op);
}

static void
delay_over(struct loop_timer *t, void *arg)
{
	operation_end(arg);
}

static void
begin(struct rpc_call *call, const ProtobufCMessage *msg, struct stand_in *h, const char *state)
{
	const Ctl__RanksReq *req = (const Ctl__RanksReq *)msg;
	struct operation    *op  = calloc(1, sizeof(*op));
	struct fault         f   = FAULT_INIT;
	int                  r   = -ENOMEM;

	if (op != NULL) {
		*op = (struct operation){.host = h, .call = call, .state = state};
		r   = rank_set_parse(&op->ranks, req->ranks, &f);
		if (r == 0 && h->stage->s->opts.delay_ms > 0)
			r = loop_timer_new(h->stage->s->loop, delay_over, op, &op->timer);
	}
	if (r < 0) {
		if (!f.set)
			(void)fault_plain(&f, r, "%s", strerror(-r));
		rpc_call_fail_fault(call, &f);
		if (op != NULL)
			rank_set_fini(&op->ranks);
		free(op);
	} else if (op->timer != NULL) {
		loop_timer_start(op->timer, h->stage->s->opts.delay_ms, 0);
	} else {
		operation_end(op);
	}
}

static void
prepare(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	begin(call, msg, arg, "stopping");
}

static void
stop(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	begin(call, msg, arg, "stopped");
}

static void
start(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	begin(call, msg, arg, "ready");
}

static void
reset_format(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	begin(call, msg, arg, "awaitformat");
}

/* ---- health facts: those of a real server, with the ranks of the stand-in ---- */

static void
model_received(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct stage *st     = arg;
	size_t        size   = resp != NULL ? protobuf_c_message_get_packed_size(resp) : 0;
	uint8_t      *packed = resp != NULL ? malloc(size + 1) : NULL;

	if (packed != NULL)
		st->model = health__host_facts__unpack(NULL, protobuf_c_message_pack(resp, packed), packed);
	free(packed);
	loop_stop(st->s->loop);
}

static void
fetch_model(struct stage *st)
{
	const struct storm  *s   = st->s;
	Health__HostFactsReq req = HEALTH__HOST_FACTS_REQ__INIT;
	struct rpc_channel  *ch  = NULL;

	if (s->opts.servers.n > 0 &&
	    rpc_channel_new(s->io,
			    &(struct rpc_channel_opts){.host      = s->opts.servers.v[0].host,
						       .port      = s->opts.servers.v[0].port,
						       .tls       = s->tls,
						       .component = SEC_COMPONENT_SERVER},
			    &ch) == 0 &&
	    rpc_channel_call(ch, &health__facts_svc__descriptor, "GetHostFacts", &req.base, 10000,
			     model_received, st, NULL) == 0)
		loop_run(s->loop);
	(void)rpc_channel_free(ch); /* always NULL */
}

struct pool_files {
	Health__EnginePools msg;
	uint8_t             all[POOLS_MAX][UUID_BYTES], serviceless[POOLS_MAX][UUID_BYTES];
};

/* The UUID of a pool ends in its number, from 1. Its service ranks are spread evenly. */
static Health__EnginePools *
list_pools(const struct storm *s, uint32_t engine, struct pool_files *ret)
{
	uint32_t stride = MAX(s->opts.hosts * s->opts.engines / SERVICE_RANKS, 1U);
	size_t   n = MIN(s->opts.pools, (uint32_t)POOLS_MAX), n_serviceless = 0;

	*ret = (struct pool_files){.msg = HEALTH__ENGINE_POOLS__INIT};
	for (uint32_t pool = 1; pool <= n; pool++) {
		ret->all[pool - 1][UUID_BYTES - 1] = (uint8_t)pool;
		if (engine % stride != stride - 1 - pool % stride)
			ret->serviceless[n_serviceless++][UUID_BYTES - 1] = (uint8_t)pool;
	}
	ret->msg.rank   = s->check.engines[engine].rank;
	ret->msg.in_use = true;
	ret->msg.uuids  = (ProtobufCBinaryData){n * UUID_BYTES, (uint8_t *)ret->all};
	ret->msg.serviceless_uuids =
	    (ProtobufCBinaryData){n_serviceless * UUID_BYTES, (uint8_t *)ret->serviceless};
	return &ret->msg;
}

static void
reply_with_facts(struct rpc_call *call, const struct stand_in *h)
{
	const struct storm *s     = h->stage->s;
	Health__HostFacts   model = *h->stage->model, facts = HEALTH__HOST_FACTS__INIT;
	Health__Database    db    = HEALTH__DATABASE__INIT;
	Health__Engine      engines[8], *list[8];
	struct pool_files    files[8];
	Health__EnginePools *pools[8];

	for (uint32_t i = 0; i < s->opts.engines && i < ARRAY_SIZE(engines); i++) {
		health__engine__init(&engines[i]);
		engines[i].index        = i;
		engines[i].rank         = s->check.engines[h->index * s->opts.engines + i].rank;
		engines[i].state        = HEALTH__ENGINE__STATE__READY;
		list[facts.n_engines++] = &engines[i];
		if (s->opts.pools > 0)
			pools[facts.n_engine_pools++] =
			    list_pools(s, h->index * s->opts.engines + i, &files[i]);
	}
	db.state             = HEALTH__DATABASE__STATE__NO_REPLICA;
	facts.database       = &db;
	facts.engines        = list;
	facts.engine_pools   = pools;
	facts.hostname       = model.hostname;
	facts.version        = model.version;
	facts.build          = model.build;
	facts.release        = model.release;
	facts.certificates   = model.certificates;
	facts.n_certificates = model.n_certificates;
	facts.time_ms        = loop_wall_ms(s->loop);
	rpc_call_reply(call, &facts.base);
}

static void
facts_delay_over(struct loop_timer *t, void *arg)
{
	struct operation *op = arg;

	reply_with_facts(op->call, op->host);
	loop_timer_free(t);
	free(op);
}

static void
host_facts(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct stand_in    *h  = arg;
	const struct storm *s  = h->stage->s;
	struct operation   *op = s->opts.facts_delay_ms > 0 ? malloc(sizeof(*op)) : NULL;

	if (op != NULL)
		*op = (struct operation){.host = h, .call = call};
	if (op != NULL && loop_timer_new(s->loop, facts_delay_over, op, &op->timer) == 0) {
		loop_timer_start(op->timer, s->opts.facts_delay_ms, 0);
		return;
	}
	free(op);
	reply_with_facts(call, h);
}

/* ---- storage: a ramdisk and some drives for each engine ---- */

#define DRIVES 8 /* of an engine */

static void
storage_scan(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const struct stand_in   *h      = arg;
	Ctl__StorageScanResp     resp   = CTL__STORAGE_SCAN_RESP__INIT;
	Ctl__ScanNvmeResp        nvme   = CTL__SCAN_NVME_RESP__INIT;
	Ctl__ScanScmResp         scm    = CTL__SCAN_SCM_RESP__INIT;
	Ctl__ScmNamespace        space  = CTL__SCM_NAMESPACE__INIT, *spaces[8];
	Ctl__ScmNamespace__Mount mount  = CTL__SCM_NAMESPACE__MOUNT__INIT;
	Ctl__NvmeController      drive  = CTL__NVME_CONTROLLER__INIT, *drives[8 * DRIVES];
	Ctl__SmdDevice           device = CTL__SMD_DEVICE__INIT, *devices[] = {&device};

	mount.total_bytes   = 256ULL << 30;
	mount.avail_bytes   = (100ULL + h->index % 50) << 30;
	space.mount         = &mount;
	device.total_bytes  = 15360ULL << 30;
	device.avail_bytes  = (4000ULL + h->index) << 30;
	drive.dev_state     = CTL__NVME_DEV_STATE__NORMAL;
	drive.smd_devices   = devices;
	drive.n_smd_devices = 1;
	while (scm.n_namespaces < MIN(h->stage->s->opts.engines, ARRAY_SIZE(spaces)))
		spaces[scm.n_namespaces++] = &space;
	while (nvme.n_ctrlrs < scm.n_namespaces * DRIVES)
		drives[nvme.n_ctrlrs++] = &drive;
	scm.namespaces = spaces;
	nvme.ctrlrs    = drives;
	resp.scm       = &scm;
	resp.nvme      = &nvme;
	rpc_call_reply(call, &resp.base);
}

/* ---- servers ---- */

static int
open_host(struct stage *st, uint32_t i)
{
	static const struct rpc_method_handler handlers[] = {{"PrepShutdownRanks", prepare},
							     {"StopRanks", stop},
							     {"StartRanks", start},
							     {"StorageScan", storage_scan},
							     {"ResetFormatRanks", reset_format}};
	struct stand_in                       *h          = &st->hosts[i];
	struct rpc_server_opts                 o          = {
				     .port = (uint16_t)st->s->opts.host_port, .tls = st->s->tls, .arg = h};
	struct fault f = FAULT_INIT;
	char         ip[16], text[1024];
	int          r;

	*h = (struct stand_in){.stage = st, .index = i};
	storm_host_ip(st->s, i, ip);
	o.address = ip;
	r         = rpc_server_new(st->s->io, &o, &h->server, &f);
	if (r < 0) {
		fprintf(stderr, "storm: %s\n", fault_format(&f, text, sizeof(text)));
		return r;
	}
	st->stopping++;
	r = rpc_server_add_service(h->server, &ctl__ctl_svc__descriptor, handlers,
				   ARRAY_SIZE(handlers));
	if (r == 0 && st->model != NULL)
		r = rpc_server_add_service(h->server, &health__facts_svc__descriptor,
					   &(struct rpc_method_handler){"GetHostFacts", host_facts}, 1);
	return r < 0 ? r : rpc_server_start(h->server);
}

static void
host_stopped(void *arg)
{
	struct stand_in *h  = arg;
	struct stage    *st = h->stage;

	if (--st->stopping == 0)
		loop_stop(st->s->loop);
}

static void
stop_all(struct stage *st)
{
	(void)loop_signal_free(st->term); /* always NULL */
	(void)loop_signal_free(st->intr); /* always NULL */
	st->term = st->intr = NULL;
	(void)loop_timer_free(st->end); /* always NULL */
	st->end = NULL;
	for (uint32_t i = 0; i < st->s->opts.hosts; i++)
		if (st->hosts[i].server != NULL)
			rpc_server_stop(st->hosts[i].server, STOP_MS, host_stopped, &st->hosts[i]);
}

static void
on_signal(int signum, void *arg)
{
	stop_all(arg);
}

static void
time_over(struct loop_timer *t, void *arg)
{
	stop_all(arg);
}

int
storm_hosts(struct storm *s)
{
	struct stage st = {.s = s};
	int          r;

	fetch_model(&st);
	r = loop_signal_new(s->loop, SIGTERM, on_signal, &st, &st.term);
	st.hosts = calloc(s->opts.hosts + 1, sizeof(*st.hosts));
	if (r == 0 && st.hosts == NULL)
		r = -ENOMEM;
	if (r == 0)
		r = loop_signal_new(s->loop, SIGINT, on_signal, &st, &st.intr);
	if (r == 0)
		r = loop_timer_new(s->loop, time_over, &st, &st.end);
	for (uint32_t i = 0; r == 0 && i < s->opts.hosts; i++)
		r = open_host(&st, i);
	if (r == 0) {
		storm_figure("hosts_listening", s->opts.hosts, "hosts");
		if (s->opts.seconds != 0)
			loop_timer_start(st.end, s->opts.seconds * 1000ULL, 0);
		loop_run(s->loop);
	} else {
		fprintf(stderr, "storm: %s\n", strerror(-r));
		if (st.hosts != NULL)
			stop_all(&st);
		if (st.stopping > 0)
			loop_run(s->loop);
	}
	for (uint32_t i = 0; st.hosts != NULL && i < s->opts.hosts; i++)
		(void)rpc_server_free(st.hosts[i].server); /* always NULL */
	storm_figure("hosts_calls", (double)st.calls, "calls");
	storm_figure("hosts_ranks", (double)st.ranks, "ranks");
	fprintf(stderr, "%u hosts answered %zu calls for %zu ranks\n", s->opts.hosts,
		(size_t)st.calls, (size_t)st.ranks);
	health__host_facts__free_unpacked(st.model, NULL);
	free(st.hosts);
	return r;
}
