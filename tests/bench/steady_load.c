/*
 * Keeps a running system busy until SIGTERM, and counts what fails.
 *
 *	steady_load KV_CONFIG POOL CONTAINER DMG_CONFIG
 *
 * One client puts values and reads them back, and connects to the pool again every few values.
 * Another sets a system attribute and reads it back. It prints "running" once both have done a
 * round, and at the end one line a figure: name, value, unit.
 */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <daos_control/attr.h>
#include <daos_embedded/kv.h>

#include "measure.h"

#define VALUES_PER_CONNECTION 16
#define PAUSE_NS              2000000

struct client {
	pthread_t thread;
	void     *handle;
	void (*round)(struct client *c, unsigned number);
	unsigned operations;
	unsigned failures;
	double   longest_s;
	double   started_s; /* of the present operation */
};

static const char       *pool_name;
static const char       *container_name;
static atomic_bool       stopping;
static pthread_barrier_t first_round;

/* Ends one operation and starts the next. Returns ok. */
static bool
count(struct client *c, bool ok, const char *error)
{
	double now = now_s();

	if (now - c->started_s > c->longest_s)
		c->longest_s = now - c->started_s;
	c->started_s = now;
	c->operations++;
	c->failures += !ok;
	if (!ok)
		(void)fprintf(stderr, "%s\n", error);
	return ok;
}

static void
put_and_get(struct client *c, struct daos_kv_cont *container, unsigned key, unsigned value)
{
	struct daos_kv_error e   = {.text = "a get returned another value than was put"};
	void                *got = NULL;
	size_t               len = 0;
	int r = daos_kv_put(container, &key, sizeof(key), &value, sizeof(value), &e);

	if (!count(c, r == 0, e.text))
		return;
	r = daos_kv_get(container, &key, sizeof(key), &got, &len, &e);
	(void)count(c, r == 0 && len == sizeof(value) && memcmp(got, &value, len) == 0, e.text);
	free(got);
}

static void
io_round(struct client *c, unsigned number)
{
	struct daos_kv_pool *pool      = NULL;
	struct daos_kv_cont *container = NULL;
	struct daos_kv_error e;

	if (!count(c, daos_kv_pool_connect(c->handle, pool_name, true, &pool, &e) == 0, e.text))
		return;
	if (count(c, daos_kv_cont_open(pool, container_name, true, &container, &e) == 0, e.text)) {
		for (unsigned key = 0; key < VALUES_PER_CONNECTION; key++)
			put_and_get(c, container, key, number);
		daos_kv_cont_close(container);
	}
	daos_kv_pool_disconnect(pool);
}

static void
control_round(struct client *c, unsigned number)
{
	struct daosctl_error e = {.text = "an attribute has another value than was set"};
	char                 value[16];
	struct daosctl_pair  pair = {.key = "steady_load", .value = value};
	struct daosctl_pairs got  = {0};
	int                  r;

	(void)snprintf(value, sizeof(value), "%u", number);
	if (!count(c, daosctl_system_set_attrs(c->handle, &pair, 1, &e) == 0, e.text))
		return;
	r = daosctl_system_get_attrs(c->handle, &pair.key, 1, &got, &e);
	(void)count(c, r == 0 && got.n == 1 && strcmp(got.v[0].value, value) == 0, e.text);
	daosctl_pairs_fini(&got);
}

static void *
run_client(void *arg)
{
	const struct timespec pause = {.tv_nsec = PAUSE_NS};
	struct client        *c     = arg;

	for (unsigned number = 0; !atomic_load(&stopping); number++) {
		c->started_s = now_s();
		c->round(c, number);
		if (number == 0) {
			c->longest_s = 0; /* the first round loads libraries and connects */
			(void)pthread_barrier_wait(&first_round);
		}
		(void)nanosleep(&pause, NULL);
	}
	return NULL;
}

static void
report(const char *name, const struct client *c)
{
	printf("%s_operations\t%u\tcount\n", name, c->operations);
	printf("%s_failures\t%u\tcount\n", name, c->failures);
	printf("%s_longest\t%.4f\ts\n", name, c->longest_s);
}

int
main(int argc, char **argv)
{
	struct client          io          = {.round = io_round};
	struct client          control     = {.round = control_round};
	struct daos_kv_system *system      = NULL;
	struct daosctl        *admin       = NULL;
	struct daos_kv_error   kv_error    = {0};
	struct daosctl_error   admin_error = {0};
	sigset_t               term;

	if (argc != 5)
		return 2;
	pool_name      = argv[2];
	container_name = argv[3];
	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	(void)pthread_sigmask(SIG_BLOCK, &term, NULL);
	if (daos_kv_system_open(&(struct daos_kv_options){.config_path = argv[1]}, &system,
				&kv_error) != 0 ||
	    daosctl_new(&(struct daosctl_options){.config_path = argv[4]}, &admin, &admin_error) !=
		0) {
		(void)fprintf(stderr, "%s%s\n", kv_error.text, admin_error.text);
		return 1;
	}
	io.handle      = system;
	control.handle = admin;
	if (pthread_barrier_init(&first_round, NULL, 3) != 0 ||
	    pthread_create(&io.thread, NULL, run_client, &io) != 0 ||
	    pthread_create(&control.thread, NULL, run_client, &control) != 0)
		return 1;
	(void)pthread_barrier_wait(&first_round);
	printf("running\n");
	(void)fflush(stdout);
	while (sigwaitinfo(&term, NULL) < 0)
		;
	atomic_store(&stopping, true);
	(void)pthread_join(io.thread, NULL);
	(void)pthread_join(control.thread, NULL);
	daos_kv_system_close(system);
	(void)daosctl_free(admin);
	report("io", &io);
	report("control", &control);
	return 0;
}
