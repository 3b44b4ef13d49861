/*
 * Hosts that hang do not delay other hosts, and every address of a name is tried.
 * getaddrinfo() is mocked: a name is a list of addresses joined by '+', and "hang" blocks.
 */
#define FIXTURE_WAIT_MS 200000 /* a thousand TLS connections on a busy machine */
#include "rpc_fixture.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <sys/resource.h>

#define HOSTS 1000

#define LOOPBACK_REFUSES "127.0.0.2"
#define LOOPBACK_MUTE    "127.0.0.3" /* accepts the connection and sends nothing */
#define LOOPBACK_DROPS   "127.0.0.4" /* ignores the SYN */

static pthread_rwlock_t resolver_lock = PTHREAD_RWLOCK_INITIALIZER;

struct mock_address {
	struct addrinfo     info;
	struct sockaddr_in  v4;
	struct sockaddr_in6 v6;
};

int
getaddrinfo(const char *name, const char *service, const struct addrinfo *req,
	    struct addrinfo **pai)
{
	char                 copy[128], *rest = copy;
	uint32_t             port = 0;
	struct mock_address *a;

	if (str_eq(name, "hang")) {
		pthread_rwlock_rdlock(&resolver_lock);
		pthread_rwlock_unlock(&resolver_lock);
		return EAI_AGAIN;
	}
	(void)snprintf(copy, sizeof(copy), "%s", name);
	(void)str_to_u32(service, 10, &port);
	a = calloc(8, sizeof(*a));
	if (a == NULL)
		return EAI_MEMORY;
	do {
		const char *text  = strsep(&rest, "+");
		bool        is_v4 = inet_pton(AF_INET, text, &a->v4.sin_addr) == 1;

		(void)inet_pton(AF_INET6, text, &a->v6.sin6_addr);
		a->v4.sin_family  = AF_INET;
		a->v6.sin6_family = AF_INET6;
		a->v4.sin_port = a->v6.sin6_port = htons((uint16_t)port);
		a->info.ai_family                = is_v4 ? AF_INET : AF_INET6;
		a->info.ai_addr    = is_v4 ? (struct sockaddr *)&a->v4 : (struct sockaddr *)&a->v6;
		a->info.ai_addrlen = is_v4 ? sizeof(a->v4) : sizeof(a->v6);
		*pai               = &a->info;
		pai                = &a->info.ai_next;
		a++;
	} while (rest != NULL);
	return 0;
}

void
freeaddrinfo(struct addrinfo *ai)
{
	free(ai);
}

struct bad_hosts {
	int mute, drops, filler;
};

static int
open_socket(const char *ip, uint16_t port, int backlog)
{
	struct sockaddr_in addr = {.sin_family = AF_INET, .sin_port = htons(port)};
	int                fd   = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		abort();
	assert_int_equal(inet_pton(AF_INET, ip, &addr.sin_addr), 1);
	if (backlog < 0) {
		assert_int_equal(connect(fd, (struct sockaddr *)&addr, sizeof(addr)), 0);
		return fd;
	}
	assert_int_equal(bind(fd, (struct sockaddr *)&addr, sizeof(addr)), 0);
	assert_int_equal(listen(fd, backlog), 0);
	return fd;
}

static void
bad_hosts_init(struct bad_hosts *bad, uint16_t port)
{
	bad->mute   = open_socket(LOOPBACK_MUTE, port, HOSTS);
	bad->drops  = open_socket(LOOPBACK_DROPS, port, 0);
	bad->filler = open_socket(LOOPBACK_DROPS, port, -1); /* fills the accept queue */
}

static void
bad_hosts_fini(const struct bad_hosts *bad)
{
	close(bad->mute);
	close(bad->drops);
	close(bad->filler);
}

static void
expect_call(struct fixture *f, const char *name, uint32_t fault)
{
	struct rpc_channel_opts opts  = fixture_channel_opts(f);
	struct fixture_reply    reply = {0};

	opts.host = name;
	if (fault == FAULT_CLIENT_CONNECTION_TIMED_OUT)
		opts.connect_ms = 50;
	assert_int_equal(rpc_channel_new(f->io, &opts, &f->ch), 0);
	for (int i = 0; i < 2; i++) { /* the channel stays usable */
		reply.n = 0;
		fixture_echo_call(f, f->ch, "hello", &reply);
		if (reply.status.fault.code != fault || (fault == 0 && reply.status.code != RPC_OK))
			fail_msg("%s: %s", name, reply.status.message);
	}
	fixture_reply_fini(&reply);
	f->ch = rpc_channel_free(f->ch);
}

static void
test_every_address_is_tried(void **state)
{
	_cleanup_(closep) int has_ipv6 = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);

	for (unsigned tls = 0; tls <= 1; tls++) {
		struct fixture   f = {0};
		struct bad_hosts bad;

		fixture_start(&f, tls, tls, NULL);
		bad_hosts_init(&bad, rpc_server_port(f.server));
		expect_call(&f, LOOPBACK_REFUSES "+127.0.0.1", 0);
		expect_call(&f, LOOPBACK_DROPS "+" LOOPBACK_MUTE "+127.0.0.1", 0);
		if (has_ipv6 >= 0)
			expect_call(&f, LOOPBACK_REFUSES "+::ffff:127.0.0.1", 0);
		expect_call(&f, "::ffff:" LOOPBACK_REFUSES "+" LOOPBACK_REFUSES,
			    FAULT_CLIENT_CONNECTION_REFUSED);
		expect_call(&f, LOOPBACK_DROPS "+::ffff:" LOOPBACK_DROPS,
			    FAULT_CLIENT_CONNECTION_TIMED_OUT);
		bad_hosts_fini(&bad);
		fixture_stop(&f);
	}
}

struct run {
	struct fixture           f;
	struct rpc_fanout_target targets[HOSTS];
	struct rpc_fanout       *fanout;
	struct rpc_call         *held[HOSTS];
	unsigned                 n_held, n_results, n_ok, n_refused, done;
};

static void
on_result(size_t index, const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct run *run = arg;

	run->n_results++;
	run->n_ok += status->code == RPC_OK;
	run->n_refused += status->fault.code == FAULT_CLIENT_CONNECTION_REFUSED;
}

static void
on_done(void *arg)
{
	((struct run *)arg)->done++;
}

/* The targets cycle through `names`, except for the last one, which is the server. */
static void
start_fanout(struct run *run, const char *const *names, size_t n_names, rlim_t open_files)
{
	static const Mgmt__LeaderQueryReq req  = MGMT__LEADER_QUERY_REQ__INIT;
	struct rpc_fanout_opts            opts = {
		       .channel   = fixture_channel_opts(&run->f),
		       .service   = &mgmt__mgmt_svc__descriptor,
		       .method    = "LeaderQuery",
		       .targets   = run->targets,
		       .n_targets = HOSTS,
		       .on_result = on_result,
		       .on_done   = on_done,
		       .arg       = run,
        };
	struct rlimit limit;

	opts.channel.connect_ms = 2 * FIXTURE_WAIT_MS; /* a host that hangs never times out */
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	limit.rlim_cur = open_files;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
	for (size_t i = 0; i < HOSTS; i++)
		run->targets[i] = (struct rpc_fanout_target){
		    .host = names[i % n_names], .port = opts.channel.port, .req = &req.base};
	run->targets[HOSTS - 1].host = "127.0.0.1+127.0.0.1";
	assert_int_equal(rpc_fanout_start(run->f.io, &opts, &run->fanout), 0);
}

static bool
hold_until_all_were_asked(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	struct run *run = arg;

	if (run->n_held == HOSTS)
		return true;
	rpc_call_defer(call);
	run->held[run->n_held++] = call;
	return false;
}

static void
test_all_hosts_are_asked_before_any_answers(void **state)
{
	struct run run = {0};

	fixture_start(&run.f, 0, false,
		      &(struct rpc_server_opts){.gate = hold_until_all_were_asked, .arg = &run});
	start_fanout(&run, (const char *[]){"127.0.0.1"}, 1, 4096);
	fixture_wait(&run.f, &run.n_held, HOSTS);
	for (size_t i = 0; i < HOSTS; i++)
		rpc_call_resume(run.held[i]);
	fixture_wait(&run.f, &run.done, 1);
	assert_int_equal(run.n_ok, HOSTS);
	fixture_stop(&run.f);
}

static void
test_last_host_answers_while_all_others_hang(void **state)
{
	const char      *names[] = {"hang", LOOPBACK_MUTE, LOOPBACK_DROPS,
				    LOOPBACK_DROPS "+" LOOPBACK_MUTE};
	struct run       run     = {0};
	struct bad_hosts bad;

	fixture_start(&run.f, 0, true, NULL);
	bad_hosts_init(&bad, rpc_server_port(run.f.server));
	pthread_rwlock_wrlock(&resolver_lock);
	start_fanout(&run, names, ARRAY_SIZE(names), 4096);
	fixture_wait(&run.f, &run.n_results, 1);
	assert_int_equal(run.n_ok, 1);
	rpc_fanout_cancel(run.fanout);
	fixture_stop(&run.f); /* returns although the lookups still hang */
	pthread_rwlock_unlock(&resolver_lock);
	bad_hosts_fini(&bad);
}

static void
test_more_hosts_than_open_files(void **state)
{
	struct run run = {0};

	fixture_start(&run.f, 0, false, NULL);
	start_fanout(&run, (const char *[]){LOOPBACK_REFUSES}, 1, 60);
	fixture_wait(&run.f, &run.done, 1);
	assert_int_equal(run.n_refused, HOSTS - 1);
	assert_int_equal(run.n_ok, 1);
	fixture_stop(&run.f);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_every_address_is_tried),
	    cmocka_unit_test(test_more_hosts_than_open_files),
	    cmocka_unit_test(test_all_hosts_are_asked_before_any_answers),
	    cmocka_unit_test(test_last_host_answers_while_all_others_hang),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
