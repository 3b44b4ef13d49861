/* The state file: kept over restarts, refused when damaged, foreign or newer. */
#include "engine/sysdb.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "common/fs.h"
#include "mgmt/svc.pb-c.h"
#include "temp_dir.h"

static char path[96];

static int
set_up(void **state)
{
	struct eng_sysdb db;
	struct uuid      u;

	assert_int_equal(make_dir(state), 0);
	(void)snprintf(path, sizeof(path), "%s/daos_sys/sys_db", dir);
	assert_int_equal(eng_sysdb_open(dir, &db, NULL), 0);
	assert_int_equal(db.incarnation, 0);
	assert_false(fs_exists(path)); /* nothing is written before there is something to keep */
	db.incarnation = UINT64_MAX - 5;
	assert_int_equal(eng_sysdb_add_device(&db, "AIO_h_0_1_0", "/dev/\"odd\" name", &u), 0);
	assert_int_equal(eng_sysdb_save(&db, NULL), 0);
	eng_sysdb_close(&db);
	return 0;
}

static void
test_kept(void **state)
{
	struct eng_sysdb db;
	struct uuid      other;
	struct stat      st;

	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0660);
	assert_int_equal(eng_sysdb_open(dir, &db, NULL), 0);
	assert_true(db.incarnation == UINT64_MAX - 5);
	assert_int_equal(db.devices.n, 1);
	assert_string_equal(db.devices.v[0].path, "/dev/\"odd\" name");
	assert_int_equal(eng_sysdb_add_device(&db, "AIO_h_0_1_0", "/dev/other", &other), 0);
	assert_int_equal(db.devices.n, 2);
	assert_string_not_equal(db.devices.v[0].uuid.s, other.s);
	eng_sysdb_close(&db);
}

/* Every single byte of the file matters. */
static void
test_flipped_bits(void **state)
{
	_cleanup_(freep) char *good = NULL;
	size_t                 len;

	assert_int_equal(fs_read_file(path, 65536, &good, &len), 0);
	for (size_t i = 0; i < len; i++) {
		struct eng_sysdb db;
		struct fault     f = FAULT_INIT;
		int              r;

		if (i >= 20 && i < 32)
			continue; /* the zeroes of the header are not looked at */
		good[i] ^= 0x10;
		assert_int_equal(fs_write_atomic(path, good, len, 0660), 0);
		r = eng_sysdb_open(dir, &db, &f);
		if (r != -EBADMSG && !(r == -ENOTSUP && i >= 8 && i < 12))
			fail_msg("byte %zu: returned %d", i, r);
		assert_non_null(strstr(f.description, path));
		good[i] ^= 0x10;
	}
}

static void
test_truncated_foreign_and_newer(void **state)
{
	_cleanup_(freep) char *good = NULL, *after = NULL;
	struct eng_sysdb       db;
	struct fault           f = FAULT_INIT;
	size_t                 len;

	assert_int_equal(fs_read_file(path, 65536, &good, &len), 0);
	for (size_t cut = 0; cut < len; cut += 7) {
		assert_int_equal(fs_write_atomic(path, good, cut, 0660), 0);
		assert_int_equal(eng_sysdb_open(dir, &db, &f), -EBADMSG);
	}
	assert_int_equal(truncate(path, 128 * MIB), 0); /* as another DAOS engine leaves it */
	assert_int_equal(eng_sysdb_open(dir, &db, &f), -EFBIG);
	assert_non_null(strstr(f.description, "engine_path"));
	good[8]++;
	assert_int_equal(fs_write_atomic(path, good, len, 0660), 0);
	assert_int_equal(eng_sysdb_open(dir, &db, &f), -ENOTSUP);
	assert_non_null(strstr(f.description, "newer"));
	assert_int_equal(fs_read_file(path, 65536, &after, NULL), 0);
	assert_memory_equal(good, after, len); /* left as it was */
}

static void
test_missed_starts(void **state)
{
	struct eng_sysdb db = {0};

	eng_sysdb_add_start(&db, 10);
	assert_false(eng_sysdb_missed_start(&db, 5)); /* new storage */
	eng_sysdb_add_start(&db, 30);
	eng_sysdb_add_start(&db, 40);
	for (uint64_t i = 0; i <= 50; i += 5)
		assert_int_equal(eng_sysdb_missed_start(&db, i), i > 10 && i != 30 && i != 40);
	for (uint64_t i = 0; i < ENG_SYSDB_EARLIER_MAX; i++)
		eng_sysdb_add_start(&db, 100 + i);
	assert_false(eng_sysdb_missed_start(&db, 30)); /* forgotten */
	assert_true(eng_sysdb_missed_start(&db, 50));
}

static void
test_starts_travel_in_a_join(void **state)
{
	struct eng_sysdb db = {0};

	for (uint64_t i = 1; i <= ENG_SYSDB_EARLIER_MAX + 2; i++) {
		Mgmt__JoinReq              req = MGMT__JOIN_REQ__INIT, *got;
		struct start_history       sent, received;
		struct start_history_field field;
		uint8_t                    packed[1024];

		eng_sysdb_add_start(&db, i << 40);
		sent = eng_sysdb_starts(&db);
		start_history_attach(&req.base, &sent, &field);
		got = mgmt__join_req__unpack(NULL, mgmt__join_req__pack(&req, packed), packed);
		assert_non_null(got);
		received = start_history_extract(&got->base);
		assert_memory_equal(&sent, &received, sizeof(sent));
		got->base.unknown_fields[0].len -= 3;
		assert_int_equal(start_history_extract(&got->base).n, 0);
		mgmt__join_req__free_unpacked(got, NULL);
	}
}

static void
test_stored_starts(void **state)
{
	_cleanup_(freep) char *fixture =
	    fs_join(getenv("TEST_DATA_DIR"), "../stored/sys_db-starts");
	_cleanup_(freep) char *data = NULL;
	struct eng_sysdb       db   = {0};
	size_t                 len;

	assert_int_equal(fs_read_file(fixture, MIB, &data, &len), 0);
	assert_int_equal(eng_sysdb_decode(&db, data, len, NULL), 0);
	assert_int_equal(db.n_earlier, 2);
	assert_false(eng_sysdb_missed_start(&db, db.earlier[1]));
	assert_true(eng_sysdb_missed_start(&db, db.earlier[1] + 1));
	eng_sysdb_close(&db);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(test_kept, set_up, remove_dir),
	    cmocka_unit_test_setup_teardown(test_flipped_bits, set_up, remove_dir),
	    cmocka_unit_test_setup_teardown(test_truncated_foreign_and_newer, set_up, remove_dir),
	    cmocka_unit_test(test_missed_starts),
	    cmocka_unit_test(test_starts_travel_in_a_join),
	    cmocka_unit_test(test_stored_starts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
