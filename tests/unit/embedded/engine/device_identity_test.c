/* Devices under changed paths, with labels and as sys_db format 1 left them, on a real store. */
#include "engine/device_identity.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "common/str.h"
#include "engine/elog.h"
#include "store/label.h"
#include "store_fixture.h"

#define DEVICE_BYTES (2 * MIB)
#define VALUE_BYTES  (DEVICE_BYTES / 4 - 4096)
#define VALUES       4 /* they fill a device */

static struct store_fixture x;
static struct eng_devices   devices;
static struct store_device  opened[3];
static struct uuid          uuids[2]; /* of the files "a" and "b", for targets 0 and 1 */
static struct fault         fault;
static uint8_t              value[VALUE_BYTES];

static void
make_blank(const char *name)
{
	assert_int_equal(fs_write_atomic(name, "", 0, 0600), 0);
	assert_int_equal(truncate(name, DEVICE_BYTES), 0);
}

static char *
contents(const char *name)
{
	char *data = NULL;

	assert_int_equal(fs_read_file(name, DEVICE_BYTES, &data, NULL), 0);
	return data;
}

static void
overwrite(const char *name, off_t offset)
{
	_cleanup_(closep) int fd = open(name, O_RDWR | O_CLOEXEC);

	assert_int_equal(pwrite(fd, "other data", 10, offset), 10);
}

/* Starts as an engine does. Each letter of `names` is a configured file. */
static int
start(const char *names)
{
	_cleanup_(strbuf_fini) struct strbuf conf = STRBUF_INIT;
	struct eng_sysdb                     db;
	int                                  r;

	x.store = store_close(x.store);
	eng_devices_close(&devices);
	strbuf_add(&conf, "{\"subsystems\": [{\"subsystem\": \"bdev\", \"config\": [");
	for (int i = 0; names[i] != '\0'; i++)
		strbuf_addf(&conf,
			    "%s{\"method\": \"bdev_aio_create\", \"params\": {\"name\": "
			    "\"AIO_%d_0\", \"filename\": \"%c\"}}",
			    i > 0 ? "," : "", i, names[i]);
	strbuf_add(&conf, "]}]}");
	assert_int_equal(fs_write_atomic("conf", conf.s, conf.len, 0600), 0);
	assert_int_equal(eng_devices_open_present("conf", &devices, NULL), 0);
	assert_int_equal(eng_sysdb_open(x.dir, &db, NULL), 0);
	r = eng_devices_identify(&devices, &db, x.dir, MIB, &fault);
	eng_sysdb_close(&db);
	if (r < 0)
		return r;
	x.opts.n_devices = 0;
	vec_foreach (&devices.list, d)
		opened[x.opts.n_devices++] =
		    (struct store_device){d->uuid, d->fd_path, d->size_bytes, true};
	store_fixture_open(&x);
	return 0;
}

/* The first value is the same on both targets. */
static struct store_at
make_value(unsigned target, unsigned i)
{
	static const char *const keys[VALUES] = {"0", "1", "2", "3"};
	struct store_at          at           = store_fixture_at(keys[i]);

	memset(value, (int)(1 + i + 16 * i * target), sizeof(value));
	at.target = target;
	return at;
}

static void
put_values(unsigned target, unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		struct store_at at = make_value(target, i);

		assert_int_equal(STORE_CALL(&x, store_put(x.store, &at, value, sizeof(value),
							  store_fixture_done, &x)),
				 0);
	}
}

static void
delete_values(unsigned target, unsigned first)
{
	for (unsigned i = first; i < VALUES; i++) {
		struct store_at at = make_value(target, i);

		assert_int_equal(STORE_CALL(&x, store_delete(x.store, &at, store_fixture_done, &x)),
				 0);
	}
}

static unsigned
readable(unsigned target)
{
	unsigned n = 0;

	for (unsigned i = 0; i < VALUES; i++) {
		struct store_at at = make_value(target, i);

		if (STORE_CALL(&x, store_get(x.store, &at, 0, 0, store_fixture_got, &x)) == 0)
			n += memcmp(x.data, value, sizeof(value)) == 0;
	}
	return n;
}

static void
expect_whole(const char *names, unsigned values)
{
	assert_int_equal(start(names), 0);
	assert_int_equal(devices.missing.n, 0);
	for (size_t i = 0; i < 2; i++) {
		struct uuid label;

		assert_int_equal(store_label_read(devices.list.v[i].fd, &label), 0);
		assert_string_equal(label.s, uuids[i].s);
	}
	assert_int_equal(readable(0) + readable(1), values);
	assert_int_equal(store_fixture_space(&x), 0);
	assert_false(x.space.device_unavailable);
}

static void
expect_first_missing(size_t in_use)
{
	assert_int_equal(start("ab"), 0);
	assert_int_equal(devices.list.n, in_use);
	assert_true(devices.missing.n > 0);
	assert_string_equal(devices.missing.v[0].uuid.s, uuids[0].s);
	assert_int_equal(readable(0), 0);
	assert_int_equal(readable(1), VALUES);
	assert_int_equal(store_fixture_space(&x), 0);
	assert_true(x.space.device_unavailable);
}

static void
exchange(void)
{
	assert_int_equal(rename("a", "t"), 0);
	assert_int_equal(rename("b", "a"), 0);
	assert_int_equal(rename("t", "b"), 0);
}

/* Two full devices without labels. */
static int
unlabelled(void **state)
{
	struct uuid      pool = {STORE_FIXTURE_POOL};
	struct eng_sysdb db;

	store_fixture_init(&x);
	assert_int_equal(chdir(x.dir), 0);
	assert_int_equal(
	    eng_log_open(&(struct eng_log_opts){.file = "log", .stderr_level = "EMRG"}, NULL), 0);
	assert_int_equal(eng_sysdb_open(x.dir, &db, NULL), 0);
	for (unsigned t = 0; t < 2; t++) {
		const char *name = t == 0 ? "a" : "b";

		make_blank(name);
		assert_int_equal(
		    eng_sysdb_add_device(&db, t == 0 ? "AIO_0_0" : "AIO_1_0", name, &uuids[t]), 0);
		opened[t] = (struct store_device){uuids[t], name, DEVICE_BYTES, false};
	}
	assert_int_equal(eng_sysdb_save(&db, NULL), 0);
	eng_sysdb_close(&db);
	x.opts.cluster_bytes = MIB;
	x.opts.devices       = opened;
	x.opts.n_devices     = 2;
	store_fixture_reopen(&x);
	for (unsigned t = 0; t < 2; t++) {
		assert_int_equal(
		    STORE_CALL(&x, store_shard_create(x.store, &pool, t, STORE_SHARD_MIN,
						      DEVICE_BYTES, 0, store_fixture_done, &x)),
		    0);
		put_values(t, VALUES);
	}
	return 0;
}

static int
labelled(void **state)
{
	return unlabelled(state) == 0 ? start("ab") : -1;
}

static int
tear_down(void **state)
{
	assert_int_equal(chdir("/"), 0);
	store_fixture_fini(&x);
	eng_devices_close(&devices);
	eng_log_close();
	return 0;
}

static void
renamed_and_exchanged(void **state)
{
	exchange();
	assert_int_equal(rename("a", "c"), 0);
	expect_whole("cb", 2 * VALUES);
	delete_values(0, 0);
	put_values(0, VALUES); /* uses the first block again */
	expect_whole("bc", 2 * VALUES);
}

static void
exchanged_with_equal_values(void **state)
{
	delete_values(0, 1);
	exchange();
	expect_whole("ab", VALUES + 1);
}

static void
exchanged_with_an_emptied_device(void **state)
{
	delete_values(0, 0);
	exchange();
	expect_whole("ab", VALUES);
}

static void
missing_replaced_and_back(void **state)
{
	assert_int_equal(rename("a", "c"), 0);
	expect_first_missing(1);
	make_blank("a");
	expect_first_missing(2);
	expect_whole("abc", 2 * VALUES);
}

static void
foreign_devices_are_not_written(void **state)
{
	assert_int_equal(rename("a", "c"), 0);
	for (int with_label = 0; with_label < 2; with_label++) {
		_cleanup_(freep) char *before = NULL, *after = NULL;
		_cleanup_(closep) int  fd = -EBADF;

		make_blank("a");
		fd = open("a", O_RDWR | O_CLOEXEC);
		if (with_label)
			assert_int_equal(
			    store_label_write("", fd, &(struct uuid){STORE_FIXTURE_DEVICE}), 0);
		else
			overwrite("a", MIB);
		before = contents("a");
		expect_first_missing(1);
		after = contents("a");
		assert_memory_equal(before, after, DEVICE_BYTES);
	}
}

static void
write_swap_signature(const char *name)
{
	_cleanup_(closep) int fd       = open(name, O_RDWR | O_CLOEXEC);
	const uint32_t        header[] = {1, 511}; /* version, last page */

	assert_int_equal(pwrite(fd, header, sizeof(header), 1024), sizeof(header));
	assert_int_equal(pwrite(fd, "SWAPSPACE2", 10, 4086), 10);
}

static void
a_signature_outweighs_the_path(void **state)
{
	_cleanup_(freep) char *before = NULL, *after = NULL;

	delete_values(0, 0);
	make_blank("a");
	write_swap_signature("a");
	before = contents("a");
	assert_int_equal(start("ab"), 0);
	assert_int_equal(devices.missing.n, 1);
	after = contents("a");
	assert_memory_equal(before, after, DEVICE_BYTES);
}

static void
values_outweigh_a_signature(void **state)
{
	write_swap_signature("a");
	expect_whole("ab", 2 * VALUES - 1);
}

static void
a_copy_serves_only_alone(void **state)
{
	_cleanup_(freep) char *data = contents("a");

	assert_int_equal(fs_write_atomic("c", data, DEVICE_BYTES, 0600), 0);
	assert_int_equal(start("abc"), -EEXIST);
	assert_non_null(strstr(fault.description, "a and c"));
	expect_whole("cb", 2 * VALUES);
}

static void
a_damaged_label_is_restored(void **state)
{
	overwrite("a", 12);
	expect_whole("ab", 2 * VALUES);
}

static void
a_damaged_value_does_not_stop_the_migration(void **state)
{
	overwrite("a", MIB);
	expect_whole("ab", 2 * VALUES - 1);
}

/* One device has its label; the other was cut off while its label was written. */
static void
an_interrupted_migration_is_completed(void **state)
{
	_cleanup_(closep) int a = open("a", O_RDWR | O_CLOEXEC), b = open("b", O_RDWR | O_CLOEXEC);

	assert_int_equal(store_label_relocate(x.dir, a, &uuids[0]), 0);
	assert_int_equal(store_label_write("", a, &uuids[0]), 0);
	assert_int_equal(store_label_relocate(x.dir, b, &uuids[1]), 0);
	overwrite("b", 0);
	exchange();
	expect_whole("ab", 2 * VALUES);
}

static void
a_label_with_its_owner_is_stored_as_released(void **state)
{
	_cleanup_(freep) char *path =
	    str_format("%s/../stored/label-owner", getenv("TEST_DATA_DIR"));
	_cleanup_(closep) int stored = open(path, O_RDONLY | O_CLOEXEC);
	_cleanup_(closep) int a      = open("a", O_RDWR | O_CLOEXEC);
	uint8_t               want[512], have[512];
	struct uuid           uuid;

	assert_int_equal(store_label_read(stored, &uuid), 0);
	assert_string_equal(uuid.s, "61616161-6161-6161-6161-616161616161");
	assert_int_equal(store_label_write("/mnt/daos0", a, &uuid), 0);
	assert_int_equal(pread(stored, want, sizeof(want), 0), sizeof(want));
	assert_int_equal(pread(a, have, sizeof(have), 0), sizeof(have));
	assert_memory_equal(have, want, sizeof(want));
}

static void
paths_change_while_running(void **state)
{
	exchange();
	assert_int_equal(readable(0) + readable(1), 2 * VALUES);
}

#define T(test, setup) {#setup ": " #test, test, setup, tear_down, NULL}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    T(renamed_and_exchanged, labelled),
	    T(renamed_and_exchanged, unlabelled),
	    T(missing_replaced_and_back, labelled),
	    T(missing_replaced_and_back, unlabelled),
	    T(foreign_devices_are_not_written, labelled),
	    T(foreign_devices_are_not_written, unlabelled),
	    T(a_signature_outweighs_the_path, unlabelled),
	    T(values_outweigh_a_signature, unlabelled),
	    T(a_copy_serves_only_alone, labelled),
	    T(a_damaged_label_is_restored, labelled),
	    T(a_label_with_its_owner_is_stored_as_released, unlabelled),
	    T(paths_change_while_running, labelled),
	    T(exchanged_with_equal_values, unlabelled),
	    T(exchanged_with_an_emptied_device, unlabelled),
	    T(a_damaged_value_does_not_stop_the_migration, unlabelled),
	    T(an_interrupted_migration_is_completed, unlabelled),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
