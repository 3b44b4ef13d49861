#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sys/stat.h>

#include "store_fixture.h"

#define SHARD_BYTES (4 * MIB)
#define KEYS        40
#define FLIPS       150

static uint8_t  value[200000];
static uint32_t seed = 1;

static uint32_t
draw(uint32_t bound)
{
	seed = seed * 1664525 + 1013904223;
	return (uint32_t)((uint64_t)seed * bound >> 32);
}

/* Sizes on both sides of what lies in a record, in the file, and on the device. */
static size_t
size_of(unsigned i)
{
	static const size_t sizes[] = {1, 700, 1024, 1025, 4096, 20000, 40000, 150000};

	return sizes[i % ARRAY_SIZE(sizes)];
}

static void
name(unsigned i, char key[16])
{
	(void)snprintf(key, 16, "key%u", i);
}

static void
fill(struct store_fixture *x)
{
	char key[16];

	for (size_t i = 0; i < sizeof(value); i++)
		value[i] = (uint8_t)(i * 7 + i / 256);
	for (unsigned round = 0; round < 2; round++) /* replaced ones leave free pages */
		for (unsigned i = 0; i < KEYS; i++) {
			name(i, key);
			assert_int_equal(store_fixture_put(x, key, value + i + round, size_of(i)),
					 0);
		}
}

/* A key's answer, checked as it comes. */
struct reading {
	unsigned        key, *waiting, *bad;
	char            name[16];
	struct store_at at;
};

static void
check_value(int err, const struct store_value *v, void *arg)
{
	struct reading *r = arg;

	--*r->waiting;
	if (err != 0) {
		assert_int_equal(err, -EBADMSG);
		++*r->bad;
		return;
	}
	assert_int_equal(v->len, size_of(r->key));
	assert_memory_equal(v->data, value + r->key + 1, v->len);
}

/* What is read is what was written, or an error says that it is damaged. Returns the errors. */
static unsigned
read_all(struct store_fixture *x)
{
	struct store_at all = store_fixture_at("");
	struct reading  readings[KEYS];
	unsigned        bad = 0, waiting = KEYS;
	int             r;

	for (unsigned i = 0; i < KEYS; i++) {
		readings[i] = (struct reading){.key = i, .waiting = &waiting, .bad = &bad};
		name(i, readings[i].name);
		readings[i].at = store_fixture_at(readings[i].name);
		assert_int_equal(
		    store_get(x->store, &readings[i].at, 0, 0, check_value, &readings[i]), 0);
	}
	r = STORE_CALL(x, store_list(x->store, &all, KEYS + 1, store_fixture_listed, x));
	assert_int_equal(waiting, 0); /* answers come in the order of the calls */
	if (r == 0)
		assert_int_equal(x->n_items, KEYS);
	else
		assert_int_equal(r, -EBADMSG);
	return bad;
}

static int
open_shard(struct store_fixture *x)
{
	char path[200];
	int  fd;

	(void)snprintf(path, sizeof(path), "%s/%s/vos-0", x->dir, STORE_FIXTURE_POOL);
	fd = open(path, O_RDWR | O_CLOEXEC);
	assert_true(fd >= 0);
	return fd;
}

static void
see_damage(const struct store_shard_info *i, void *arg)
{
	struct store_fixture *x = arg;

	(void)snprintf(x->report, sizeof(x->report), "%s", i->damage != NULL ? i->damage : "");
}

static void
a_flipped_bit_is_never_served(void **state)
{
	struct store_fixture x;
	uint8_t             *whole = malloc(SHARD_BYTES), *now = malloc(SHARD_BYTES), *page;
	uint8_t              flipped;
	unsigned             found = 0;
	int                  fd;

	store_fixture_init(&x);
	store_fixture_add_device(&x, 64 * MIB);
	store_fixture_reopen(&x);
	assert_int_equal(store_fixture_create(&x, SHARD_BYTES, 16 * MIB), 0);
	fill(&x);
	x.store = store_close(x.store);
	fd      = open_shard(&x);
	assert_int_equal(pread(fd, whole, SHARD_BYTES, 0), SHARD_BYTES);
	for (unsigned n = 0; n < FLIPS; n++) {
		uint32_t at;

		do { /* a page with something in it, its header as often as its middle */
			at   = draw(SHARD_BYTES / 4096) * 4096;
			page = whole + at;
		} while (page[10] == 0 && page[0] == 0);
		at += n % 2 == 0 ? draw(64) : draw(4096);
		flipped = whole[at] ^ (uint8_t)(1 << n % 8);
		assert_int_equal(pwrite(fd, &flipped, 1, at), 1);
		store_fixture_open(&x);
		found += read_all(&x) > 0;
		x.store = store_close(x.store);
		assert_int_equal(pwrite(fd, whole + at, 1, at), 1);
		assert_int_equal(pread(fd, now, SHARD_BYTES, 0), SHARD_BYTES);
		if (memcmp(now, whole, SHARD_BYTES) != 0) /* the store changed something itself */
			assert_int_equal(pwrite(fd, whole, SHARD_BYTES, 0), SHARD_BYTES);
	}
	assert_true(found > FLIPS / 4);
	close(fd);
	free(whole);
	free(now);
	store_fixture_fini(&x);
}

static void
a_truncated_file_is_named(void **state)
{
	static const off_t   sizes[] = {0, 100, 4096, SHARD_BYTES / 2, SHARD_BYTES - 1};
	struct store_fixture x;
	int                  fd;

	for (unsigned i = 0; i < ARRAY_SIZE(sizes); i++) {
		store_fixture_init(&x);
		assert_int_equal(store_fixture_create(&x, SHARD_BYTES, 0), 0);
		assert_int_equal(store_fixture_put(&x, "a", "1", 1), 0);
		x.store = store_close(x.store);
		fd      = open_shard(&x);
		assert_int_equal(ftruncate(fd, sizes[i]), 0);
		close(fd);
		store_fixture_open(&x);
		assert_int_equal(store_fixture_get(&x, "a"), -EBADMSG);
		assert_int_equal(store_fixture_put(&x, "a", "1", 1), -EBADMSG);
		store_shards(x.store, see_damage, &x);
		assert_non_null(strstr(x.report, STORE_FIXTURE_POOL "/vos-0 is damaged"));
		assert_int_equal(
		    STORE_CALL(&x, store_shard_destroy(x.store, &(struct uuid){STORE_FIXTURE_POOL},
						       0, store_fixture_done, &x)),
		    0);
		assert_int_equal(store_fixture_create(&x, SHARD_BYTES, 0), 0);
		assert_int_equal(store_fixture_get(&x, "a"), -ENOENT);
		store_fixture_fini(&x);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_flipped_bit_is_never_served),
	    cmocka_unit_test(a_truncated_file_is_named),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
