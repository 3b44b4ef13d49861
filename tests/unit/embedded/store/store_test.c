#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sys/stat.h>

#include "store_fixture.h"

static const struct uuid pool = {STORE_FIXTURE_POOL};

static int
set_up(void **state)
{
	struct store_fixture *x = malloc(sizeof(*x));

	store_fixture_init(x);
	*state = x;
	return 0;
}

static int
tear_down(void **state)
{
	store_fixture_fini(*state);
	free(*state);
	return 0;
}

static void
count_shard(const struct store_shard_info *i, void *arg)
{
	assert_null(i->damage);
	++*(unsigned *)arg;
}

static unsigned
shards(struct store_fixture *x)
{
	unsigned n = 0;

	store_shards(x->store, count_shard, &n);
	return n;
}

/* Bytes that tell their place and the seed. */
static void
fill(uint8_t *p, size_t len, unsigned seed)
{
	for (size_t i = 0; i < len; i++)
		p[i] = (uint8_t)((i * 131 + i / 251 + seed) & 0xFF);
}

static void
a_shard_takes_its_space_and_gives_it_back(void **state)
{
	struct store_fixture *x = *state;
	struct stat           st;
	char                  path[200];

	assert_int_equal(store_fixture_create(x, 16 * MIB, 0), 0);
	(void)snprintf(path, sizeof(path), "%s/%s/vos-0", x->dir, pool.s);
	assert_int_equal(stat(path, &st), 0);
	assert_true((uint64_t)st.st_blocks * 512 >= 16 * MIB);
	assert_int_equal(shards(x), 1);

	assert_int_equal(store_fixture_create(x, 16 * MIB, 0), 0);
	assert_int_equal(store_fixture_create(x, 32 * MIB, 0), -EEXIST);
	assert_int_equal(store_fixture_create(x, 1 * MIB, 0), -EINVAL);

	assert_int_equal(store_fixture_space(x), 0);
	assert_int_equal(x->space.scm_total_bytes, 16 * MIB);
	assert_in_range(x->space.scm_free_bytes, 15 * MIB, 16 * MIB);

	assert_int_equal(
	    STORE_CALL(x, store_shard_destroy(x->store, &pool, 0, store_fixture_done, x)), 0);
	assert_int_equal(
	    STORE_CALL(x, store_shard_destroy(x->store, &pool, 0, store_fixture_done, x)), 0);
	assert_int_equal(stat(path, &st), -1);
	assert_int_equal(shards(x), 0);
	assert_int_equal(store_fixture_space(x), -ENOENT);
}

static void
values_of_all_sizes_come_back_after_a_restart(void **state)
{
	static const size_t   sizes[] = {1, 2, 1023, 1024, 1025, 4096, 65512, 65513, MIB - 1, MIB};
	struct store_fixture *x       = *state;
	uint8_t              *data    = malloc(MIB);
	char                  key[16];

	assert_int_equal(store_fixture_create(x, 32 * MIB, 0), 0);
	for (unsigned round = 0; round < 3; round++) {
		for (unsigned i = 0; i < ARRAY_SIZE(sizes); i++) {
			(void)snprintf(key, sizeof(key), "key%u", i);
			fill(data, sizes[i], i + round);
			assert_int_equal(store_fixture_put(x, key, data, sizes[i]), 0);
		}
		store_fixture_reopen(x);
		for (unsigned i = 0; i < ARRAY_SIZE(sizes); i++) {
			(void)snprintf(key, sizeof(key), "key%u", i);
			fill(data, sizes[i], i + round);
			assert_int_equal(store_fixture_get(x, key), 0);
			assert_int_equal(x->size_bytes, sizes[i]);
			assert_int_equal(x->len, sizes[i]);
			assert_memory_equal(x->data, data, sizes[i]);
		}
	}
	assert_int_equal(store_fixture_get(x, "other"), -ENOENT);
	free(data);
}

static void
a_value_in_parts_is_there_when_it_is_whole(void **state)
{
	struct store_fixture *x    = *state;
	struct store_at       at   = store_fixture_at("large");
	size_t                size = 2 * MIB + 5;
	uint8_t              *data = malloc(size);
	uint64_t              v;

	fill(data, size, 3);
	assert_int_equal(store_fixture_create(x, 32 * MIB, 0), 0);
	assert_int_equal(store_fixture_put(x, "large", "old", 3), 0);
	assert_int_equal(
	    STORE_CALL(x, store_put_begin(x->store, &at, size, store_fixture_begun, x)), 0);
	v = x->version;
	for (uint32_t part = 3; part-- > 0;) { /* the last one first */
		size_t len = part == 2 ? 5 : MIB;

		assert_int_equal(
		    STORE_CALL(x, store_put_end(x->store, &at, v, store_fixture_done, x)),
		    -ENODATA);
		assert_int_equal(store_fixture_get(x, "large"), 0);
		assert_int_equal(x->size_bytes, 3);
		for (int i = 0; i < 2; i++)
			assert_int_equal(
			    STORE_CALL(x, store_put_part(x->store, &at, v, part, data + part * MIB,
							 len, store_fixture_done, x)),
			    0);
	}
	for (int i = 0; i < 2; i++)
		assert_int_equal(
		    STORE_CALL(x, store_put_end(x->store, &at, v, store_fixture_done, x)), 0);
	store_fixture_reopen(x);
	for (uint32_t part = 0; part < 3; part++) {
		assert_int_equal(
		    STORE_CALL(x, store_get(x->store, &at, v, part, store_fixture_got, x)), 0);
		assert_int_equal(x->size_bytes, size);
		assert_int_equal(x->len, part == 2 ? 5 : MIB);
		assert_memory_equal(x->data, data + part * MIB, x->len);
	}
	assert_int_equal(store_fixture_put(x, "large", "new", 3), 0);
	assert_int_equal(STORE_CALL(x, store_get(x->store, &at, v, 1, store_fixture_got, x)),
			 -ESTALE);
	free(data);
}

static void
entries_are_listed_and_removed(void **state)
{
	struct store_fixture *x  = *state;
	struct store_at       at = store_fixture_at("b"), all = store_fixture_at("");

	assert_int_equal(store_fixture_create(x, 16 * MIB, 0), 0);
	assert_int_equal(store_fixture_put(x, "c", "3", 1), 0);
	assert_int_equal(store_fixture_put(x, "a", "1", 1), 0);
	assert_int_equal(store_fixture_put(x, "b", "2", 1), 0);
	assert_int_equal(STORE_CALL(x, store_list(x->store, &all, 2, store_fixture_listed, x)), 0);
	assert_string_equal(x->keys, "a b ");
	assert_int_equal(STORE_CALL(x, store_list(x->store, &at, 9, store_fixture_listed, x)), 0);
	assert_string_equal(x->keys, "c ");
	assert_int_equal(STORE_CALL(x, store_delete(x->store, &at, store_fixture_done, x)), 0);
	assert_int_equal(STORE_CALL(x, store_delete(x->store, &at, store_fixture_done, x)),
			 -ENOENT);
	assert_int_equal(STORE_CALL(x, store_list(x->store, &all, 9, store_fixture_listed, x)), 0);
	assert_string_equal(x->keys, "a c ");
	assert_int_equal(STORE_CALL(x, store_cont_destroy(x->store, &all, store_fixture_done, x)),
			 0);
	assert_int_equal(STORE_CALL(x, store_list(x->store, &all, 9, store_fixture_listed, x)), 0);
	assert_int_equal(x->n_items, 0);
}

static void
a_full_shard_refuses_and_can_be_emptied(void **state)
{
	struct store_fixture *x    = *state;
	struct store_at       all  = store_fixture_at("");
	uint8_t              *data = malloc(MIB);
	char                  key[16];
	unsigned              n = 0, m = 0;

	fill(data, MIB, 1);
	assert_int_equal(store_fixture_create(x, 16 * MIB, 0), 0);
	do
		(void)snprintf(key, sizeof(key), "%u", n++);
	while (store_fixture_put(x, key, data, 100000) == 0);
	assert_int_equal(x->err, -ENOSPC);
	assert_in_range(n, 120, 168);
	assert_int_equal(store_fixture_get(x, key), -ENOENT);
	assert_int_equal(store_fixture_get(x, "5"), 0);
	assert_int_equal(STORE_CALL(x, store_cont_destroy(x->store, &all, store_fixture_done, x)),
			 0);
	assert_int_equal(store_fixture_space(x), 0);
	assert_in_range(x->space.scm_free_bytes, 15 * MIB, 16 * MIB);
	do
		(void)snprintf(key, sizeof(key), "%u", m++);
	while (store_fixture_put(x, key, data, 100000) == 0);
	assert_in_range(m, n - 8, n + 8);
	free(data);
}

/* Opens the store again with a device of 64 MiB, and a shard that has half of it. */
static void
use_device(struct store_fixture *x)
{
	struct store_device_info i;

	store_fixture_add_device(x, 64 * MIB + 5000);
	store_fixture_reopen(x);
	assert_int_equal(store_fixture_create(x, 16 * MIB, 100 * MIB), -ENOSPC);
	assert_int_equal(shards(x), 0);
	assert_int_equal(store_fixture_create(x, 16 * MIB, 20 * MIB), 0);
	assert_int_equal(store_device_info(x->store, &x->device.uuid, &i), 0);
	assert_int_equal(i.total_bytes, 64 * MIB);
	assert_int_equal(i.free_bytes, 32 * MIB);
}

static void
large_values_lie_on_the_device(void **state)
{
	static const size_t   sizes[] = {32 * KIB, 100001, MIB - 1, MIB};
	struct store_fixture *x       = *state;
	uint8_t              *data    = malloc(MIB);
	uint64_t              used    = 0;
	char                  key[16];

	use_device(x);
	for (unsigned round = 0; round < 40; round++) { /* more than fits without reuse */
		for (unsigned i = 0; i < ARRAY_SIZE(sizes); i++) {
			(void)snprintf(key, sizeof(key), "key%u", i);
			fill(data, sizes[i], i + round);
			assert_int_equal(store_fixture_put(x, key, data, sizes[i]), 0);
		}
	}
	store_fixture_reopen(x);
	for (unsigned i = 0; i < ARRAY_SIZE(sizes); i++) {
		(void)snprintf(key, sizeof(key), "key%u", i);
		fill(data, sizes[i], i + 39);
		assert_int_equal(store_fixture_get(x, key), 0);
		assert_int_equal(x->len, sizes[i]);
		assert_memory_equal(x->data, data, sizes[i]);
		used += (sizes[i] + 4095) / 4096 * 4096;
	}
	assert_int_equal(store_fixture_space(x), 0);
	assert_int_equal(x->space.data_total_bytes, 32 * MIB);
	assert_int_equal(x->space.data_free_bytes, 32 * MIB - used);
	assert_in_range(x->space.scm_free_bytes, 15 * MIB, 16 * MIB);
	free(data);
}

static void
a_full_device_leaves_values_to_the_scm(void **state)
{
	struct store_fixture *x    = *state;
	struct store_at       all  = store_fixture_at("");
	uint8_t              *data = malloc(MIB);
	char                  key[16];
	unsigned              n = 0;

	use_device(x);
	fill(data, MIB, 1);
	do
		(void)snprintf(key, sizeof(key), "%u", n++);
	while (store_fixture_put(x, key, data, MIB) == 0);
	assert_int_equal(x->err, -ENOSPC);
	assert_in_range(n, 44, 48);
	assert_int_equal(store_fixture_get(x, "40"), 0);
	assert_memory_equal(x->data, data, MIB);
	assert_int_equal(STORE_CALL(x, store_cont_destroy(x->store, &all, store_fixture_done, x)),
			 0);
	assert_int_equal(store_fixture_space(x), 0);
	assert_int_equal(x->space.data_free_bytes, 32 * MIB);
	free(data);
}

static void
an_unfinished_value_is_forgotten_when_nobody_goes_on(void **state)
{
	struct store_fixture *x    = *state;
	struct store_at       at   = store_fixture_at("large");
	uint8_t              *data = calloc(1, MIB);
	uint64_t              v, begun;

	x->opts.idle_ms = 1;
	store_fixture_reopen(x);
	assert_int_equal(store_fixture_create(x, 16 * MIB, 0), 0);
	assert_int_equal(
	    STORE_CALL(x, store_put_begin(x->store, &at, 2 * MIB, store_fixture_begun, x)), 0);
	v = x->version;
	assert_int_equal(
	    STORE_CALL(x, store_put_part(x->store, &at, v, 0, data, MIB, store_fixture_done, x)),
	    0);
	begun = loop_now_ms(x->loop);
	while (loop_now_ms(x->loop) < begun + 5)
		loop_run_once(x->loop, false);
	assert_int_equal(
	    STORE_CALL(x, store_put_begin(x->store, &at, 2 * MIB, store_fixture_begun, x)), 0);
	assert_int_equal(
	    STORE_CALL(x, store_put_part(x->store, &at, v, 1, data, MIB, store_fixture_done, x)),
	    -ENOENT);
	assert_int_equal(store_fixture_space(x), 0);
	assert_in_range(x->space.scm_free_bytes, 15 * MIB, 16 * MIB);
	free(data);
}

/* The device counts, not the small file on the SCM. */
static void
a_value_larger_than_the_scm_fits_on_the_device(void **state)
{
	struct store_fixture *x    = *state;
	struct store_at       at   = store_fixture_at("large");
	uint8_t              *data = malloc(MIB);
	uint64_t              v;

	store_fixture_add_device(x, 64 * MIB);
	store_fixture_reopen(x);
	assert_int_equal(store_fixture_create(x, 4 * MIB, 32 * MIB), 0);
	assert_int_equal(
	    STORE_CALL(x, store_put_begin(x->store, &at, 40 * MIB, store_fixture_begun, x)),
	    -ENOSPC);
	assert_int_equal(
	    STORE_CALL(x, store_put_begin(x->store, &at, 20 * MIB, store_fixture_begun, x)), 0);
	v = x->version;
	for (uint32_t part = 0; part < 20; part++) {
		fill(data, MIB, part);
		assert_int_equal(STORE_CALL(x, store_put_part(x->store, &at, v, part, data, MIB,
							      store_fixture_done, x)),
				 0);
	}
	assert_int_equal(STORE_CALL(x, store_put_end(x->store, &at, v, store_fixture_done, x)), 0);
	assert_int_equal(STORE_CALL(x, store_get(x->store, &at, v, 13, store_fixture_got, x)), 0);
	fill(data, MIB, 13);
	assert_int_equal(x->size_bytes, 20 * MIB);
	assert_memory_equal(x->data, data, MIB);
	free(data);
}

static void
a_changed_device_is_noticed_and_counted(void **state)
{
	struct store_fixture    *x = *state;
	struct store_device_info i;
	uint8_t                 *data = malloc(MIB);
	uint8_t                 *disk = malloc(64 * MIB);
	int                      fd;

	use_device(x);
	fill(data, MIB, 1);
	assert_int_equal(store_fixture_put(x, "a", data, MIB), 0);
	fd = open(x->device_path, O_RDWR | O_CLOEXEC);
	assert_int_equal(read(fd, disk, 64 * MIB), 64 * MIB);
	for (size_t at = 0; at < 64 * MIB; at += 4096)
		disk[at + 77] ^= 1;
	assert_int_equal(pwrite(fd, disk, 64 * MIB, 0), 64 * MIB);
	close(fd);
	assert_int_equal(store_fixture_get(x, "a"), -EBADMSG);
	assert_int_equal(x->n_reports, 1);
	assert_non_null(strstr(x->report, STORE_FIXTURE_POOL "/vos-0"));
	assert_int_equal(store_device_info(x->store, &x->device.uuid, &i), 0);
	assert_int_equal(i.checksum_errors, 1);
	assert_false(i.faulty);

	assert_int_equal(store_device_set_faulty(x->store, &x->device.uuid), 0);
	store_fixture_reopen(x);
	assert_int_equal(store_device_info(x->store, &x->device.uuid, &i), 0);
	assert_true(i.faulty);
	assert_int_equal(store_fixture_get(x, "a"), -EIO);
	assert_int_equal(store_fixture_put(x, "a", data, MIB), 0); /* to the SCM */
	assert_int_equal(store_fixture_get(x, "a"), 0);
	assert_memory_equal(x->data, data, MIB);
	free(disk);
	free(data);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	    T(a_shard_takes_its_space_and_gives_it_back),
	    T(values_of_all_sizes_come_back_after_a_restart),
	    T(a_value_in_parts_is_there_when_it_is_whole),
	    T(entries_are_listed_and_removed),
	    T(a_full_shard_refuses_and_can_be_emptied),
	    T(large_values_lie_on_the_device),
	    T(a_full_device_leaves_values_to_the_scm),
	    T(a_value_larger_than_the_scm_fits_on_the_device),
	    T(an_unfinished_value_is_forgotten_when_nobody_goes_on),
	    T(a_changed_device_is_noticed_and_counted),
#undef T
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
