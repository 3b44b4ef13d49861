#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "common/fs.h"
#include "common/str.h"
#include "rep_fixture.h"
#include "replica/node_private.h"

#define ADDRESS "127.0.0.1:10001"
#define MANY    100

struct fixture {
	struct rep_test_node node; /* first: what callbacks get */
	char                 tmp[64];
};

static int
setup(void **state)
{
	struct fixture *x = calloc(1, sizeof(*x));

	(void)snprintf(x->tmp, sizeof(x->tmp), "/tmp/replica_test.XXXXXX");
	assert_non_null(mkdtemp(x->tmp));
	(void)snprintf(x->node.dir, sizeof(x->node.dir), "%s/control_raft", x->tmp);
	(void)snprintf(x->node.address, sizeof(x->node.address), ADDRESS);
	assert_int_equal(loop_new(&x->node.l), 0);
	*state = x;
	return 0;
}

static int
setup_on_host(void **state)
{
	struct fixture *x;

	assert_int_equal(setup(state), 0);
	x = *state;
	return rep_host_new(x->node.l, &x->node.host);
}

static int
teardown(void **state)
{
	struct fixture *x = *state;

	if (x->node.n != NULL) {
		rep_node_close(x->node.n, rep_test_on_closed, x);
		run_until(x->node.l, x->node.closed);
	}
	assert_null(rep_host_free(x->node.host));
	loop_free(x->node.l);
	(void)chmod(x->node.dir, 0770);
	assert_int_equal(fs_remove_tree(x->tmp), 0);
	free(x);
	return 0;
}

static void
bootstrap(struct fixture *x)
{
	struct fault f = FAULT_INIT;

	assert_false(rep_dir_is_initialized(x->node.dir));
	assert_int_equal(rep_test_found(&x->node, &f), 0);
	assert_int_equal(rep_dir_is_initialized(x->node.dir), x->node.host == NULL);
}

static void
open_node(struct fixture *x)
{
	struct fault f = FAULT_INIT;

	if (rep_test_open(&x->node, &f) < 0)
		fail_msg("%s", f.description);
	run_until(x->node.l, x->node.leader);
}

static void
close_node(struct fixture *x)
{
	rep_node_close(x->node.n, rep_test_on_closed, x);
	run_until(x->node.l, x->node.closed);
	x->node.n = NULL;
}

static void
apply_n(struct fixture *x, unsigned n)
{
	unsigned before = x->node.answered;

	for (unsigned i = 0; i < n; i++) {
		char cmd[64];

		(void)snprintf(cmd, sizeof(cmd), "command %u after %u", i, before);
		assert_int_equal(rep_node_apply(x->node.n, cmd, strlen(cmd), rep_test_on_answer, x),
				 0);
		run_until(x->node.l, x->node.answered == before + i + 1);
		assert_int_equal(x->node.last_err, 0);
	}
}

static void
bootstrap_refuses_what_is_there(void **state)
{
	struct fixture *x = *state;
	struct fault    f = FAULT_INIT;

	bootstrap(x);
	assert_int_equal(rep_test_found(&x->node, &f), -EEXIST);
	assert_non_null(strstr(f.description, x->node.dir));
	assert_true(x->node.host != NULL || fault_has_resolution(&f));
}

static void
bootstrap_refuses_a_foreign_database(void **state)
{
	struct fixture        *x    = *state;
	_cleanup_(freep) char *path = str_format("%s/daos_system.db", x->node.dir);
	struct fault           f    = FAULT_INIT;

	assert_int_equal(fs_mkdir_all(x->node.dir, 0700), 0);
	assert_int_equal(fs_write_atomic(path, "x", 1, 0600), 0);
	assert_int_equal(rep_dir_bootstrap(x->node.dir, rep_id(ADDRESS), ADDRESS, &f), -EEXIST);
	assert_non_null(strstr(f.description, "holds a database of upstream's"));
	assert_non_null(strstr(f.resolution, "takes that database over"));
	assert_true(fs_exists(path));
}

static void
single_replica_leads_at_once(void **state)
{
	struct fixture *x = *state;
	struct fault    f = FAULT_INIT;

	bootstrap(x);
	assert_int_equal(rep_test_open(&x->node, &f), 0);
	assert_int_equal(x->node.n->raft.state, RAFT_LEADER); /* no election timeout passed */
	run_until(x->node.l, x->node.leader);
	assert_true(rep_node_is_leader(x->node.n));
	assert_string_equal(rep_node_leader(x->node.n), ADDRESS);
}

static void
applies_and_survives_restart(void **state)
{
	struct fixture *x = *state;
	struct counter  before;
	struct rep_info info;

	bootstrap(x);
	open_node(x);
	assert_int_equal(rep_node_apply(x->node.n, "first", 5, rep_test_on_answer, x), 0);
	assert_int_equal(x->node.answered, 0); /* never from inside the start call */
	run_until(x->node.l, x->node.answered == 1);
	assert_int_equal(x->node.last_err, 0);
	assert_int_equal((uintptr_t)x->node.last_result, 1);
	apply_n(x, 20);
	before = x->node.c;
	assert_int_equal(before.n, 21);
	close_node(x);
	open_node(x);
	assert_memory_equal(&x->node.c, &before, sizeof(before));
	rep_node_info(x->node.n, &info);
	assert_int_equal(info.n_servers, 1);
	assert_string_equal(info.servers[0].address, ADDRESS);
	assert_true(info.servers[0].voter);
	assert_int_equal(info.last_applied, info.last_index);
}

static void
empty_and_large_commands(void **state)
{
	struct fixture        *x   = *state;
	_cleanup_(freep) char *big = calloc(1, REP_COMMAND_MAX + 1);

	bootstrap(x);
	open_node(x);
	assert_int_equal(rep_node_apply(x->node.n, "", 0, rep_test_on_answer, x), 0);
	assert_int_equal(rep_node_apply(x->node.n, big, REP_COMMAND_MAX, rep_test_on_answer, x), 0);
	assert_int_equal(rep_node_apply(x->node.n, big, REP_COMMAND_MAX + 1, rep_test_on_answer, x),
			 -E2BIG);
	run_until(x->node.l, x->node.answered == 2);
	assert_int_equal(x->node.ok, 2);
	close_node(x);
	open_node(x);
	assert_int_equal(x->node.c.n, 2);
}

static void
check_snapshot_on_disk(struct fixture *x)
{
	struct rep_dir_content content;
	struct fault           f = FAULT_INIT;

	assert_int_equal(rep_dir_read(x->node.dir, &content, &f), 0);
	assert_true(content.info.snapshot_index > 0);
	assert_int_equal(content.snapshot_len, sizeof(struct counter));
	assert_int_equal(content.last_type, REP_ENTRY_COMMAND);
	assert_int_equal(content.last_len, strlen("command 299 after 0"));
	assert_memory_equal(content.last_data, "command 299 after 0", content.last_len);
	assert_int_equal(content.info.n_servers, 1);
	rep_dir_content_fini(&content);
}

static void
snapshots_and_truncates(void **state)
{
	struct fixture *x = *state;
	struct counter  before;
	struct rep_info info;

	bootstrap(x);
	open_node(x);
	apply_n(x, 300);
	rep_node_info(x->node.n, &info);
	assert_true(info.snapshot_index > 0);
	before = x->node.c;
	close_node(x);
	if (x->node.host == NULL)
		check_snapshot_on_disk(x);
	open_node(x);
	assert_memory_equal(&x->node.c, &before, sizeof(before));
}

static void
close_answers_what_is_in_flight(void **state)
{
	struct fixture *x = *state;

	bootstrap(x);
	open_node(x);
	for (int i = 0; i < 10; i++)
		assert_int_equal(rep_node_apply(x->node.n, "x", 1, rep_test_on_answer, x), 0);
	rep_node_close(x->node.n, rep_test_on_closed, x);
	assert_int_equal(x->node.answered, 10);
	assert_int_equal(x->node.last_err, -ECANCELED);
	assert_int_equal(rep_node_apply(x->node.n, "x", 1, rep_test_on_answer, x), -ESHUTDOWN);
	run_until(x->node.l, x->node.closed);
	assert_int_equal(x->node.answered, 10);
	x->node.n = NULL;
}

static void
barrier_comes_after_what_was_submitted(void **state)
{
	struct fixture *x = *state;

	bootstrap(x);
	open_node(x);
	assert_int_equal(rep_node_apply(x->node.n, "x", 1, rep_test_on_answer, x), 0);
	assert_int_equal(rep_node_barrier(x->node.n, rep_test_on_answer, x), 0);
	run_until(x->node.l, x->node.answered == 2);
	assert_int_equal(x->node.ok, 2);
	assert_int_equal(x->node.c.n, 1);
}

static void
refused_command_stops_the_replica(void **state)
{
	struct fixture *x = *state;

	bootstrap(x);
	open_node(x);
	assert_int_equal(rep_node_apply(x->node.n, "refuse", 6, rep_test_on_answer, x), 0);
	run_until(x->node.l, x->node.fatal && x->node.answered == 1);
	assert_int_equal(x->node.last_err, -ECANCELED);
	assert_false(x->node.leader);
	assert_non_null(strstr(x->node.fault.description, "asks to be refused"));
	assert_int_equal(rep_node_apply(x->node.n, "x", 1, rep_test_on_answer, x), -ESHUTDOWN);
	assert_string_equal(rep_node_leader(x->node.n), "");
}

/* Writes fail while files may have no bytes: what a device that gives errors does, but for the number. */
static void
let_writes_fail(bool fail)
{
	struct rlimit l;

	(void)signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &l), 0);
	l.rlim_cur = fail ? 0 : l.rlim_max;
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &l), 0);
}

static void
refused_write_stops_the_replica(void **state)
{
	struct fixture *x = *state;

	bootstrap(x);
	open_node(x);
	apply_n(x, 3);
	let_writes_fail(true);
	assert_int_equal(rep_node_apply(x->node.n, "x", 1, rep_test_on_answer, x), 0);
	run_until(x->node.l, x->node.fatal && x->node.answered == 4);
	let_writes_fail(false);
	assert_int_equal(x->node.last_err, -ECANCELED);
	assert_non_null(strstr(x->node.fault.description, x->node.dir));
	assert_true(fault_has_resolution(&x->node.fault));
	close_node(x);
	open_node(x);
	assert_true(x->node.c.n >= 3);
	apply_n(x, 1);
}

static void
second_process_is_refused(void **state)
{
	struct fixture *x = *state;
	pid_t           pid;
	int             status;

	bootstrap(x);
	open_node(x);
	pid = fork();
	assert_true(pid >= 0);
	if (pid == 0) {
		struct fault    f = FAULT_INIT;
		struct rep_info info;
		int             r = rep_dir_info(x->node.dir, &info, &f);

		_exit(r == -EBUSY && strstr(f.description, x->node.dir) != NULL ? 0 : 1);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 0);
}

static void
a_log_is_never_reset_or_overwritten(void **state)
{
	struct fixture *x = *state;
	char            kept[2][128];

	for (size_t i = 0; i < 2; i++) {
		assert_int_equal(rep_dir_bootstrap(x->node.dir, rep_id(ADDRESS), ADDRESS, NULL), 0);
		assert_int_equal(rep_dir_reset(x->node.dir, "own", NULL), -EEXIST);
		assert_int_equal(rep_dir_set_aside(x->node.dir, kept[i], sizeof(kept[i]), NULL), 0);
	}
	assert_string_not_equal(kept[0], kept[1]);
	assert_true(rep_dir_is_initialized(kept[0]) && rep_dir_is_initialized(kept[1]));
}

static void
bad_directories_are_named(void **state)
{
	struct fixture *x = *state;
	struct rep_opts o = rep_test_options(&x->node);
	struct fault    f = FAULT_INIT;
	struct rep_info info;

	assert_int_equal(rep_dir_info(x->node.dir, &info, &f), -ENOENT);
	assert_non_null(strstr(f.description, x->node.dir));
	assert_int_equal(fs_write_atomic(x->node.dir, "x", 1, 0600), 0);
	assert_true(rep_node_open(x->node.l, &o, &x->node.n, &f) < 0);
	assert_non_null(strstr(f.description, x->node.dir));
	assert_true(fault_has_resolution(&f));
	assert_int_equal(unlink(x->node.dir), 0);
	if (geteuid() == 0) {
		assert_int_equal(mkdir(x->node.dir, 0700), 0);
		assert_int_equal(chown(x->node.dir, 12345, 12345), 0);
	} else {
		assert_int_equal(mkdir(x->node.dir, 0500), 0);
	}
	f = (struct fault)FAULT_INIT;
	assert_int_equal(rep_node_open(x->node.l, &o, &x->node.n, &f), -EACCES);
	assert_non_null(strstr(f.description, x->node.dir));
	assert_true(fault_has_resolution(&f));
}

static bool
write_proc(const char *path, const char *text)
{
	_cleanup_(closep) int fd = open(path, O_WRONLY | O_CLOEXEC);

	return fd >= 0 && write(fd, text, strlen(text)) >= 0;
}

/* Both ids need a mapping, or no file can be created. */
static bool
enter_user_namespace(void)
{
	char uids[32], gids[32];

	(void)snprintf(uids, sizeof(uids), "0 %u 1", (unsigned)geteuid());
	(void)snprintf(gids, sizeof(gids), "0 %u 1", (unsigned)getegid());
	return unshare(CLONE_NEWUSER | CLONE_NEWNS) == 0 &&
	       write_proc("/proc/self/uid_map", uids) &&
	       write_proc("/proc/self/setgroups", "deny") && write_proc("/proc/self/gid_map", gids);
}

/* A file system of its own for this process; false where that is not allowed. */
static bool
mount_small(const char *at, unsigned mib)
{
	char options[32];

	if (unshare(CLONE_NEWNS) != 0 && !enter_user_namespace())
		return false;
	(void)snprintf(options, sizeof(options), "size=%um", mib);
	return mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
	       mount("tmpfs", at, "tmpfs", 0, options) == 0;
}

/* Takes all room that is left. */
static void
fill(const char *path)
{
	static char block[65536];
	int         fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	assert_true(fd >= 0);
	while (write(fd, block, sizeof(block)) > 0)
		;
	(void)close(fd);
}

static void
run_into_full_disk(struct fixture *x)
{
	_cleanup_(freep) char *cmd = calloc(1, 60000);
	char                   filler[128];
	struct fault           f = FAULT_INIT;
	int                    r;

	bootstrap(x);
	open_node(x);
	(void)snprintf(filler, sizeof(filler), "%s/filler", x->tmp);
	apply_n(x, 1);
	fill(filler);
	do {
		unsigned before = x->node.answered;

		r = rep_node_apply(x->node.n, cmd, 60000, rep_test_on_answer, &x->node);
		if (r == 0)
			run_until(x->node.l, x->node.answered == before + 1);
	} while (r == 0);
	assert_int_equal(r, -ENOSPC);
	assert_int_equal(unlink(filler), 0);
	do { /* it goes on by itself when there is room */
		(void)loop_run_once(x->node.l, true);
		r = rep_node_apply(x->node.n, "x", 1, rep_test_on_answer, &x->node);
	} while (r == -ENOSPC);
	assert_int_equal(r, 0);
	close_node(x);
	fill(filler);
	assert_int_equal(rep_test_open(&x->node, &f), -ENOSPC);
	assert_non_null(strstr(f.description, x->node.dir));
	assert_true(fault_has_resolution(&f));
}

static void
full_file_systems_are_named(void **state)
{
	struct fixture *x = *state;
	pid_t           pid;
	int             status;

	pid = fork();
	assert_true(pid >= 0);
	if (pid == 0) {
		struct fault f = FAULT_INIT;

		if (!mount_small(x->tmp, 2))
			_exit(77);
		if (rep_dir_bootstrap(x->node.dir, rep_id(ADDRESS), ADDRESS, &f) != -ENOSPC ||
		    strstr(f.description, x->node.dir) == NULL)
			_exit(1);
		if (!mount_small(x->tmp, 20) ||
		    loop_new(&x->node.l) < 0) /* a loop does not survive fork */
			_exit(77);
		run_into_full_disk(x);
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	if (WIFEXITED(status) && WEXITSTATUS(status) == 77)
		skip(); /* no mount namespaces here */
	assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 0);
}

/* Commands are refused while those that were taken can still be stored; it goes on when there is room. */
static void
fill_disk_on_a_host(struct fixture *x)
{
	static const char cmd[1000];
	char              filler[128];
	int               r;

	bootstrap(x);
	open_node(x);
	(void)snprintf(filler, sizeof(filler), "%s/filler", x->tmp);
	fill(filler);
	do {
		unsigned before = x->node.answered;

		r = rep_node_apply(x->node.n, cmd, sizeof(cmd), rep_test_on_answer, &x->node);
		if (r == 0)
			run_until(x->node.l, x->node.answered == before + 1);
	} while (r == 0);
	assert_int_equal(r, -ENOSPC);
	assert_int_equal(x->node.ok, x->node.answered);
	assert_int_equal(unlink(filler), 0);
	run_until(x->node.l, rep_node_apply(x->node.n, "x", 1, rep_test_on_answer, &x->node) == 0);
	r = (int)x->node.c.n;
	run_until(x->node.l, x->node.c.n == (uint64_t)r + 1);
	close_node(x);
	open_node(x);
	assert_int_equal(x->node.c.n, r + 1);
}

/* More commands than the reserve holds, while another writer takes each block that becomes free. */
static void
run_on_the_reserve(struct fixture *x)
{
	static const char cmd[1000];
	char              filler[128];

	bootstrap(x);
	for (unsigned i = 0; i < 2000; i++) {
		unsigned before;

		if (i % 500 == 0)
			open_node(x);
		before = x->node.ok;
		(void)snprintf(filler, sizeof(filler), "%s/filler%u", x->tmp, i);
		fill(filler);
		assert_int_equal(
		    rep_node_apply(x->node.n, cmd, sizeof(cmd), rep_test_on_answer, &x->node), 0);
		run_until(x->node.l, x->node.ok == before + 1);
		assert_int_equal(x->node.c.n, i + 1);
		if (i % 500 == 499)
			close_node(x);
	}
}

static void
on_a_small_disk(struct fixture *x, unsigned mib, void (*test)(struct fixture *x))
{
	pid_t pid = fork();
	int   status;

	assert_true(pid >= 0);
	if (pid == 0) { /* with a file system, a loop and a host of its own */
		if (!mount_small(x->tmp, mib) || loop_new(&x->node.l) < 0 ||
		    rep_host_new(x->node.l, &x->node.host) < 0)
			_exit(77);
		test(x);
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	if (WIFEXITED(status) && WEXITSTATUS(status) == 77)
		skip(); /* no mount namespaces here */
	assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 0);
}

static void
a_full_disk_is_waited_for(void **state)
{
	on_a_small_disk(*state, 1, fill_disk_on_a_host); /* too small for the reserve */
}

static void
a_journal_goes_on_with_a_full_disk(void **state)
{
	on_a_small_disk(*state, 4, run_on_the_reserve);
}

/* Killed before it hears anything, it is found again by its directory. */
static void
a_replica_that_waits_has_a_directory(void **state)
{
	struct fixture *x = *state;

	assert_int_equal(rep_test_open(&x->node, NULL), 0);
	assert_true(fs_is_dir(x->node.dir));
	close_node(x);
	assert_int_equal(rep_test_open(&x->node, NULL), 0);
}

/* A hundred at once: their writes share flushes, and each leads and keeps what is its own. */
static void
many_replicas_share_a_host(void **state)
{
	struct fixture       *x     = *state;
	struct rep_test_node *nodes = calloc(MANY, sizeof(*nodes));

	for (unsigned round = 0; round < 2; round++) {
		for (unsigned i = 0; i < MANY; i++) {
			struct rep_test_node *n = &nodes[i];
			struct fault          f = FAULT_INIT;

			n->l    = x->node.l;
			n->host = x->node.host;
			(void)snprintf(n->dir, sizeof(n->dir), "%s/%u", x->tmp, i);
			(void)snprintf(n->address, sizeof(n->address), "%u", i);
			assert_int_equal(rep_test_found(n, &f), round == 0 ? 0 : -EEXIST);
			assert_int_equal(rep_test_open(n, &f), 0);
		}
		for (unsigned i = 0; i < MANY; i++) {
			run_until(x->node.l, nodes[i].leader);
			assert_int_equal(nodes[i].c.n, round * (i % 3));
			for (unsigned k = 0; k < i % 3; k++)
				assert_int_equal(rep_node_apply(nodes[i].n, "x", 1,
								rep_test_on_answer, &nodes[i]),
						 0);
		}
		for (unsigned i = 0; i < MANY; i++) {
			run_until(x->node.l, nodes[i].ok == (round + 1) * (i % 3));
			rep_node_close(nodes[i].n, rep_test_on_closed, &nodes[i]);
		}
		for (unsigned i = 0; i < MANY; i++)
			run_until(x->node.l, nodes[i].closed);
	}
	free(nodes);
}

int
main(void)
{
#define CASE(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)
#define ON_HOST(fn)                                                                                \
	{                                                                                          \
#fn " (on a host)", fn, setup_on_host, teardown, NULL                              \
	}
	const struct CMUnitTest tests[] = {
	    CASE(bootstrap_refuses_what_is_there),
	    CASE(bootstrap_refuses_a_foreign_database),
	    CASE(single_replica_leads_at_once),
	    CASE(applies_and_survives_restart),
	    CASE(empty_and_large_commands),
	    CASE(snapshots_and_truncates),
	    CASE(close_answers_what_is_in_flight),
	    CASE(barrier_comes_after_what_was_submitted),
	    CASE(refused_command_stops_the_replica),
	    CASE(refused_write_stops_the_replica),
	    CASE(second_process_is_refused),
	    CASE(a_log_is_never_reset_or_overwritten),
	    CASE(bad_directories_are_named),
	    CASE(full_file_systems_are_named),
	    ON_HOST(bootstrap_refuses_what_is_there),
	    ON_HOST(single_replica_leads_at_once),
	    ON_HOST(applies_and_survives_restart),
	    ON_HOST(empty_and_large_commands),
	    ON_HOST(snapshots_and_truncates),
	    ON_HOST(close_answers_what_is_in_flight),
	    ON_HOST(barrier_comes_after_what_was_submitted),
	    ON_HOST(refused_command_stops_the_replica),
	    ON_HOST(refused_write_stops_the_replica),
	    ON_HOST(a_replica_that_waits_has_a_directory),
	    ON_HOST(a_full_disk_is_waited_for),
	    ON_HOST(a_journal_goes_on_with_a_full_disk),
	    ON_HOST(many_replicas_share_a_host),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
