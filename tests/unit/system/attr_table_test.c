/* Batches of attribute changes against a plain array, and what they cost. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>

#include "alloc_fault.h"
#include "common/str.h"
#include "system/state_private.h"
#include "system/system.h"

#define KEYS  40
#define BATCH 30

static const char *const values[] = {"", "", "a", "bb"}; /* an empty one deletes */

static void
expect(const struct sys_state *s, const char *const model[KEYS])
{
	struct sys_attr_usage usage = {0};
	char                  key[16];

	for (unsigned k = 0; k < KEYS; k++) {
		if (str_empty(model[k]))
			continue;
		(void)snprintf(key, sizeof(key), SYS_ATTR_USER "%02u", k);
		assert_true(usage.count < s->attrs.n);
		assert_string_equal(s->attrs.v[usage.count].key, key);
		assert_string_equal(s->attrs.v[usage.count].value, model[k]);
		usage.count++;
		usage.bytes += 2 + strlen(model[k]);
	}
	assert_int_equal(s->attrs.n, usage.count);
	assert_int_equal(s->user_attrs.count, usage.count);
	assert_int_equal(s->user_attrs.bytes, usage.bytes);
}

/* Unsorted and with repeated keys, as earlier releases wrote them into the log. */
static void
change_at_random(struct sys_txn *t, const char *model[KEYS], unsigned *seed)
{
	struct sys_attr batch[BATCH];
	char            keys[BATCH][16];
	size_t          n = (size_t)rand_r(seed) % BATCH;

	for (size_t i = 0; i < n; i++) {
		unsigned k = (unsigned)rand_r(seed) % KEYS;

		(void)snprintf(keys[i], sizeof(keys[i]), SYS_ATTR_USER "%02u", k);
		model[k] = values[(size_t)rand_r(seed) % ARRAY_SIZE(values)];
		batch[i] = (struct sys_attr){.key = keys[i], .value = model[k]};
	}
	assert_int_equal(sys_txn_set_attrs(t, batch, n), 0);
}

static void
batches_act_like_single_changes(void **state)
{
	const char      *model[KEYS] = {0}, *before[KEYS];
	unsigned         seed        = 1;
	struct sys_state s;

	assert_int_equal(sys_state_init(&s), 0);
	for (int round = 0; round < 500; round++) {
		struct sys_txn t;

		memcpy(before, model, sizeof(model));
		assert_int_equal(sys_txn_begin(&t, &s, 1, "test"), 0);
		change_at_random(&t, model, &seed);
		change_at_random(&t, model, &seed);
		expect(&t.scratch, model);
		expect(&s, before);
		assert_int_equal(sys_state_apply(&s, t.cmd, NULL, NULL), 0);
		sys_txn_end(&t);
		expect(&s, model);
	}
	sys_state_fini(&s);
}

static int
delete_and_set(const struct sys_state *s)
{
	const struct sys_attr batch[] = {{"attr.00007", ""}, {"attr.00008", "w"}, {"attr.0", "w"}};
	struct sys_txn        t;
	int                   r = sys_txn_begin(&t, s, 1, "test");

	if (r < 0)
		return r;
	r = sys_txn_set_attrs(&t, batch, ARRAY_SIZE(batch));
	sys_txn_end(&t);
	return r;
}

/* Each allocation fails once, so the rounds count them. */
static void
a_change_does_not_copy_the_other_attributes(void **state)
{
	struct sys_state s;
	char             key[16];
	long             n = 0;

	if (!alloc_fault_works())
		skip();
	assert_int_equal(sys_state_init(&s), 0);
	for (unsigned k = 0; k < 10000; k++) {
		(void)snprintf(key, sizeof(key), SYS_ATTR_USER "%05u", k);
		assert_int_equal(sys_state_append_attr(&s, key, "v"), 0);
	}
	do {
		int r;

		alloc_fault_begin(++n);
		r = delete_and_set(&s);
		assert_int_equal(alloc_fault_end(), 0);
		assert_true(r == 0 || r == -ENOMEM);
		assert_true(n < 50);
	} while (alloc_fault_happened());
	assert_string_equal(sys_state_attr(&s, "attr.00007"), "v");
	sys_state_fini(&s);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(batches_act_like_single_changes),
	    cmocka_unit_test(a_change_does_not_copy_the_other_attributes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
