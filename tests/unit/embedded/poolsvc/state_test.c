#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>

#include "common/fs.h"
#include "common/version.h"
#include "pool_fixture.h"

/* A state with one of everything. */
static void
build(struct ps_state *s)
{
	assert_int_equal(pool_found(s), 0);
	s->pool.props.number[PS_PROP_RD_FAC] = 2; /* as in the golden file */
	assert_int_equal(pool_connect(s, UUID(1), "h1", "bob@", PS_ACCESS_READ_WRITE), 0);
	assert_int_equal(pool_add_cont(s, UUID(1), UUID(5), "c"), 0);
	assert_int_equal(pool_open_cont(s, UUID(1), UUID(8), "c", PS_ACCESS_READ), 0);
}

static void
snapshots_are_whole(void **state)
{
	struct ps_state s, copy;
	void           *a, *b;
	size_t          a_len, b_len;

	build(&s);
	assert_int_equal(ps_snapshot_pack(&s, &a, &a_len), 0);
	assert_int_equal(ps_snapshot_unpack(a, a_len, &copy, NULL), 0);
	assert_int_equal(ps_snapshot_pack(&copy, &b, &b_len), 0);
	assert_int_equal(a_len, b_len);
	assert_memory_equal(a, b, a_len);
	assert_string_equal(copy.pool.props.label, "tank");
	assert_int_equal(copy.openings.n, 1);
	free(a);
	free(b);
	ps_state_fini(&s);
	ps_state_fini(&copy);
}

/* What this release writes must be read by all later ones. GOLDEN_WRITE names a directory to write to instead. */
static void
the_format_is_frozen(void **state)
{
	const char     *write_to = getenv("GOLDEN_WRITE");
	char            path[512], *want;
	struct ps_state s;
	void           *got;
	size_t          got_len, want_len;

	(void)snprintf(path, sizeof(path), "%s/pooldb/snapshot-1.bin",
		       write_to != NULL ? write_to : getenv("TEST_DATA_DIR"));
	build(&s);
	assert_int_equal(ps_snapshot_pack(&s, &got, &got_len), 0);
	if (write_to != NULL)
		assert_int_equal(fs_write_atomic(path, got, got_len, 0644), 0);
	assert_int_equal(fs_read_file(path, MIB, &want, &want_len), 0);
	assert_int_equal(got_len, want_len);
	assert_memory_equal(got, want, got_len);
	free(got);
	free(want);
	ps_state_fini(&s);
}

static void
damage_is_found(void **state)
{
	struct ps_state s, copy;
	unsigned char  *a;
	void           *buf;
	size_t          len;

	build(&s);
	assert_int_equal(ps_snapshot_pack(&s, &buf, &len), 0);
	a = buf;
	for (size_t i = 0; i < len; i++) {
		struct fault f = FAULT_INIT;

		a[i] ^= 0x10;
		if (ps_snapshot_unpack(a, len, &copy, &f) != -EPROTO || !f.set)
			fail_msg("byte %zu", i);
		a[i] ^= 0x10;
	}
	for (size_t i = 0; i < len; i++)
		assert_int_equal(ps_snapshot_unpack(a, i, &copy, NULL), -EPROTO);
	free(buf);
	ps_state_fini(&s);
}

static void
records_that_make_no_sense_are_refused(void **state)
{
	struct ps_opening lost = {.uuid = {UUID(1)}, .handle = {UUID(2)}, .cont = {UUID(3)}};
	struct ps_cont    cont = {.uuid = {UUID(3)}}; /* on no target */
	struct ps_pool    none = {.uuid = {POOL_UUID}};
	struct ps_state   s    = {0};
	struct ps_edit    e;

	assert_int_equal(ps_edit_begin(&e, 1, "test"), 0);
	assert_int_equal(ps_edit_put_opening(&e, &lost), 0);
	assert_int_equal(ps_state_apply(&s, e.cmd, NULL), -EPROTO);
	ps_edit_end(&e);
	assert_int_equal(ps_edit_begin(&e, 1, "test"), 0);
	assert_int_equal(ps_edit_put_cont(&e, &cont), 0);
	assert_int_equal(ps_state_apply(&s, e.cmd, NULL), -EPROTO);
	ps_edit_end(&e);
	assert_int_equal(ps_edit_begin(&e, 1, "test"), 0);
	assert_int_equal(ps_edit_put_pool(&e, &none), 0);
	assert_int_equal(ps_state_apply(&s, e.cmd, NULL), -EPROTO);
	ps_edit_end(&e);
	ps_state_fini(&s);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(snapshots_are_whole),
	    cmocka_unit_test(the_format_is_frozen),
	    cmocka_unit_test(damage_is_found),
	    cmocka_unit_test(records_that_make_no_sense_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
