/*
 * Reads and writes through an installed libdaos until SIGTERM, and counts what fails.
 *
 *	libdaos_load LIBRARY POOL CONTAINER
 *
 * LIBRARY is the path of libdaos.so.2. The container must exist, and its rd_fac decides the
 * redundancy. libdaos finds daos_agent by DAOS_AGENT_DRPC_DIR.
 *
 * It writes all keys once and prints "running". Each round then overwrites one key and verifies
 * another. After SIGTERM it verifies all keys and prints one line a figure: name, value, unit.
 * A read of an earlier version, or of none, is stale. The last pass is repeated while it has stale
 * reads, for up to two minutes. Keys that stay stale count as wrong.
 * The exit status is 1 if an operation failed or a value was wrong, and 3 if reads were only stale.
 */
#include <dlfcn.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define OBJECTS     16 /* so that every rank of a small pool holds some */
#define KEYS        256
#define VALUE_WORDS 512
#define READ_STRIDE 101
#define PAUSE_NS    10000000
#define SETTLE_S    120

/* Constants and types of the libdaos ABI, version 2. */
#define POOL_READ_WRITE      2
#define CONTAINER_READ_WRITE 2
#define OBJECT_READ_WRITE    4
#define OBJECT_TYPE_KV       8

struct object_id {
	uint64_t lo;
	uint64_t hi;
};

static struct {
	int (*init)(void);
	int (*pool_connect)(const char *pool, const char *system, unsigned flags, uint64_t *ret,
			    void *info, void *event);
	int (*pool_disconnect)(uint64_t pool, void *event);
	int (*cont_open)(uint64_t pool, const char *container, unsigned flags, uint64_t *ret,
			 void *info, void *event);
	int (*cont_close)(uint64_t container, void *event);
	int (*generate_oid)(uint64_t container, struct object_id *id, int type, uint32_t class,
			    uint16_t hints, uint32_t args);
	int (*kv_open)(uint64_t container, struct object_id id, unsigned mode, uint64_t *ret,
		       void *event);
	int (*kv_close)(uint64_t object, void *event);
	int (*kv_put)(uint64_t object, uint64_t transaction, uint64_t flags, const char *key,
		      uint64_t size, const void *value, void *event);
	int (*kv_get)(uint64_t object, uint64_t transaction, uint64_t flags, const char *key,
		      uint64_t *size, void *value, void *event);
} daos;

/* A put that failed may have been applied, so a key can hold any version in this range. */
struct key {
	uint64_t acknowledged;
	uint64_t attempted;
};

static volatile sig_atomic_t stopping;
static uint64_t              objects[OBJECTS];
static struct key            keys[KEYS];
static unsigned              operations;
static unsigned              failures;
static unsigned              wrong_values;
static unsigned              stale_reads;
static double                longest_s;

static double
now_s(void)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_MONOTONIC, &t);
	return (double)t.tv_sec + ((double)t.tv_nsec / 1e9);
}

static void *
checked(void *loaded)
{
	if (loaded == NULL) {
		(void)fprintf(stderr, "libdaos_load: %s\n", dlerror());
		exit(2);
	}
	return loaded;
}

static void
load_library(const char *path)
{
	void *library = checked(dlopen(path, RTLD_NOW | RTLD_GLOBAL));

	*(void **)&daos.init            = checked(dlsym(library, "daos_init"));
	*(void **)&daos.pool_connect    = checked(dlsym(library, "daos_pool_connect2"));
	*(void **)&daos.pool_disconnect = checked(dlsym(library, "daos_pool_disconnect"));
	*(void **)&daos.cont_open       = checked(dlsym(library, "daos_cont_open2"));
	*(void **)&daos.cont_close      = checked(dlsym(library, "daos_cont_close"));
	*(void **)&daos.generate_oid    = checked(dlsym(library, "daos_obj_generate_oid2"));
	*(void **)&daos.kv_open         = checked(dlsym(library, "daos_kv_open"));
	*(void **)&daos.kv_close        = checked(dlsym(library, "daos_kv_close"));
	*(void **)&daos.kv_put          = checked(dlsym(library, "daos_kv_put"));
	*(void **)&daos.kv_get          = checked(dlsym(library, "daos_kv_get"));
}

static void
require(int status, const char *what)
{
	if (status == 0)
		return;
	(void)fprintf(stderr, "libdaos_load: cannot %s: DAOS error %d\n", what, status);
	exit(2);
}

static bool
count(int status, double started_s, const char *what, const char *key)
{
	double seconds = now_s() - started_s;

	operations++;
	if (seconds > longest_s)
		longest_s = seconds;
	if (status != 0) {
		failures++;
		(void)fprintf(stderr, "libdaos_load: %s of %s: DAOS error %d\n", what, key, status);
	}
	return status == 0;
}

/* The first word is the version. */
static void
make_value(unsigned k, uint64_t version, uint64_t value[VALUE_WORDS])
{
	value[0] = version;
	for (size_t i = 1; i < VALUE_WORDS; i++)
		value[i] = (value[i - 1] * 6364136223846793005ULL) + k + 1;
}

static void
put(unsigned k)
{
	uint64_t value[VALUE_WORDS];
	char     name[16];
	double   started_s = now_s();

	(void)snprintf(name, sizeof(name), "key%u", k);
	make_value(k, ++keys[k].attempted, value);
	if (count(daos.kv_put(objects[k % OBJECTS], 0, 0, name, sizeof(value), value, NULL),
		  started_s, "put", name))
		keys[k].acknowledged = keys[k].attempted;
}

/* Returns false if the read was stale. */
static bool
is_current(unsigned k)
{
	uint64_t value[VALUE_WORDS] = {0};
	uint64_t expected[VALUE_WORDS];
	uint64_t size = sizeof(value);
	char     name[16];
	double   started_s = now_s();

	(void)snprintf(name, sizeof(name), "key%u", k);
	if (!count(daos.kv_get(objects[k % OBJECTS], 0, 0, name, &size, value, NULL), started_s,
		   "get", name))
		return true;
	if (size == 0)
		return false;
	make_value(k, value[0], expected);
	if (size == sizeof(value) && value[0] <= keys[k].attempted &&
	    memcmp(value, expected, sizeof(value)) == 0)
		return value[0] >= keys[k].acknowledged;
	wrong_values++;
	(void)fprintf(stderr, "libdaos_load: %s is damaged\n", name);
	return true;
}

/* libdaos reads from any replica, so one right answer proves little: a whole pass must be right. */
static void
verify_all(void)
{
	double   deadline_s = now_s() + SETTLE_S;
	unsigned stale;

	do {
		stale = 0;
		for (unsigned k = 0; k < KEYS; k++)
			stale += is_current(k) ? 0 : 1;
		stale_reads += stale;
	} while (stale != 0 && now_s() < deadline_s);
	wrong_values += stale;
	if (stale != 0)
		(void)fprintf(stderr, "libdaos_load: %u values are missing or outdated\n", stale);
}

static void
run(void)
{
	const struct timespec pause = {.tv_nsec = PAUSE_NS};

	for (unsigned k = 0; k < KEYS; k++)
		put(k);
	require(failures == 0 ? 0 : -1, "write the first values");
	longest_s = 0; /* it includes setting up connections */
	(void)puts("running");
	(void)fflush(stdout);
	for (unsigned round = 0; !stopping; round++) {
		put(round % KEYS);
		stale_reads += is_current(round * READ_STRIDE % KEYS) ? 0 : 1;
		(void)nanosleep(&pause, NULL);
	}
	verify_all();
}

static void
on_signal(int signum)
{
	stopping = 1;
}

int
main(int argc, char **argv)
{
	const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
	uint64_t               pool;
	uint64_t               container;

	if (argc != 4) {
		(void)fputs("usage: libdaos_load LIBRARY POOL CONTAINER\n", stderr);
		return 2;
	}
	load_library(argv[1]);
	require(daos.init(), "initialize libdaos");
	require(daos.pool_connect(argv[2], NULL, POOL_READ_WRITE, &pool, NULL, NULL),
		"connect to the pool");
	require(daos.cont_open(pool, argv[3], CONTAINER_READ_WRITE, &container, NULL, NULL),
		"open the container");
	for (unsigned i = 0; i < OBJECTS; i++) {
		struct object_id id = {.lo = 1000 + i};

		require(daos.generate_oid(container, &id, OBJECT_TYPE_KV, 0, 0, 0), "make an id");
		require(daos.kv_open(container, id, OBJECT_READ_WRITE, &objects[i], NULL),
			"open an object");
	}
	(void)sigaction(SIGTERM, &action, NULL);
	(void)sigaction(SIGINT, &action, NULL);
	run();
	(void)printf("io_operations %u count\nio_failures %u count\nio_wrong_values %u count\n"
		     "io_stale_reads %u count\nio_longest %.6f s\n",
		     operations, failures, wrong_values, stale_reads, longest_s);
	(void)fflush(stdout);
	for (unsigned i = 0; i < OBJECTS; i++)
		(void)daos.kv_close(objects[i], NULL);
	(void)daos.cont_close(container, NULL);
	(void)daos.pool_disconnect(pool, NULL);
	if (failures + wrong_values > 0)
		return 1;
	return stale_reads > 0 ? 3 : 0;
}
