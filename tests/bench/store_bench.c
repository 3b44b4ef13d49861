/*
 * A store against what its storage can do, in turns: durable 4 KiB values against plain LMDB with as many
 * values a commit, and 1 MiB values on a device.
 *
 *	store_bench [directory]	(default: a new one in /var/tmp, which is a disk)
 *
 * One line a figure: name, value, unit.
 */
#include <fcntl.h>
#include <lmdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/fs.h"
#include "measure.h"
#include "store/store.h"

#define BATCH        64 /* values under way, and in a commit of plain LMDB */
#define ROUNDS       8
#define ROUND_PUTS   1024
#define SMALL        4096
#define LARGE        MIB
#define LARGE_WAY    32 /* under way */
#define LARGE_N      512
#define SHARD_BYTES  (512 * MIB)
#define DEVICE_BYTES (1024 * MIB)

static const struct uuid pool   = {"11111111-2222-3333-4444-555555555555"};
static const struct uuid cont   = {"aaaaaaaa-0000-0000-0000-000000000001"};
static const struct uuid device = {"dddddddd-0000-0000-0000-000000000001"};

static void
check(int err, const char *what)
{
	if (err == 0)
		return;
	(void)fprintf(stderr, "%s: error %d\n", what, err);
	exit(1);
}

/* ---- plain LMDB ---- */

struct plain {
	MDB_env *env;
	MDB_dbi  dbi;
};

static void
open_plain(struct plain *p, const char *dir)
{
	char     path[256];
	MDB_txn *txn;

	(void)snprintf(path, sizeof(path), "%s/plain", dir);
	check(mdb_env_create(&p->env), "mdb_env_create");
	check(mdb_env_set_mapsize(p->env, SHARD_BYTES), "mdb_env_set_mapsize");
	check(mdb_env_open(p->env, path, MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOTLS, 0600),
	      "mdb_env_open");
	check(mdb_txn_begin(p->env, NULL, 0, &txn), "mdb_txn_begin");
	check(mdb_dbi_open(txn, NULL, 0, &p->dbi), "mdb_dbi_open");
	check(mdb_txn_commit(txn), "mdb_txn_commit");
}

static double
put_plain(struct plain *p, unsigned first, void *value)
{
	double begin = now_s();

	for (unsigned i = 0; i < ROUND_PUTS; i += BATCH) {
		MDB_txn *txn;

		check(mdb_txn_begin(p->env, NULL, 0, &txn), "mdb_txn_begin");
		for (unsigned k = 0; k < BATCH; k++) {
			char    name[32];
			MDB_val key  = {.mv_data = name,
					.mv_size = (size_t)snprintf(name, sizeof(name), "key %u",
								    first + i + k)};
			MDB_val data = {.mv_data = value, .mv_size = SMALL};

			check(mdb_put(txn, p->dbi, &key, &data, 0), "mdb_put");
		}
		check(mdb_txn_commit(txn), "mdb_txn_commit");
	}
	return now_s() - begin;
}

/* ---- the store ---- */

struct bench {
	struct loop  *loop;
	struct store *store;
	unsigned      next, end, under_way;
	bool          reads;
	size_t        len;
	void         *value;
};

struct op {
	struct bench   *b;
	char            name[32];
	struct store_at at;
};

static void start_op(struct op *op);

static void
op_done(int err, void *arg)
{
	check(err, "store");
	start_op(arg);
}

static void
op_got(int err, const struct store_value *v, void *arg)
{
	op_done(err, arg);
}

static void
start_op(struct op *op)
{
	struct bench *b = op->b;

	if (b->next == b->end) {
		b->under_way--;
		free(op);
		return;
	}
	op->at = (struct store_at){
	    .pool    = pool,
	    .cont    = cont,
	    .key     = op->name,
	    .key_len = (size_t)snprintf(op->name, sizeof(op->name), "key %u", b->next++)};
	if (b->reads)
		check(store_get(b->store, &op->at, 0, 0, op_got, op), "store_get");
	else
		check(store_put(b->store, &op->at, b->value, b->len, op_done, op), "store_put");
}

static double
run(struct bench *b, unsigned first, unsigned n, unsigned under_way)
{
	double begin = now_s();

	b->next      = first;
	b->end       = first + n;
	b->under_way = under_way;
	for (unsigned i = 0; i < under_way; i++) {
		struct op *op = calloc(1, sizeof(*op));

		check(op == NULL, "memory");
		op->b = b;
		start_op(op);
	}
	while (b->under_way > 0)
		loop_run_once(b->loop, true);
	return now_s() - begin;
}

static void
created(int err, void *arg)
{
	check(err, "store_shard_create");
	*(bool *)arg = true;
}

static void
open_store(struct bench *b, const char *dir, const char *device_path)
{
	struct store_device d = {.uuid = device, .path = device_path, .size_bytes = DEVICE_BYTES};
	struct store_opts   o = {
	      .dir = dir, .targets = 1, .cluster_bytes = 64 * MIB, .devices = &d, .n_devices = 1};
	struct fault f    = FAULT_INIT;
	bool         done = false;

	check(loop_new(&b->loop), "loop");
	check(store_open(b->loop, &o, &b->store, &f), f.description);
	check(store_shard_create(b->store, &pool, 0, SHARD_BYTES, DEVICE_BYTES, 0, created, &done),
	      "store_shard_create");
	while (!done)
		loop_run_once(b->loop, true);
}

/* A device whose blocks have all been written once, as one in use has them. */
static void
make_device(const char *path, const void *block)
{
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	for (unsigned i = 0; i < DEVICE_BYTES / LARGE; i++)
		check(write(fd, block, LARGE) != LARGE, "write");
	check(fsync(fd), "fsync");
	close(fd);
}

int
main(int argc, char **argv)
{
	char         own[] = "/var/tmp/daos-store-bench-XXXXXX", path[256];
	const char  *dir   = argc > 1 ? argv[1] : mkdtemp(own);
	struct bench b     = {.len = SMALL};
	struct plain p;
	double       plain = 0, store = 0, reads, large_put, large_get;

	check(dir == NULL || posix_memalign(&b.value, 4096, LARGE) != 0, "set-up");
	memset(b.value, 0x5A, LARGE);
	(void)snprintf(path, sizeof(path), "%s/device", dir);
	make_device(path, b.value);
	open_plain(&p, dir);
	open_store(&b, dir, path);
	for (unsigned i = 0; i < ROUNDS; i++) {
		plain += put_plain(&p, i * ROUND_PUTS, b.value);
		store += run(&b, i * ROUND_PUTS, ROUND_PUTS, BATCH);
	}
	b.reads   = true;
	reads     = run(&b, 0, ROUNDS * ROUND_PUTS, BATCH);
	b.reads   = false;
	b.len     = LARGE;
	large_put = run(&b, 1000000, LARGE_N, LARGE_WAY);
	b.reads   = true;
	large_get = run(&b, 1000000, LARGE_N, LARGE_WAY);
	printf("store_put_4k\t%.0f\t1/s\n", ROUNDS * ROUND_PUTS / store);
	printf("store_put_4k_share\t%.1f\t%%\n", 100 * plain / store);
	printf("store_get_4k\t%.0f\t1/s\n", ROUNDS * ROUND_PUTS / reads);
	printf("store_put_1m\t%.0f\tMiB/s\n", LARGE_N / large_put);
	printf("store_get_1m\t%.0f\tMiB/s\n", LARGE_N / large_get);
	store_close(b.store);
	loop_free(b.loop);
	mdb_env_close(p.env);
	free(b.value);
	return argc > 1 ? 0 : fs_remove_tree(dir) < 0;
}
