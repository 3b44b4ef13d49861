/* Directories as a kill leaves them while libraft removes log segments. */
#include "rep_rollback.h"

#include "common/str.h"
#include "replica/node_private.h"

struct names {
	char   v[16][64];
	size_t n;
};

static int
compare_names(const void *a, const void *b)
{
	return strcmp(a, b);
}

static struct names
list_files(const char *dir, const char *prefix)
{
	struct names   names = {0};
	DIR           *d     = opendir(dir);
	struct dirent *e;

	assert_non_null(d);
	while ((e = readdir(d)) != NULL && names.n < ARRAY_SIZE(names.v))
		if (str_starts(e->d_name, prefix))
			(void)snprintf(names.v[names.n++], sizeof(names.v[0]), "%s", e->d_name);
	(void)closedir(d);
	qsort(names.v, names.n, sizeof(names.v[0]), compare_names);
	return names;
}

static const char *
path_in(const char *dir, const char *name)
{
	static char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
	return path;
}

static void
copy_file(const char *from, const char *to, const char *name)
{
	_cleanup_(freep) char *buf = NULL;
	size_t                 len;

	assert_int_equal(fs_read_file(path_in(from, name), 4 * MIB, &buf, &len), 0);
	assert_int_equal(fs_write_atomic(path_in(to, name), buf, len, REP_FILE_MODE), 0);
}

static void
copy_files(const char *from, const char *to, const char *prefix)
{
	struct names names = list_files(from, prefix);

	for (size_t i = 0; i < names.n; i++)
		copy_file(from, to, names.v[i]);
}

/* Replica 0 opens, gets the leader's state, and opens again with it. */
static void
expect_recovery(struct cluster *c, struct rep_test_node *leader)
{
	struct rep_test_node *x = &c->nodes[0];
	struct fault          f = FAULT_INIT;
	struct rep_info       info;

	if (rep_dir_info(x->dir, &info, &f) < 0 || rep_test_open(x, &f) < 0)
		fail_msg("%s", f.description);
	run_until(c->l, x->c.n == leader->c.n);
	assert_int_equal(x->c.hash, leader->c.hash);
	close_one(c, 0);
	assert_int_equal(rep_dir_info(x->dir, &info, NULL), 0);
	assert_int_equal(info.last_index, info_of(leader).last_index);
}

/* A new leader does not know what replica 0 has acknowledged. */
static struct rep_test_node *
next_leader(struct cluster *c)
{
	struct rep_test_node *x;

	run_until(c->l, (x = leader_but(c, 0)) != NULL);
	return pass_term(c, x, info_of(x).term);
}

/* Replica 0 is cut off, stores n commands that nobody else has, and is closed. */
static void
store_uncommitted(struct cluster *c, unsigned n, size_t bytes)
{
	static const char     command[REP_COMMAND_MAX] = "lost";
	struct rep_test_node *x                        = &c->nodes[0];

	add_others(c);
	apply_n(c, x, 2);
	run_until(c->l, c->nodes[1].c.n == 2 && c->nodes[2].c.n == 2);
	cut_off(c, 0);
	for (unsigned i = 0; i < n; i++)
		assert_int_equal(rep_node_apply(x->n, command, bytes, NULL, NULL), 0);
	run_until(c->l, x->n->raft.last_stored == info_of(x).last_index);
	close_one(c, 0);
	c->cut[0] = false;
}

static void
kill_after_snapshot_with(struct cluster *c, unsigned uncommitted)
{
	struct rep_test_node *x = &c->nodes[0], *leader;

	store_uncommitted(c, uncommitted, 8);
	leader = next_leader(c);
	apply_n(c, leader, 100);
	run_until(c->l, info_of(leader).snapshot_index > 0);
	copy_files(leader->dir, x->dir, "snapshot-");
	copy_files(leader->dir, x->dir, "metadata");
	assert_int_equal(unlink(path_in(x->dir, "metadata.commit")), 0);
	assert_int_equal(fs_write_atomic(path_in(x->dir, "open-2"), "", 0, REP_FILE_MODE), 0);
	expect_recovery(c, leader);
}

static void
a_log_that_ends_before_the_received_snapshot(void **state)
{
	kill_after_snapshot_with(*state, 0);
}

static void
a_log_that_contradicts_the_received_snapshot(void **state)
{
	kill_after_snapshot_with(*state, 80);
}

static int
never_append(struct raft_io *io, struct raft_io_append *req, const struct raft_entry entries[],
	     unsigned n, raft_io_append_cb cb)
{
	return 0;
}

/*
 * Replica 0 truncates its log and appends nothing. Copy 0 is its directory before, copy 1 after.
 * Returns the segments that it removed.
 */
static struct names
truncate_log(struct cluster *c)
{
	struct rep_test_node *x = &c->nodes[0];
	struct names          before, removed = {0};

	store_uncommitted(c, 5, REP_COMMAND_MAX - KIB);
	copy_dir(x->dir, copy_of(c, 0));
	before = list_files(x->dir, "0");
	(void)next_leader(c);
	open_one(c, 0);
	x->n->rio.files.append = never_append;
	run_until(c->l, !fs_exists(path_in(x->dir, before.v[before.n - 1])));
	close_one(c, 0);
	copy_dir(x->dir, copy_of(c, 1));
	for (size_t i = 0; i < before.n; i++)
		if (!fs_exists(path_in(x->dir, before.v[i])))
			memcpy(removed.v[removed.n++], before.v[i], sizeof(before.v[i]));
	assert_true(removed.n >= 3);
	return removed;
}

/* The directory of replica 0 when it was killed after the first `done` removals. */
static void
kill_after(struct cluster *c, const struct names *removed, size_t done)
{
	copy_dir(copy_of(c, 1), c->nodes[0].dir);
	for (size_t i = done; i < removed->n; i++)
		copy_file(copy_of(c, 0), c->nodes[0].dir, removed->v[i]);
}

static void
a_truncation_is_finished_wherever_it_stopped(void **state)
{
	struct cluster *c       = *state;
	struct names    removed = truncate_log(c);

	for (size_t done = 0; done < removed.n; done++) {
		struct rep_test_node *leader = next_leader(c);

		kill_after(c, &removed, done);
		expect_recovery(c, leader);
	}
}

static void
damage_that_looks_alike_is_refused(void **state)
{
	struct cluster       *c       = *state;
	struct rep_test_node *x       = &c->nodes[0];
	struct names          removed = truncate_log(c);
	struct fault          f       = FAULT_INIT;

	/* A gap that no truncation made. */
	kill_after(c, &removed, 1);
	(void)unlink(path_in(x->dir, "metadata.truncation"));
	assert_int_equal(rep_test_open(x, &f), -EPROTO);
	assert_non_null(strstr(f.description, "are missing"));

	/* An overlap without a later term, as when an old copy is unpacked over the directory. */
	copy_dir(copy_of(c, 0), x->dir);
	copy_files(copy_of(c, 1), x->dir, "0");
	assert_int_equal(rep_test_open(x, &f), -EPROTO);
	assert_non_null(strstr(f.description, "overlaps"));
	assert_true(fs_exists(path_in(x->dir, removed.v[0])));
	assert_non_null(strstr(f.resolution, "aside"));
	assert_non_null(strstr(f.resolution, "daos_server ms restore"));
}

int
main(void)
{
#define CASE(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)
	const struct CMUnitTest tests[] = {
	    CASE(a_log_that_ends_before_the_received_snapshot),
	    CASE(a_log_that_contradicts_the_received_snapshot),
	    CASE(a_truncation_is_finished_wherever_it_stopped),
	    CASE(damage_that_looks_alike_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
