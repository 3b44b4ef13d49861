/*
 * Sends the largest legal requests of a method to a server, and reports how long each
 * held its state loop (see ../loop_probe.c). It takes the methods from the policy table and the
 * fields from their descriptors, so it needs no change for a new one.
 */
#include <fcntl.h>
#include <limits.h>
#include <net/if.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>

#include "admin/maintenance.pb-c.h"
#include "common/crc.h"
#include "common/str.h"
#include "common/version.h"
#include "config/transport.h"
#include "descriptors.h"
#include "request.h"
#include "rpc/policy.h"
#include "rpc/rpc.h"
#include "system/attr_message.h"

#define DEADLINE_MS 120000
#define SETTLE_MS   10 /* for work that follows the answer */
#define HALVINGS    3  /* a handler may have a lower limit, and refuse before it works */
#define FILL_STEP   20000
#define HOSTS_STEP  1024

static const char usage[] =
    "usage: largest list                          the methods, each with its number of requests\n"
    "       largest IP PORT PROBE send METHOD     lines: request, size, milliseconds, outcome\n"
    "       largest IP PORT PROBE pools N         creates pool0 to poolN-1\n"
    "       largest IP PORT PROBE attributes N    sets N attributes, at most 200000\n"
    "       largest IP PORT PROBE reservations N  reserves N hosts, at most 2048\n"
    "LARGEST_CERTS names a directory of scripts/make-certificates; without it there is no TLS.\n"
    "The requests destroy the system, and it looks up the names in them. So this runs only in a\n"
    "network namespace that has nothing but the loopback interface.\n";

struct run {
	struct loop                      *loop;
	struct rpc_io                    *io;
	struct sec_tls                   *tls;
	struct rpc_channel               *channel;
	const struct rpc_policy          *policy;
	const ProtobufCServiceDescriptor *service;
	const ProtobufCMethodDescriptor  *method;
	_Atomic uint64_t                 *longest_ns;
	struct loop_timer                *settle;
	struct rpc_status                 status;
	char                              folder[PATH_MAX];
	uint32_t                          digest; /* of the reservations */
	unsigned                          n_shapes;
	bool                              failed;
};

static bool
select_method(struct run *run, const struct rpc_policy *policy)
{
	char path[256];

	run->policy = policy;
	for (size_t i = 0; policy != NULL && all_services[i] != NULL; i++) {
		(void)snprintf(path, sizeof(path), "/%s/%s", all_services[i]->name, policy->name);
		run->service = all_services[i];
		run->method =
		    protobuf_c_service_descriptor_get_method_by_name(run->service, policy->name);
		if (run->method != NULL && str_eq(path, policy->path))
			return true;
	}
	return false;
}

/* ---- list ---- */

static void
count_shape(struct shape *s, void *arg)
{
	struct run       *run = arg;
	ProtobufCMessage *m   = shape_build(s, 1);

	run->n_shapes++;
	run->failed |= m == NULL;
	if (m != NULL)
		protobuf_c_message_free_unpacked(m, NULL);
}

static int
list(void)
{
	for (size_t i = 0; i < rpc_policy_count; i++) {
		struct run run = {0};

		if (select_method(&run, &rpc_policies[i]))
			shape_each(run.method->input, count_shape, &run);
		if (run.n_shapes == 0 || run.failed) {
			fprintf(stderr, "largest: cannot build the requests of %s\n",
				rpc_policies[i].path);
			return 1;
		}
		printf("%s %u\n", rpc_policies[i].name, run.n_shapes);
	}
	return 0;
}

/* ---- requests ---- */

static void
on_settled(struct loop_timer *t, void *arg)
{
	loop_stop(arg);
}

static void
on_answer(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct run *run = arg;

	(void)rpc_status_copy(&run->status, status);
	if (resp != NULL && resp->descriptor == &admin__reserve_resp__descriptor &&
	    ((const Admin__ReserveResp *)resp)->outdated)
		rpc_status_set(&run->status, RPC_ABORTED, "outdated");
	loop_stop(run->loop);
}

/* The digest is a checksum of the reservations as the database stores them. */
static void
on_reservations(const struct rpc_status *status, const ProtobufCMessage *msg, void *arg)
{
	const Admin__ReservationsResp *resp = (const Admin__ReservationsResp *)msg;
	struct run                    *run  = arg;

	run->digest = 0;
	for (size_t i = 0; resp != NULL && i < resp->n_reservations; i++) {
		_cleanup_(freep) char *text = sys_attr_from_message(&resp->reservations[i]->base);

		if (text != NULL)
			run->digest = crc32c(run->digest, text, strlen(text) + 1);
	}
	loop_stop(run->loop);
}

static ProtobufCMessage *
build(struct run *run, struct shape s, size_t n)
{
	Admin__ListReservationsReq list = ADMIN__LIST_RESERVATIONS_REQ__INIT;

	list.sys = (char *)DAOS_DEFAULT_SYSTEM "-" DAOS_VERSION;
	if (s.type == &admin__reserve_req__descriptor &&
	    rpc_channel_call(run->channel, run->service, "ListReservations", &list.base,
			     DEADLINE_MS, on_reservations, run, NULL) == 0)
		loop_run(run->loop);
	(void)snprintf(s.seen, sizeof(s.seen), "%08x", run->digest);
	s.folder = run->folder;
	return shape_build(&s, n);
}

/* Returns whether it succeeded. Without an answer of the server, the run has failed. */
static bool
call(struct run *run, const struct shape *s, size_t n)
{
	ProtobufCMessage *req = build(run, *s, n);
	int               r   = -ENOMEM;

	rpc_status_fini(&run->status);
	if (req != NULL) {
		r = rpc_channel_call(run->channel, run->service, run->method->name, req,
				     DEADLINE_MS, on_answer, run, NULL);
		protobuf_c_message_free_unpacked(req, NULL);
	}
	if (r == 0)
		loop_run(run->loop);
	run->failed |= r < 0 || run->status.local;
	return r == 0 && run->status.code == RPC_OK;
}

static void
send_shape(struct shape *s, void *arg)
{
	struct run *run  = arg;
	size_t      n    = shape_largest(s);
	bool        done = false;
	bool is_list = s->depth > 0 && s->path[s->depth - 1]->label == PROTOBUF_C_LABEL_REPEATED;
	char name[128], text[100];

	run->failed |= n == 0;
	for (int i = 0; i <= (is_list ? HALVINGS : 0) && n > 0 && !done; i++, n /= 2) {
		(void)!getrandom(&s->serial, sizeof(s->serial), 0);
		done = call(run, s, n);
		loop_run_once(run->loop, false); /* updates the clock */
		loop_timer_start(run->settle, SETTLE_MS, 0);
		loop_run(run->loop);
		(void)snprintf(text, sizeof(text), "%s", done ? "OK" : run->status.message ?: "failed");
		printf("%s\t%zu\t%.1f\t%.*s\n", shape_name(s, name, sizeof(name)), n,
		       (double)atomic_exchange(run->longest_ns, 0) / 1e6,
		       (int)strcspn(text, "\t\n"), text);
	}
}

/* A request whose list `field` has n entries. */
static bool
call_with_list(struct run *run, const char *field, struct shape s, size_t n)
{
	s.type    = run->method->input;
	s.path[0] = protobuf_c_message_descriptor_get_field_by_name(s.type, field);
	s.depth   = 1;
	if (call(run, &s, n))
		return true;
	fprintf(stderr, "largest: %s: %s\n", run->method->name, run->status.message ?: "failed");
	run->failed = true;
	return false;
}

static void
act(struct run *run, const char *action, uint32_t n)
{
	bool good = true;

	if (str_eq(action, "send"))
		shape_each(run->method->input, send_shape, run);
	for (uint32_t i = 0; str_eq(action, "pools") && good && i < n; i++)
		good = call_with_list(run, "ranks", (struct shape){.serial = i}, 3);
	for (uint32_t i = 0; str_eq(action, "attributes") && good && i < n; i += FILL_STEP)
		good = call_with_list(run, "attributes", (struct shape){.variant = 1, .first = i},
				      MIN(n - i, (uint32_t)FILL_STEP));
	for (uint32_t i = 0; str_eq(action, "reservations") && good && i < n; i += HOSTS_STEP)
		good = call_with_list(run, "addresses", (struct shape){.first = i},
				      MIN(n - i, (uint32_t)HOSTS_STEP));
}

/* ---- set-up ---- */

static bool
has_only_loopback(void)
{
	struct if_nameindex *all  = if_nameindex();
	bool                 only = all != NULL && all[0].if_index != 0 && all[1].if_index == 0;

	if (all != NULL)
		if_freenameindex(all);
	return only;
}

static int
load_tls(struct run *run, enum sec_component role)
{
	const char            *dir  = getenv("LARGEST_CERTS");
	_cleanup_(freep) char *ca   = str_format("%s/daosCA.crt", dir ?: "");
	_cleanup_(freep) char *cert = str_format("%s/%s.crt", dir ?: "", sec_component_name(role));
	_cleanup_(freep) char *key  = str_format("%s/%s.key", dir ?: "", sec_component_name(role));

	if (dir == NULL)
		return 0;
	if (ca == NULL || cert == NULL || key == NULL)
		return -ENOMEM;
	return sec_tls_load(&(struct cfg_transport){.ca_cert = ca, .cert = cert, .key = key},
			    role == SEC_COMPONENT_ADMIN ? SEC_ROLE_ADMIN : SEC_ROLE_SERVER,
			    &run->tls, NULL);
}

static int
connect_to(struct run *run, const char *ip, uint32_t port, const char *probe)
{
	_cleanup_(closep) int   fd   = open(probe, O_RDWR | O_CLOEXEC);
	struct rpc_channel_opts opts = {.host = ip, .port = (uint16_t)port};
	int                     r;

	opts.component = rpc_policy_allows(run->policy, SEC_COMPONENT_ADMIN) ? SEC_COMPONENT_ADMIN
									     : SEC_COMPONENT_SERVER;
	if (fd < 0)
		return -errno;
	(void)snprintf(run->folder, sizeof(run->folder), "%s.collected", probe);
	run->longest_ns = mmap(NULL, sizeof(uint64_t), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (run->longest_ns == MAP_FAILED)
		return -errno;
	r        = load_tls(run, opts.component) ?: loop_new(&run->loop);
	opts.tls = run->tls;
	if (r == 0)
		r = loop_timer_new(run->loop, on_settled, run->loop, &run->settle);
	if (r == 0)
		r = rpc_io_new(run->loop, 0, &run->io);
	return r < 0 ? r : rpc_channel_new(run->io, &opts, &run->channel);
}

static const char *
method_of(const char *action, const char *argument, uint32_t *ret_n)
{
	if (str_eq(action, "send"))
		return argument;
	if (str_to_u32(argument, 10, ret_n) < 0)
		return NULL;
	if (str_eq(action, "pools"))
		return "PoolCreate";
	if (str_eq(action, "reservations"))
		return "Reserve";
	return str_eq(action, "attributes") ? "SystemSetAttr" : NULL;
}

int
main(int argc, char **argv)
{
	struct run run = {0};
	uint32_t   port, n = 0;
	int        r;

	if (argc == 2 && str_eq(argv[1], "list"))
		return list();
	if (argc != 6 || str_to_u32(argv[2], 10, &port) < 0 ||
	    !select_method(&run, rpc_policy_by_name(method_of(argv[4], argv[5], &n))) ||
	    !has_only_loopback()) {
		fputs(usage, stderr);
		return 2;
	}
	r = connect_to(&run, argv[1], port, argv[3]);
	if (r == 0)
		act(&run, argv[4], n);
	else
		fprintf(stderr, "largest: %s\n", strerror(-r));
	rpc_status_fini(&run.status);
	rpc_channel_free(run.channel);
	rpc_io_free(run.io);
	sec_tls_free(run.tls);
	loop_timer_free(run.settle);
	loop_free(run.loop);
	return r < 0 || run.failed;
}
