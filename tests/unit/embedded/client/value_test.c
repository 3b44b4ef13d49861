#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>

#include "client/client_private.h"

/* Values are found by these places: they may never change. */
static void
keys_keep_their_places(void **state)
{
	static const struct {
		const char *key;
		size_t      of_1, of_3, of_8, of_1000;
	} rows[] = {
	    {"a", 0, 0xC1D04330U % 3, 0xC1D04330U % 8, 0xC1D04330U % 1000},
	    {"123456789", 0, 0xE3069283U % 3, 0xE3069283U % 8, 0xE3069283U % 1000},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		size_t len = strlen(rows[i].key);

		assert_int_equal(dae_place(rows[i].key, len, 1), rows[i].of_1);
		assert_int_equal(dae_place(rows[i].key, len, 3), rows[i].of_3);
		assert_int_equal(dae_place(rows[i].key, len, 8), rows[i].of_8);
		assert_int_equal(dae_place(rows[i].key, len, 1000), rows[i].of_1000);
	}
}

static void
keys_spread_over_all_places(void **state)
{
	unsigned n[16] = {0};
	char     key[16];

	for (unsigned i = 0; i < 16000; i++)
		n[dae_place(key, (size_t)snprintf(key, sizeof(key), "file.%u", i), 16)]++;
	for (unsigned i = 0; i < 16; i++)
		assert_in_range(n[i], 800, 1200);
}

static void
sizes_are_checked_before_anything_is_sent(void **state)
{
	struct daos_kv_cont  c = {0};
	struct daos_kv_error e;
	char                 key[DAOS_KV_KEY_MAX + 1] = "";

	assert_int_equal(daos_kv_put(&c, key, 0, "x", 1, &e), -EINVAL);
	assert_int_equal(daos_kv_put(&c, key, sizeof(key), "x", 1, &e), -EINVAL);
	assert_string_equal(e.text, "a key has 1 to 480 bytes, not 481");
	assert_int_equal(daos_kv_put(&c, "k", 1, "x", 0, &e), -EINVAL);
	assert_int_equal(daos_kv_put(&c, "k", 1, "x", DAOS_KV_VALUE_MAX + 1, &e), -EINVAL);
	assert_int_equal(daos_kv_delete(&c, key, 0, NULL), -EINVAL);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(keys_keep_their_places),
	    cmocka_unit_test(keys_spread_over_all_places),
	    cmocka_unit_test(sizes_are_checked_before_anything_is_sent),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
