/* The directory's lock, failed writes, and a file system without O_TMPFILE, mocked by a seccomp filter. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "common/fs.h"
#include "replica/replica.h"

/* A child between fork and exec. */
static int
fork_child(void *arg, bool is_snapshot, const void *data, size_t len, struct fault *f)
{
	pid_t *child = arg;

	*child = fork();
	while (*child == 0)
		(void)pause();
	return *child < 0 ? -errno : 0;
}

static void
a_child_forked_during_a_read_does_not_keep_the_lock(void **state)
{
	char            dir[] = "/tmp/dir_test.XXXXXX";
	struct fault    f     = FAULT_INIT;
	struct rep_info info;
	pid_t           child = -1;
	int             r;

	assert_non_null(mkdtemp(dir));
	assert_int_equal(rep_dir_seed(dir, 1, "10.0.0.1:10001", "snapshot", 8, &f), 0);
	assert_int_equal(rep_dir_replay(dir, fork_child, &child, &f), 0);
	assert_true(child > 0);
	r = rep_dir_info(dir, &info, &f);
	assert_int_equal(kill(child, SIGKILL), 0);
	assert_int_equal(waitpid(child, NULL, 0), child);
	assert_int_equal(fs_remove_tree(dir), 0);
	assert_int_equal(r, 0);
}

/* The limit on a file's size stands for a full disk. It rises until the bootstrap succeeds. */
static void
a_bootstrap_that_cannot_write_leaves_no_database(void **state)
{
	char            dir[] = "/tmp/dir_test.XXXXXX", fresh[sizeof(dir) + 4];
	struct rlimit   usual;
	struct rep_info info;
	unsigned        failures = 0;

	assert_non_null(mkdtemp(dir));
	(void)snprintf(fresh, sizeof(fresh), "%s.new", dir);
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &usual), 0);
	(void)signal(SIGXFSZ, SIG_IGN);
	for (rlim_t bytes = 0;; bytes = bytes * 4 + 1, failures++) {
		struct fault f = FAULT_INIT;
		int          r;

		assert_true(bytes < GIB);
		assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){bytes, usual.rlim_max}),
				 0);
		r = rep_dir_bootstrap(dir, 1, "10.0.0.1:10001", &f);
		assert_int_equal(setrlimit(RLIMIT_FSIZE, &usual), 0);
		if (r == 0)
			break;
		if (strstr(f.description, dir) == NULL)
			fail_msg("at %lu bytes: error %d, \"%s\"", (unsigned long)bytes, r,
				 f.description);
		assert_false(fs_exists(fresh));
		assert_int_equal(rmdir(dir), 0); /* it is empty */
	}
	assert_true(failures > 0);
	assert_int_equal(rep_dir_info(dir, &info, NULL), 0);
	assert_int_equal(info.n_servers, 1);
	assert_int_equal(fs_remove_tree(dir), 0);
}

/* For the rest of the process. */
static int
refuse_unnamed_files(void)
{
	struct sock_filter code[] = {
	    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
	    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_openat, 0, 3),
	    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[2])),
	    BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, O_TMPFILE & ~O_DIRECTORY, 0, 1),
	    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EOPNOTSUPP),
	    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	const struct sock_fprog program = {.len = ARRAY_SIZE(code), .filter = code};

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
		return -1;
	return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program);
}

static void
a_file_system_that_cannot_take_snapshots_is_refused(void **state)
{
	char         dir[] = "/tmp/dir_test.XXXXXX";
	struct fault f     = FAULT_INIT;
	int          r;

	assert_non_null(mkdtemp(dir));
	assert_int_equal(rep_dir_prepare(dir, &f), 0);
	assert_int_equal(refuse_unnamed_files(), 0);
	r = rep_dir_bootstrap(dir, 1, "10.0.0.1:10001", &f);
	assert_int_equal(rmdir(dir), 0);
	assert_int_equal(r, -EOPNOTSUPP);
	assert_non_null(strstr(f.description, "O_TMPFILE"));
	assert_non_null(strstr(f.resolution, "local file system"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_child_forked_during_a_read_does_not_keep_the_lock),
	    cmocka_unit_test(a_bootstrap_that_cannot_write_leaves_no_database),
	    cmocka_unit_test(a_file_system_that_cannot_take_snapshots_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
